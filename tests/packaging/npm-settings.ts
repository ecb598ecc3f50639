// How this machine's npm reaches its registry, for an npm that inherits neither its files nor its environment.

import { run } from '../harness/process.ts';

export async function npmSettings(): Promise<{ registry: string; cache: string; cafile?: string }> {
  const lines = await run('npm', ['config', 'get', 'registry', 'cache', 'cafile']);
  const get = (key: string): string | undefined => new RegExp(`^${key}=(?!null$)(.*)$`, 'm').exec(lines)?.[1];
  // tools/test.mjs saves NODE_EXTRA_CA_CERTS under this name.
  const cafile = get('cafile') ?? process.env.SAVED_NODE_EXTRA_CA_CERTS;
  return { registry: get('registry')!, cache: get('cache')!, ...(cafile !== undefined && { cafile }) };
}
