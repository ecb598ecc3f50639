// Reads the lock's contenders and the work queue's items from a server's tree.

import { inSequence, prefixOf, recipePaths } from '../clients/recipe-client.ts';
import type { Machine } from '../machine/machine.ts';
import { unpadded } from '../wire/decode.ts';
import type { LabQueue, LabState } from './state.ts';

const nodesMax = 4;

/** @param proposed the paths of all sequential nodes that were ever proposed */
export function queuesIn(machine: Machine | undefined, proposed: ReadonlySet<string>): LabState['queues'] {
  const paths = inSequence([...proposed].filter((path) => machine?.read(path) !== undefined));
  const queueOf = (parent: string, ownerOf: (name: string) => string | undefined): LabQueue => {
    const names = paths.filter((path) => path.startsWith(parent)).map((path) => path.slice(parent.length + 1));
    const first = names.slice(0, nodesMax).map((name) => ({ name: unpadded(name), owner: ownerOf(name) }));
    return { first, length: names.length };
  };
  return {
    lock: queueOf(recipePaths.locks, prefixOf),
    work: queueOf(recipePaths.items, (name) => machine?.read(`${recipePaths.taken}/${name}`)),
  };
}
