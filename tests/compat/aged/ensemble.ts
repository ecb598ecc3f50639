// Three Apache servers with zkServer.sh's heap and aged data, a Corral observer, and a client that keeps writing.

import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect } from '@corral/client';
import { opcodes } from '@corral/protocol';
import { expect } from 'vitest';
import { Ensemble } from '../../harness/ensemble.ts';
import type { Server } from '../../harness/server.ts';
import { writeEpochs, writeSnapshot } from '../../harness/snapshot.ts';
import { until } from '../../harness/wait.ts';
import { noAdmin } from '../suite.ts';
import { agedSnapshot, credential } from './snapshot.ts';

const heapMb = 1000;

interface Logged {
  /** Committed operations, and those in the largest transaction. */
  operations: number;
  largest: number;
  /** The operations of failed transactions, such as the trials of a check. */
  failed: number;
}

/** Counts the writes between two zxids, except those of one session. Undefined until the log has them all. */
function loggedBetween({ dataDir }: Server, [first, last]: readonly bigint[], except: bigint): Logged | undefined {
  let isComplete = false;
  const logged = { operations: 0, largest: 0, failed: 0 };
  for (const name of readdirSync(join(dataDir, 'version-2')).filter((one) => one.startsWith('log.'))) {
    const file = readFileSync(join(dataDir, 'version-2', name));
    // A record is a checksum, a length, the transaction at `at`, and an end mark.
    for (let at = 28; at + 40 < file.length && file.readInt32BE(at - 4) > 0; at += file.readInt32BE(at - 4) + 13) {
      const [type, zxid] = [file.readInt32BE(at + 28), file.readBigInt64BE(at + 12)];
      isComplete ||= zxid === last;
      if (type < -1 || zxid <= first || zxid > last || file.readBigInt64BE(at) === except) continue;
      const parts: number[] = type === opcodes.multi ? [] : [type];
      const count = type === opcodes.multi ? file.readInt32BE(at + 32) : 1;
      for (let part = at + 36; parts.length < count; part += 8 + file.readInt32BE(part + 4))
        parts.push(file.readInt32BE(part));
      logged[parts.includes(-1) ? 'failed' : 'operations'] += count;
      logged.largest = Math.max(logged.largest, count);
    }
  }
  return isComplete ? logged : undefined;
}

async function heapAfterCollection(server: Server): Promise<number> {
  await promisify(execFile)('jcmd', [String(server.pid), 'GC.run']);
  const sizes = [...server.logText().matchAll(/Pause Full .*->(\d+)M/g)].map(([, mb]) => Number(mb));
  expect(sizes).not.toEqual([]);
  return Math.max(...sizes);
}

export async function startAged(width: number) {
  const ensemble = await Ensemble.prepare(['apache', 'apache', 'apache', 'corral'], {
    observersFrom: 4,
    jvmFlags: [`-Xmx${heapMb}m`, '-Xlog:gc', '-XX:TieredStopAtLevel=1'],
  });
  const [voters, member, snapshot] = [ensemble.members.slice(0, 3), ensemble.member(4), agedSnapshot(width)];
  for (const server of ensemble.members) {
    writeSnapshot(server.dataDir, snapshot);
    writeEpochs(server.dataDir, 1);
    server.settings = { ...server.settings, ...(server === member ? { 'console.mode': 'write' } : noAdmin) };
  }
  await ensemble.start();
  const leader = await ensemble.whole();
  const address = voters.map(({ connectString }) => connectString).join();
  const app = await connect(leader.connectString, { sessionTimeout: 30_000 });
  await app.addAuth('digest', credential);
  await app.create('/busy/alive', '', { mode: 'ephemeral' });
  const { ephemeralOwner: session, czxid } = (await app.exists('/busy/alive'))!;
  const [troubles, stop]: [unknown[], AbortController] = [[], new AbortController()];
  app.on('state', (state) => void troubles.push(state));
  const writing = (async () => {
    for (; !stop.signal.aborted; await sleep(100))
      await app.delete((await app.create('/busy/lock-', '', { mode: 'ephemeralSequential' })).path);
  })().catch((error: unknown) => troubles.push(error));
  const newZxid = async (): Promise<bigint> => {
    await app.set('/busy', '');
    return (await app.exists('/busy'))!.mzxid;
  };
  return {
    ...{ address, leader, member, app },
    /** Runs `work`, and counts what it adds to the leader's log. */
    async logged<T>(work: () => Promise<T>): Promise<[T, Logged]> {
      const before = await newZxid();
      const result = await work();
      const after = await newZxid();
      return [result, await until(() => loggedBetween(leader, [before, after], session))];
    },
    async expectUnharmed(): Promise<void> {
      expect(troubles, 'the application').toEqual([]);
      expect((await newZxid()) >> 32n, 'the epoch').toBe(czxid >> 32n);
      const heaps = await Promise.all(voters.map(heapAfterCollection));
      console.log(`heaps after a collection: ${heaps.join(', ')} of ${heapMb} MB`);
      expect(Math.max(...heaps)).toBeLessThan(heapMb / 2);
    },
    async close(): Promise<void> {
      stop.abort();
      await writing;
      await app.close();
      await ensemble.close();
    },
  };
}
