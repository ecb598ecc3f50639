// The load generator runs as a separate process, so that its CPU time can be measured. Takes its job as
// JSON on the command line, prints the result as one line of JSON, and ends with an error on any wrong reply.

import { generate } from './generator.ts';
import { clientContext } from './tls.ts';
import { useTls } from './wire.ts';
import type { Job } from './workloads.ts';

const job = JSON.parse(process.argv[2] ?? '') as Job;
if (job.tlsDirectory !== undefined) useTls(clientContext(job.tlsDirectory), job.ports);
// A failure ends the process, whatever other connections are still doing.
process.stdout.write(`${JSON.stringify(await generate(job))}\n`);
