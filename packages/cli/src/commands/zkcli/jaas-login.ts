// The SASL login that Apache's shell would perform with the same JAAS file and properties.

import { readFileSync } from 'node:fs';
import { digestMd5 } from '@corral/client';
import type { SaslMechanism } from '@corral/client';
import { trim } from '@corral/protocol';
import { decodeCommented, decodeFile } from '@corral/text';
import type { Installation } from '../../installation/installation.ts';
import { propertiesOf } from '../../installation/java-options.ts';
import type { Context, Env } from '../../lib/context.ts';
import { kerberosLogin } from './kerberos-login.ts';

export interface JaasLogin {
  readonly sasl?: SaslMechanism;
  /** True if a login is configured but unusable. As in zkCli, the shell then continues without one. */
  readonly hasFailed?: boolean;
  readonly close?: () => void;
}

/** `path` is the file of -client-configuration. */
export async function jaasLogin(
  path: string | undefined,
  { applied, env }: Installation,
  context: Context,
): Promise<JaasLogin> {
  const system = propertiesOf(applied);
  if (!system.has('java.security.auth.login.config')) return imageLogin(env);
  const file = path === undefined ? '' : decodeCommented(await context.readFile(path));
  const { javaClientLogin } = await import('@corral/security');
  try {
    const login = javaClientLogin(system, file);
    if (login === undefined) return {};
    return 'password' in login ? { sasl: digestMd5(login) } : await kerberosLogin(login, env);
  } catch (error) {
    context.stderr.write(`continuing without a JAAS login: ${(error as Error).message}\n`);
    return { hasFailed: true };
  }
}

/** Bitnami's image writes these variables to the section Client. */
function imageLogin(env: Env): JaasLogin {
  const valueOf = (name: string): string | undefined => {
    const file = env[`${name}_FILE`];
    return file ? trim(decodeFile(file, readFileSync(file))) : env[name];
  };
  if (!/^(1|yes|true)$/i.test(valueOf('ZOO_ENABLE_AUTH') ?? '')) return {};
  const [username, password] = ['ZOO_CLIENT_USER', 'ZOO_CLIENT_PASSWORD'].map(valueOf);
  return username && password ? { sasl: digestMd5({ username, password }) } : {};
}
