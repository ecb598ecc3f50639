// `election.run` retries or reports the errors of its work.

import { describe, expect, it } from 'vitest';
import { election } from '../../../packages/recipes/src/election/election.ts';
import type { Term } from '../../../packages/recipes/src/election/election.ts';
import { Stage } from '../../../packages/recipes/src/testing/stage.ts';

const path = '/svc/leader';

async function isVacant(stage: Stage): Promise<void> {
  expect(stage.below(path)).toEqual([]);
  await (await election(stage.other, path).campaign()).resign();
}

describe('work of a leader', () => {
  it('is retried in the next term if its guard fails before the watch event arrives', async () => {
    await using stage = await Stage.open();
    const { zk, other, server } = stage;
    await other.create('/value', '');
    const depose = async (): Promise<void> => {
      for (const node of stage.below(path)) await other.delete(`${path}/${node}`);
    };
    server.faults.inject({ session: zk.session!.id, op: 'set', path: '/value', do: depose });
    const terms: bigint[] = [];
    const work = async (term: Term): Promise<void> => {
      terms.push(term.token);
      await term.guard(zk.multi().set('/value', String(term.token))).commit();
    };
    await stage.until(election(zk, path).run(work));
    expect([terms.length, stage.text('/value')]).toEqual([2, String(terms[1])]);
  });

  it('that throws its own error ends the run and the term', async () => {
    await using stage = await Stage.open();
    const running = election(stage.zk, path).run(() => Promise.reject(new Error('my own fault')));
    await expect(stage.until(running)).rejects.toThrow('my own fault');
    await isVacant(stage);
  });
});
