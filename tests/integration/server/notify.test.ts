import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { Logger } from '@corral/platform';
import { notifyReady } from '../../../packages/server/src/systemd-notify.ts';
import { tempDir } from '../../harness/fixtures.ts';

it('repeats the notification, which an old systemd can lose', async () => {
  const dir = tempDir();
  const calls = join(dir, 'calls');
  writeFileSync(join(dir, 'systemd-notify'), '#!/bin/sh\necho "$@" >> "$NOTIFY_SOCKET"\n', { mode: 0o755 });
  await notifyReady({ PATH: dir, NOTIFY_SOCKET: calls }, { warn: vi.fn() } as unknown as Logger);
  await expect.poll(() => readFileSync(calls, 'utf8'), { timeout: 60_000 }).toContain('--ready\n--ready\n');
});
