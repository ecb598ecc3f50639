// What the console shows of a history that it has from the members: only what its own login may read. The right to
// download the logs comes from elsewhere, such as the files of this machine.

import { createHash } from 'node:crypto';
import type { HistoryAccess } from '@corral/admin';
import { parseAddress } from '@corral/client';
import type { Identity } from '@corral/core';
import { ArchiveAccess, subtreeScope } from '@corral/history';
import type { Archive } from '@corral/history';
import type { Link } from './link.ts';

/** A server does not tell clients its DigestAuthenticationProvider.digestAlg. Each hash proves the same password. */
const digestAlgorithms = [
  ...['sha1', 'md5', 'sha224', 'sha256', 'sha384', 'sha512', 'sha512-224', 'sha512-256'],
  ...['sha3-224', 'sha3-256', 'sha3-384', 'sha3-512'],
];

/** The identities of the console's session. whoAmI leaves out the hash of a digest. */
async function identitiesOf(link: Link): Promise<Identity[]> {
  const client = await link.client();
  const named = await client.whoAmI().catch((error: unknown) => Promise.reject(link.problemOf(error)));
  const { server, auth } = link.target!;
  const given = auth.flatMap(({ scheme, id }) => (scheme === 'digest' ? [Buffer.from(id).toString()] : []));
  const passwords = [...given, parseAddress(server).credentials ?? []].flat();
  return named.flatMap(({ scheme, user }) => {
    if (scheme !== 'digest') return [{ scheme, id: user }];
    const own = passwords.filter((text) => text.split(':', 1)[0] === user);
    return own.flatMap((text) =>
      digestAlgorithms.map((name) => ({ scheme, id: `${user}:${createHash(name).update(text).digest('base64')}` })),
    );
  });
}

/** For one request, which replays one subtree. `archiveOf` returns the archive that it has opened last. */
export function ownPolicy(link: Link, archiveOf: () => Archive): Pick<HistoryAccess, 'policy' | 'isRestricted'> {
  let loaded: { readonly archive: Archive; readonly access: ArchiveAccess } | undefined;
  return {
    async policy(top, after, scope = { ...subtreeScope(top, Infinity), omitsData: true }) {
      const archive = archiveOf();
      if (loaded?.archive !== archive)
        loaded = { archive, access: await ArchiveAccess.load(archive, await identitiesOf(link), top, scope) };
      return loaded.access.loadLastAcls(after);
    },
    isRestricted: (path, isDeep) => loaded?.access.isRestricted(path, isDeep) === true,
  };
}
