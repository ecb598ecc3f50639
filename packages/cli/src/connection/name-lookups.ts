// Routes every DNS lookup of the corral process through Corral's process-wide resolver.

import dns from 'node:dns';
import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';
import { isSea } from 'node:sea';
import { runInThisContext } from 'node:vm';
import { lookupProgram, systemNames } from '@corral/protocol';

/** Argument that starts corral as a DNS lookup subprocess. The single executable cannot use `node -e` for that. */
const childFlag = '--lookup-process';

/** Runs `main`, unless this process was started to look up names for its parent. */
export async function withNameLookups(role: 'server' | 'command', main: () => Promise<number>): Promise<number> {
  if (process.argv[2] === childFlag && process.send !== undefined) {
    runInThisContext(lookupProgram);
    return 0;
  }
  const { pool, lookup } = systemNames(process);
  if (isSea()) pool.command = [process.execPath, childFlag];
  if (role === 'command') pool.isIsolated = true;
  // Replace dns.lookup globally: fetch resolves host names through it and has no option for a custom resolver.
  pool.dnsLookup = dns.lookup;
  const direct: LookupFunction = dns.lookup;
  const shared: LookupFunction = (host, options, done) =>
    (typeof options === 'object' && isIP(host) === 0 ? lookup : direct)(host, options, done);
  Object.assign(dns, { lookup: shared });
  try {
    return await main();
  } finally {
    await new Promise<void>((done) => pool.abandon(done));
  }
}
