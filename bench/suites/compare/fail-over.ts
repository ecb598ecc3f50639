// Fail-over: the leader of an idle ensemble is killed with SIGKILL, and the clock runs until a client's write is accepted.
// The client keeps trying a write on every surviving server, without waiting for earlier attempts to finish.

import { errorCodes } from '@corral/protocol';
import { withSlowDisks } from '../../../tests/harness/slow-disk.ts';
import { until } from '../../../tests/harness/wait.ts';
import { ControlLink } from '../../generator/control.ts';
import { createFrame, setFrame } from '../../generator/requests.ts';
import { pause } from '../../generator/run.ts';
import type { Servers } from './servers.ts';

const path = '/fail-over';
const knockEveryMs = 10;
const knockTimeoutMs = 5000;
/** Pause between restarting the killed server and killing the next leader. */
const settleMs = 1000;

/** Kills the leader repeatedly, and returns the seconds until a write was accepted. `syncMs` needs `prepareSlowDisk`. */
export async function failOvers(servers: Servers, times: number, syncMs = 0): Promise<number[]> {
  const { ensemble } = servers;
  const control = await ControlLink.open(ensemble.member(1).port, knockTimeoutMs);
  await control.createAll([createFrame(path)]);
  await control.close();
  const seconds: number[] = [];
  for (let round = 0; round < times; round++) {
    await pause(settleMs);
    const leader = await ensemble.leader();
    const survivors = ensemble.others(leader);
    const ports = survivors.map(({ port }) => port);
    const killedAt = performance.now();
    const gone = leader.stop('SIGKILL');
    const acceptedAt = await withSlowDisks(syncMs > 0 ? survivors : [], { syncMs }, () => firstWrite(ports));
    seconds.push((acceptedAt - killedAt) / 1000);
    await gone;
    await servers.start('/', [leader]);
  }
  return seconds;
}

/** The time at which the first of the servers accepted a write. */
function firstWrite(ports: readonly number[]): Promise<number> {
  let acceptedAt: number | undefined;
  const knock = (): number | undefined => {
    if (acceptedAt === undefined)
      for (const port of ports) void writes(port).then((done) => done && (acceptedAt ??= performance.now()));
    return acceptedAt;
  };
  return until(knock, { what: 'an accepted write', intervalMs: knockEveryMs });
}

/** Opens a new session and tries one write. Returns false if either fails. */
async function writes(port: number): Promise<boolean> {
  let link: ControlLink | undefined;
  try {
    link = await ControlLink.open(port, knockTimeoutMs);
    return (await link.call(setFrame(path))) === errorCodes.Ok;
  } catch {
    // A server without a leader refuses or closes the connection. The caller retries until its deadline.
    return false;
  } finally {
    link?.destroy();
  }
}
