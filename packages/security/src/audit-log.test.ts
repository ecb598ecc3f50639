import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadConfig } from '@corral/config';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { AuditLog } from './audit-log.ts';

test.each([
  ['zookeeper_audit.log', [], -101, '2026-01-31 20:00:00,000 ERROR o.a.z.a.Slf4jAuditLogger: user='],
  ['zookeeper_audit.log', ['-Duser.timezone=GMT-2'], 0, '2026-01-31 10:00:00,000 INFO'],
  ['zookeeper_audit.log', ['-Dzookeeper.audit.format=json'], 0, '{"time":"2026-01-31T12:00:00.000Z"'],
  ['audit.log', ['-Duser.timezone=GMT-2'], -101, '2026-01-31 12:00:00,000 INFO audit.Slf4jAuditLogger: user='],
])('eight hours east of UTC, a record in %s with %j and the code %i begins with %s', (name, flags, code, expected) => {
  const cwd = tempDir();
  const zone = vi.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(-480);
  vi.setSystemTime('2026-01-31T12:00Z');
  onTestFinished(() => {
    vi.useRealTimers();
    zone.mockRestore();
  });
  const file = join(cwd, name);
  const argv = ['-Dzookeeper.audit.enable=true', `-Dzookeeper.audit.file=${file}`, ...flags];
  const log = new AuditLog(loadConfig({ argv, env: {}, cwd }).config, console);
  log.record({ operation: 'delete', code });
  log.flush();
  expect(readFileSync(file, 'utf8').slice(0, expected.length)).toBe(expected);
});
