// Handlers for transactions, commit traces and data files.

import { Readable } from 'node:stream';
import { ProblemError } from '@corral/api';
import { errorCodes, formatZxid } from '@corral/protocol';
import { snapshotFileName } from '@corral/core';
import { snapshotRefusal } from '@corral/member';
import type { Zxid } from '@corral/protocol';
import type { Call, Handlers } from '../context/call.ts';
import { PastAccess } from '../operations/past-access.ts';
import { listFiles, verifyFile } from '../operations/storage.ts';
import { txnsPage } from '../operations/txns.ts';
import { refusalFor } from '../web/callers.ts';

export function historyHandlers() {
  let verifying: Promise<unknown> | undefined;
  let backupAt = -Infinity;
  return {
    'GET /txns': async ({ query }, call) => {
      // Transactions contain node data, so the caller needs permission to read znodes, not only to inspect the server.
      const refusal = refusalFor(call.caller, 'read');
      if (refusal !== undefined) throw refusal;
      const page = await txnsPage(query, call);
      const restricted = query.path !== undefined && new PastAccess(call).isRestricted(query.path, !query.exact);
      return { ...page, ...(restricted && { restricted }) };
    },
    'GET /decisions/{zxid}': ({ params }, { facts }) => {
      const ensemble = facts.ensemble();
      if (ensemble === undefined)
        throw new ProblemError('NotFound', 'a standalone server commits without a quorum, so it records no ACK times');
      const found = ensemble.decision(Number(params.zxid));
      if (found === undefined)
        throw new ProblemError('NotFound', 'this server has no record of the zxid; try the leader of that epoch');
      return { ...found, accepted: [...found.accepted], zxid: formatZxid(found.zxid), seenBy: ensemble.sid };
    },
    'GET /storage': async ({ query }, call) => ({
      ...(await listFiles(query, call)),
      backupRefusal: backupRefusal(call, backupAt)?.message ?? null,
    }),
    'GET /storage/verify': ({ query }, call) => {
      // Verify one file at a time, to leave disk bandwidth for the transaction log.
      if (verifying !== undefined)
        throw new ProblemError('TooManyRequests', 'another file is being verified; try again later');
      const result = verifyFile(query.name, call).finally(() => (verifying = undefined));
      verifying = result;
      return result;
    },
    'GET /storage/backup': async (_, call) => {
      const { facts, caller, reply } = call;
      const audit = (code: number): void =>
        call.audit?.({ operation: 'api.downloadBackup', address: caller.address, identities: caller.names, code });
      const demand = (refusal: ProblemError | undefined): void => {
        if (refusal === undefined) return;
        audit(errorCodes.NoAuth);
        throw refusal;
      };
      demand(backupRefusal(call, backupAt));
      backupAt = performance.now();
      const taken = await facts.takeSnapshot();
      // An ACL may have been tightened, or the login ended, while the snapshot was written.
      demand(backupRefusal(call, -Infinity));
      audit(0);
      reply.header('content-disposition', `attachment; filename="${snapshotFileName(taken.zxid as Zxid)}"`);
      reply.header('content-length', taken.bytes);
      return Readable.from(taken.read(), { objectMode: false });
    },
  } satisfies Partial<Handlers>;
}

/** Why the caller may not download a snapshot, if so. It holds every node, so all must be readable. */
function backupRefusal({ facts, host, caller }: Call, lastAt: number): ProblemError | undefined {
  const { config } = facts;
  const forbidden = (why: string): ProblemError => new ProblemError('Forbidden', why);
  if (!config.adminSnapshotEnabled) return forbidden('admin.snapshot.enabled is false');
  if (!config.serializeLastProcessedZxid) return forbidden('serializeLastProcessedZxid.enabled is false');
  if (!caller.can().read) return forbidden(`this caller may not read nodes; ${caller.schemeAdvice ?? 'log in first'}`);
  if (!caller.oversees()) return forbidden(`this caller may not download a backup; ${caller.adminAdvice}`);
  const secrets = snapshotRefusal(host.engine.inspect(), caller.identities, config);
  if (secrets !== undefined) return forbidden(secrets);
  const { serving, reason } = facts.serving();
  if (!serving) return new ProblemError('Unavailable', reason);
  const seconds = Math.ceil((lastAt + config.adminRateLimitMs - performance.now()) / 1000);
  if (seconds <= 0) return undefined;
  return new ProblemError(
    'TooManyRequests',
    `the next backup is possible in ${seconds} s (admin.rateLimiterIntervalInMS)`,
  );
}
