// One job of the load generator: it creates the nodes that the workload needs, and then runs the workload.

import { errorCodes } from '@corral/protocol';
import { ControlLink } from './control.ts';
import { watchFanout } from './fanout.ts';
import { churn } from './load-churn.ts';
import { loadEtcd } from './etcd/load-etcd.ts';
import { PipelineLink } from './load-pipelined.ts';
import { watchLinks } from './load-watch.ts';
import { loop } from './loop.ts';
import { createFrame, syncFrame } from './requests.ts';
import { Run } from './run.ts';
import type { LoadResult } from './run.ts';
import { BadReply } from './scanner.ts';
import { keys, pipelinedWorkloads, valueBytesOf } from './workloads.ts';
import type { Job } from './workloads.ts';

const setupTimeoutMs = 10_000;

function nodesFor(job: Job): string[] {
  if (job.workload === 'connectChurn') return [];
  return job.workload === 'watchFanout' ? keys(job) : pipelinedWorkloads[job.workload].nodes(job);
}

/** Creates the nodes, and syncs every server. */
async function setUp(job: Job): Promise<void> {
  for (const [index, port] of job.ports.entries()) {
    const control = await ControlLink.open(port, setupTimeoutMs);
    if (index === 0) await control.createAll(nodesFor(job).map((path) => createFrame(path, valueBytesOf(job))));
    else if ((await control.call(syncFrame)) !== errorCodes.Ok) throw new BadReply('the sync of the set-up failed');
    await control.close();
  }
}

async function loadZooKeeper(job: Job, run: Run): Promise<void> {
  const { workload } = job;
  await setUp(job);
  if (workload === 'connectChurn') return churn(job, run);
  if (workload === 'watchFanout') return watchFanout(job, run, watchLinks);
  return loop(job, run, (options) => new PipelineLink(options, pipelinedWorkloads[workload]));
}

/** Rejects on the first wrong reply or broken connection. */
export async function generate(job: Job, run = new Run(job.serverPids)): Promise<LoadResult> {
  await (job.protocol === 'etcd' ? loadEtcd : loadZooKeeper)(job, run);
  return run.result();
}
