import { parseEnsembleConfig } from '@corral/protocol';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DynamicConfig } from './dynamic-config-files.ts';
import { NodeFiles } from './node-files.ts';

test.each([
  ['EROFS', /^reconfigEnabled=true, but this server cannot write to \/conf, .* make that directory writable$/],
  ['EIO', /^EIO$/],
])('the error after %s advises a writable directory only if that would help', (code, message) => {
  const write = vi.spyOn(NodeFiles.prototype, 'writeDurably').mockImplementation(() => {
    throw Object.assign(new Error(code), { code });
  });
  onTestFinished(() => write.mockRestore());
  const config = parseEnsembleConfig('server.1=host1:2888:3888');
  expect(() => new DynamicConfig('/conf/zoo.cfg', 1).write('next', config)).toThrow(message);
});
