import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadConfig } from '@corral/config';
import { plainServerEnv } from './plain-server.ts';

vi.mock('node:fs', async (original) => ({ ...(await original<typeof fs>()) }));

test.skipIf(process.platform === 'win32')(
  "a start file that Bitnami's hides does not lose its protection",
  async () => {
    const cwd = fs.mkdtempSync(join(tmpdir(), 'corral-image-'));
    onTestFinished(() => {
      vi.restoreAllMocks();
      fs.rmSync(cwd, { recursive: true });
    });
    const mounted = (path: unknown) => String(path).replace('/opt/bitnami/zookeeper/conf/', join(cwd, 'bitnami-'));
    const { existsSync, readFileSync, statSync } = fs;
    vi.spyOn(fs, 'existsSync').mockImplementation((path) => existsSync(mounted(path)));
    vi.spyOn(fs, 'statSync').mockImplementation((path) => statSync(mounted(path)));
    vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) => readFileSync(mounted(path), options));
    vi.spyOn(fs.realpathSync, 'native').mockImplementation(mounted);
    const start = async () =>
      loadConfig({ argv: [], env: await plainServerEnv(undefined, { env: { ZOO_CONF_DIR: cwd }, cwd }), cwd });

    fs.writeFileSync(join(cwd, 'bitnami-java.env'), 'JVMFLAGS=-Dzookeeper.snapCount=77');
    expect((await start()).config.snapCount).toBe(77);
    fs.writeFileSync(join(cwd, 'java.env'), 'JVMFLAGS=-Dzookeeper.audit.enable=true');
    await expect(start()).rejects.toThrow(`${join(cwd, 'java.env')} is not applied`);
  },
);
