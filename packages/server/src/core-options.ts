// The options of a member that lives in memory, as in the test kit. It is an entry of its own, which is not published, so
// that a test loads no sockets, files or HTTP.

import { basename } from 'node:path';
import { ConfigError, ensembleOptions, hasClientTls, hasMemberTls, loadSettings, replicaOptions } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import type { EnsembleOptions, ReplicaOptions } from '@corral/core';
import { clientAcceptor, loadClientKey, loadClientUsers } from '@corral/security';

/** Builds the options of an in-memory server, which has no sockets or files and is driven by another program. */
export function coreOptions(
  settings: FlatSettings,
  { sid, startedAt }: { readonly sid: number; readonly startedAt: number },
): { readonly replica: ReplicaOptions; readonly ensemble: EnsembleOptions | undefined } {
  const all = { dataDir: '/data', clientPort: 2181, ...settings };
  const { config, ensemble } = loadSettings(all, (path) => (basename(path) === 'myid' ? String(sid) : undefined));
  if (hasClientTls(config) || hasMemberTls(config) || config.quorumSasl || config.auditEnabled)
    throw new ConfigError([
      'settings of TLS, of SASL between members and of the audit log need a server with sockets and files',
    ]);
  if (loadClientKey(config) !== undefined)
    throw new ConfigError(['the JAAS file configures Kerberos, which an in-memory server does not support']);
  const users = loadClientUsers(config);
  const acceptSasl = clientAcceptor(config, () => users);
  return {
    replica: replicaOptions(config, startedAt, ensemble !== undefined, acceptSasl),
    ensemble: ensemble && ensembleOptions(config, ensemble),
  };
}
