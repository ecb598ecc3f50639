// Scripts branch on the exit code of a command whose admin ports fail in different ways.

import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../../harness/ports.ts';
import { listening, tempDir } from '../../../harness/scoped.ts';
import { runLine } from '../corral.ts';

const answering = (status: number, error: string) => (): Promise<string> =>
  listening(
    createServer((_, response) => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify({ error }));
    }),
  );

const members = {
  down: async (): Promise<string> => `127.0.0.1:${(await freePorts(1))[0]}`,
  denies: answering(403, 'Not authorized'),
  refuses: answering(500, 'it has failed'),
};

const orders = [
  ['down', 'denies'],
  ['denies', 'down'],
  ['down', 'refuses'],
  ['refuses', 'down'],
  ['refuses', 'denies'],
  ['denies', 'refuses'],
] as const;

async function failing(line: string, admins: readonly string[]): Promise<number> {
  const args = [...line.replace('DIR', tempDir()).split(' '), '--admin', admins.join()];
  const env = { CORRAL_SERVER: await members.down(), CORRAL_CONFIG: join(tempDir(), 'contexts.json') };
  const { code, err } = await runLine(args, {}, env);
  for (const admin of admins) expect(err).toContain(admin);
  expect(err).not.toContain('no AdminServer responded');
  return code;
}

it.each(['mntr', 'sessions', 'watchers', 'history /a', 'config get', 'session why 0x1'])(
  '%s exits with the code of the gravest failure, in any order',
  async (line) => {
    const codes: number[] = [];
    for (const order of orders) codes.push(await failing(line, await Promise.all(order.map((one) => members[one]()))));
    expect(codes).toEqual([4, 4, 1, 1, 4, 4]);
  },
);
