// A kept node that cannot be created has ended. It says so through `ready`, or else with a warning.

import { perms } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Stage } from '../testing/stage.ts';
import { captureWarnings } from '../testing/warnings.ts';
import { persistentNode } from './persistent-node.ts';
import { persistentTtlNode } from './persistent-ttl-node.ts';

let stage: Stage;
let warnings: string[];
beforeEach(async () => {
  stage = await Stage.open({ extendedTypesEnabled: true });
  await stage.other.create('/denied', '', { acl: [{ scheme: 'world', id: 'anyone', perms: perms.read }] });
  warnings = captureWarnings();
});
afterEach(() => stage[Symbol.asyncDispose]());

const ended = expect.stringMatching(/\/denied\/node is no longer kept up to date.*NoAuth/);

describe.each([
  ['persistentNode', (zk: Client) => persistentNode(zk, '/denied/node', 'a')],
  ['persistentTtlNode', (zk: Client) => persistentTtlNode(zk, '/denied/node', 'a', { ttl: 4000 })],
])('%s', (_, open) => {
  it('warns if no caller waits for it', async () => {
    open(stage.zk);
    await stage.quiesce();
    expect(warnings).toEqual([ended]);
  });

  it('warns if only a set waits, whose refusal would not show that the node has ended', async () => {
    await expect(open(stage.zk).set('b')).rejects.toMatchObject({ code: 'NoAuth' });
    expect(warnings).toEqual([ended]);
  });

  it('does not warn if the caller awaits ready', async () => {
    await expect(open(stage.zk).ready).rejects.toMatchObject({ code: 'NoAuth' });
    await stage.quiesce();
    expect(warnings).toEqual([]);
  });
});
