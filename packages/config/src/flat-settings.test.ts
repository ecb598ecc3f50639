import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { DynamicConfig } from '@corral/storage';
import { loadSettings } from './flat-settings.ts';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';

it('keeps the files of a reconfiguration in the data directory', () => {
  const dataDir = tempDir();
  const members = Object.fromEntries([1, 2, 3].map((sid) => [`server.${sid}`, `127.0.0.${sid}:2888:3888;2181`]));
  const { configFile, ensemble } = loadSettings(
    { dataDir, initLimit: 10, syncLimit: 5, reconfigEnabled: true, ...members },
    (path) => (path.endsWith('myid') ? '1' : undefined),
  );
  expect(configFile).toBe(join(dataDir, 'embedded.cfg'));
  new DynamicConfig(configFile!, 1).write('active', ensemble!.config);
  expect(readdirSync(dataDir).sort()).toEqual(['embedded.cfg', 'embedded.cfg.dynamic.0']);
});

it.each(['Users\\bob\\temp', 'C:\\users', 'end\\', 'a\nskipACL=yes', ' a ', '#é=:'])(
  'passes %j on unchanged',
  (text) => {
    const { config } = loadSettings(
      { dataDir: text, 'ssl.keyStore.password': text, clientPort: ' 1\n' },
      () => undefined,
    );
    expect(config).toMatchObject({ dataDir: resolve(text), clientPort: 1, skipAcl: false });
    expect(config['ssl.keyStorePassword']?.reveal()).toBe(text);
  },
);
