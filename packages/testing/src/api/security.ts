// The options `tls` and `users` of a test server.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FlatSettings } from '@corral/server/embedded';
import { folderOf } from './storage.ts';
import type { World } from '../servers/world.ts';

interface SecurityOptions {
  readonly tls?: string;
  readonly users?: Readonly<Record<string, string>>;
  readonly tcp?: boolean;
  readonly config?: FlatSettings;
}

/** Makes the certificate and the users file, and returns the options with what these imply. */
export async function secured<Options extends SecurityOptions>(world: World, options: Options): Promise<Options> {
  const { tls, users, tcp = tls !== undefined, config } = options;
  if (tls === 'self-signed') world.tls = await (await import('@corral/server/authority')).localCredentials();
  else if (tls !== undefined) throw new TypeError("tls is 'self-signed' or undefined");
  if (users === undefined) return { ...options, tcp };
  const { usersFileLine } = await import('@corral/server');
  const { dir, remove } = folderOf({ storage: 'tmp' })!;
  const file = join(dir, 'users');
  world.cleanUps.push(remove);
  writeFileSync(
    file,
    Object.entries(users)
      .map(([username, password]) => usersFileLine({ username, password }))
      .join(''),
  );
  return { ...options, tcp, config: { ...config, 'sasl.usersFile': file } };
}
