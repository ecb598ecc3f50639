import { expect, test } from 'vitest';
import { loadConfig } from '@corral/config';
import { configuredPod, runSupervised } from './supervised-server.ts';

function podWith(setting: string, size = 3) {
  const file = { setting, size };
  const zooCfg = (): string => {
    const servers = Array.from({ length: file.size }, (_, at) => `server.${at + 1}=corral-${at}.peers:2888:3888;2181`);
    return [
      'dataDir=/data',
      'initLimit=10',
      'syncLimit=5',
      'admin.serverAddress=0.0.0.0',
      file.setting,
      ...servers,
    ].join('\n');
  };
  const readFile = (path: string): string | undefined => ({ '/zoo.cfg': zooCfg(), '/data/myid': '1' })[path];
  return { file, pod: configuredPod(() => loadConfig({ argv: ['/zoo.cfg'], env: {}, cwd: '/', readFile })) };
}

test.each([
  ['reconfigEnabled=false', 3],
  ['reconfigEnabled=true', 5],
])('with %s, a pod counts %i members after its file has grown from 3 to 5, and after it broke', (setting, count) => {
  const { file, pod } = podWith(setting);
  file.size = 5;
  expect(pod?.members()).toHaveLength(count);
  file.setting = 'tickTime=soon';
  expect(pod?.members()).toHaveLength(count);
});

test('a standalone server is not supervised', () => {
  expect(podWith('', 1).pod).toBeUndefined();
});

test.each(['admin.enableServer=false', 'admin.serverAddress=127.0.0.1'])('a pod with %s is refused', (setting) => {
  expect(() => podWith(setting)).toThrow('needs the AdminServer');
});

test('an invalid state port is a usage error', async () => {
  let errors = '';
  const stderr = { write: (text: string) => (errors += text) };
  expect(await runSupervised([], '/', { env: { POD_STATE_PORT: 'x' }, stderr })).toBe(2);
  expect(errors).toContain('POD_STATE_PORT=x: expected a port');
});
