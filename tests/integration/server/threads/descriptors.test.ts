import { once } from 'node:events';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Descriptors, takeHandle } from '../../../../packages/member/src/threads/descriptors.ts';
import { listenOnPort } from '../../../harness/scoped.ts';

it('a stale handle is closed only while no file uses its descriptor number', async () => {
  const server = createServer({ pauseOnConnect: true });
  const client = connect(await listenOnPort(server), '127.0.0.1');
  onTestFinished(() => void client.destroy());
  const [accepted] = (await once(server, 'connection')) as [Socket];
  const descriptors = new Descriptors();
  const handle = takeHandle(accepted);
  const close = vi.spyOn(handle, 'close');
  const { fd, closed } = descriptors.detach(handle);
  closeSync(fd);
  const files: number[] = [];
  while (!files.includes(fd)) files.push(openSync(fileURLToPath(import.meta.url), 'r'));
  closed();
  descriptors.sweep();
  expect([fstatSync(fd).isFile(), close.mock.calls.length]).toEqual([true, 0]);
  files.forEach((file) => closeSync(file));
  descriptors.sweep();
  expect(close).toHaveBeenCalledOnce();
  expect(() => fstatSync(fd)).toThrow('EBADF');
});

it('waves of connections leave no more handles behind than one wave has', async () => {
  const descriptors = new Descriptors();
  let handles = 0;
  for (let wave = 0; wave < 6; wave++) {
    const sockets = Array.from({ length: 200 }, () => {
      const fd = openSync(devNull, 'r');
      handles++;
      const close = (): void => {
        handles--;
        closeSync(fd);
      };
      const _handle = { fd, unref: () => undefined, close };
      return descriptors.detach(takeHandle({ _handle } as unknown as Socket));
    });
    for (const { fd, closed } of sockets) {
      closeSync(fd);
      closed();
      await new Promise(setImmediate);
    }
    expect(handles).toBeLessThanOrEqual(200);
  }
});
