// Every recipe applies its ACL and stays in its scope. Foreign children, invalid data, a deleted subtree or a closed
// client never make it hang.

import type { Client } from '@corral/client';
import { ZkError } from '@corral/client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { queue } from '../../../packages/recipes/src/queue/queue.ts';
import { Stage, sessionTimeout } from '../../../packages/recipes/src/testing/stage.ts';
import { uses } from '../../../packages/recipes/src/testing/uses.ts';

const path = '/u/r';
const recipes = Object.entries(uses);
/** Errors that a program can handle: those of the client and of recipes. */
const known = /^\w+Error$/;
const ofTheRuntime = [TypeError, SyntaxError, ReferenceError];

let stage: Stage;
beforeEach(async () => {
  stage = await Stage.open();
});
afterEach(() => stage[Symbol.asyncDispose]());

/** The error of the use, or null. */
const outcome = (use: Promise<unknown>): Promise<unknown> =>
  stage.until(
    use.then(
      () => null,
      (error: unknown) => error,
    ),
  );

/** Creates the node that the read-only recipes need. */
async function seed(zk: Client, name: string): Promise<void> {
  if (name === 'openConfigSet' || name === 'treeCache') await zk.create(path, 'text', { parents: 'persistent' });
}

/** Events that end the waits of some recipes. */
const bring: Readonly<Record<string, (zk: Client) => Promise<unknown>>> = {
  queue: (zk) => queue(zk, path).put(2),
  openConfigSet: (zk) => seed(zk, 'openConfigSet'),
};

/** Replaces `it` for a test that does not apply to the recipe. */
const none = (): void => undefined;

const below = (): string[] => Object.keys(stage.server.dump()).filter((each) => each.startsWith(path));

function expectWords(error: unknown): void {
  if (error === null) return;
  if (!(error instanceof Error)) throw new TypeError('the thrown value is not an Error');
  expect(error.name).toMatch(known);
  expect(
    ofTheRuntime.some((kind) => error instanceof kind),
    String(error),
  ).toBe(false);
}

describe.each(recipes)('%s', (name, use) => {
  const makesNodes = name !== 'openConfigSet' && name !== 'treeCache';

  (makesNodes ? it : none)('applies the given ACL to every node that it creates', async () => {
    const auth = [{ scheme: 'digest', id: 'ann:pw' }];
    const owner = await stage.server.connect({ sessionTimeout, auth });
    const looker = await stage.server.connect({ sessionTimeout, auth });
    const seen = new Map<string, string>();
    const poll = async (): Promise<void> => {
      for (const each of below()) {
        const read = await looker.getAcl(each).catch(() => null);
        if (read !== null) seen.set(each, read.acl.map(({ scheme }) => scheme).join());
      }
    };
    const { id } = owner.session!;
    stage.server.faults.inject({ session: id, op: 'write', when: 'afterApply', times: Infinity, do: poll });
    expect(await outcome(use(owner, path, { acl: 'creatorAll' }))).toBeNull();
    expect(seen.size).toBeGreaterThan(0);
    expect([...seen].filter(([, schemes]) => schemes !== 'digest')).toEqual([]);
  });

  it('stays inside its scope', async () => {
    await stage.zk.create('/tenant');
    const inside = stage.zk.scope('/tenant');
    await seed(inside, name);
    expect(await outcome(use(inside, path, {}))).toBeNull();
    expect(Object.keys(stage.server.dump()).filter((each) => !each.startsWith('/tenant'))).toEqual([]);
  });

  // A barrier with children cannot be deleted, so `lift` rightly fails.
  (name === 'barrier' ? none : it)('tolerates foreign children', async () => {
    await seed(stage.other, name);
    expect(await outcome(use(stage.other, path, {}))).toBeNull();
    for (const each of ['/u', path, ...below()])
      for (const child of ['notes', 'a-0000000000', '0', '_c_', '_c_0b6f5f4e-', '\u00e9 b'])
        await stage.other.create(`${each === '/' ? '' : each}/${child}`, '{').catch(() => undefined);
    expect(await outcome(use(stage.zk, path, {}))).toBeNull();
  });

  it('works or fails with a clear error when its nodes hold invalid data', async () => {
    for (const nonsense of ['', '{', 'null', '[]', '5', '{"a":1}', '\ufffd\u0000', '-1']) {
      await seed(stage.other, name);
      await outcome(use(stage.other, path, {}));
      for (const each of below()) await stage.other.set(each, nonsense).catch(() => undefined);
      expectWords(await outcome(use(stage.zk, path, {})));
      await stage.until(stage.other.deleteTree('/u'));
    }
  });

  it.each(['its subtree is deleted', 'its client is closed'])('ends when %s at any request', async (what) => {
    for (let nth = 1; ; nth++) {
      await seed(stage.other, name);
      const zk = await stage.server.connect({ sessionTimeout });
      const strike = async (): Promise<void> => {
        if (what === 'its subtree is deleted') await stage.other.deleteTree('/u');
        else void zk.close();
      };
      const fault = stage.server.faults.inject({ session: zk.session!.id, nth, when: 'beforeApply', do: strike });
      // The item is gone, or the awaited node: a new one lets the recipe continue.
      if (what === 'its subtree is deleted')
        stage.after(60_000, () => bring[name]?.(stage.other).catch(() => undefined));
      const error = await outcome(use(zk, path, {}));
      expectWords(error);
      if (what === 'its client is closed' && error !== null && ZkError.is(error)) expect(error.code).not.toBe('NoNode');
      await stage.until(zk.close());
      await stage.server.clock.advance('1s');
      // The next user is not blocked.
      if (what === 'its subtree is deleted') await seed(stage.other, name).catch(() => undefined);
      expect(await outcome(use(stage.other, path, {})), `after request ${nth}`).toBeNull();
      await stage.until(stage.other.deleteTree('/u'));
      if (fault.hits.length === 0) break;
    }
  });
});
