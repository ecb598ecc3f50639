// Asks the server whether it would accept writes, in transactions that cannot commit. Only the server knows its ACL
// schemes, node types and access rules. It logs these transactions too, so one write stands for all of its kind.

import { accessPath } from '@corral/core/storage';
import { openAcl, parentPath, systemPaths } from '@corral/protocol';
import { isWithin } from '../scope.ts';
import { holdOf } from './acls.ts';
import { sizeOf } from './batches.ts';
import { inTurns } from './goal.ts';
import type { LiveTree } from './live-tree.ts';
import { aclPathOf, conflictCodes, readAtRoot, tryOut } from './requests.ts';
import type { Batch, Operation, Refusal } from './requests.ts';

type LiveAcls = ReadonlyMap<string, Pick<Operation['node'], 'acl'> | undefined>;

/** Every server accepts a request of this size. */
const batchBytes = 3000;
/** Each trial repeats the creates of missing ancestors. A write that needs more (hundreds of levels) is not tried. */
const ancestorBytesMax = 64 << 10;
const trialWindow = 32;

/** The schedule checks the sizes. A held ACL admits the writer by a key that its session does not have yet. */
const trialOf = ({ op, path, node }: Operation): Operation => ({
  op,
  path,
  node: { ...node, data: null, acl: holdOf(node.acl) === undefined ? node.acl : [...node.acl, ...openAcl] },
});

/** Counts the operations that a check can add to the server's log. */
export function metered(tree: LiveTree): LiveTree & { readonly count: () => number } {
  let [count, probedBytes] = [0, batchBytes];
  return {
    ...tree,
    count: () => count,
    onSend(operations) {
      count += operations;
      tree.onSend?.(operations);
    },
    // A client may need a failing write to answer either of these.
    async accepts(bytes) {
      const isAccepted = await tree.accepts(bytes);
      if (isAccepted && bytes > probedBytes) [count, probedBytes] = [count + 1, bytes];
      return isAccepted;
    },
    identities() {
      count++;
      return tree.identities();
    },
  };
}

export class Trials {
  readonly #tree: LiveTree;
  readonly #quotaPaths: readonly string[];
  readonly #results = new Map<string, Refusal | undefined>();
  #hasRules: boolean | undefined;

  constructor(tree: LiveTree, quotaPaths: readonly string[] = []) {
    this.#tree = tree;
    this.#quotaPaths = quotaPaths;
  }

  /** Equal for writes that the server treats alike. Under access rules, and in /zookeeper, every path may differ. */
  async #kindOf({ op, path }: Operation, facts: readonly unknown[]): Promise<string> {
    this.#hasRules ??= (await readAtRoot(this.#tree, 'exists', accessPath)) !== 'NoNode';
    const full = this.#tree.fullPath(path);
    const isUnique = this.#hasRules || isWithin(full, systemPaths.zookeeper);
    return JSON.stringify([op, isUnique ? full : this.#quotaPaths.find((top) => isWithin(full, top)), facts]);
  }

  /** Tries a transaction, unless one with the same `facts` has been tried. */
  async once(batch: Batch, facts: readonly unknown[]): Promise<Refusal | undefined> {
    const kind = await this.#kindOf(batch[0], facts);
    if (!this.#results.has(kind)) this.#results.set(kind, await tryOut(this.#tree, batch));
    return this.#results.get(kind);
  }

  /** One operation of each kind. `live` has the ACLs that must permit them. */
  async samples(operations: Batch, live: LiveAcls): Promise<Operation[]> {
    const samples = new Map<string, Operation>();
    const written = new Map<string, Operation>();
    await inTurns(operations, async (operation) => {
      const [{ op, path, node }, guard] = [operation, aclPathOf(operation)];
      // No multi may contain the access rules.
      if (op === 'advanceSequence' || this.#tree.fullPath(path) === accessPath) return;
      const acl = (written.get(guard)?.node ?? live.get(guard))?.acl ?? [];
      const hasAcl = op === 'create' || op === 'setAcl';
      // An unknown ACL may differ from every other.
      const permit = acl.length === 0 ? guard : (holdOf(acl)?.acl ?? acl);
      const content = hasAcl && [holdOf(node.acl)?.acl ?? node.acl, node.kind];
      const kind = await this.#kindOf(operation, [written.get(guard)?.op, permit, content]);
      if (!samples.has(kind)) samples.set(kind, trialOf(operation));
      if (hasAcl) written.set(path, operation);
    });
    return [...samples.values()];
  }

  /** The first refusal, apart from `isExcused` ones and from conflicts, which the writer deals with. */
  async refusal(
    operations: Batch,
    live: LiveAcls,
    isExcused: (refusal: Refusal) => boolean = () => false,
  ): Promise<Refusal | undefined> {
    const creates = new Map(operations.filter(({ op }) => op === 'create').map((one) => [one.path, one]));
    const attempt = async ({ members, batch }: Trial): Promise<Refusal | undefined> => {
      const refusal = await tryOut(this.#tree, batch);
      if (refusal === undefined || (!conflictCodes.has(refusal.code) && !isExcused(refusal))) return refusal;
      if (refusal.code === 'NodeExists') creates.delete(refusal.operation.path);
      // A multi ends at its first failure.
      const untried = batch.slice(batch.indexOf(refusal.operation)).filter((one) => members.has(one));
      return run(untried.slice(1), 1);
    };
    const run = async (samples: Batch, width: number): Promise<Refusal | undefined> => {
      const trials = trialsOf(samples, creates, this.#tree.fullPath('/'));
      let found: Refusal | undefined;
      // Leaving the loop ends the generator for all workers.
      const work = async (): Promise<void> => {
        for (const trial of trials) {
          const refusal = await attempt(trial);
          if (refusal !== undefined) return void (found ??= refusal);
        }
      };
      await Promise.all(Array.from({ length: width }, work));
      return found;
    };
    return run(await this.samples(operations, live), trialWindow);
  }
}

interface Trial {
  readonly members: Set<Operation>;
  /** The members, each after the creates of its missing ancestors. */
  readonly batch: Operation[];
}

function* trialsOf(samples: Batch, creates: ReadonlyMap<string, Operation>, chroot: string): Generator<Trial> {
  for (let next = 0; next < samples.length;) {
    const [trial, included]: [Trial, Set<string>] = [{ members: new Set(), batch: [] }, new Set()];
    for (let bytes = 0; next < samples.length; next++) {
      const chain = [samples[next]];
      const isAlone = chain[0].op === 'setAcl';
      let size = sizeOf(chain[0], chroot);
      while (!isAlone && chain[0].path !== '/' && size <= ancestorBytesMax) {
        const parent = creates.get(parentPath(chain[0].path));
        if (parent === undefined || included.has(parent.path)) break;
        chain.unshift(trialOf(parent));
        size += sizeOf(chain[0], chroot);
      }
      if (size > ancestorBytesMax) continue;
      bytes += isAlone ? batchBytes : size;
      if (trial.batch.length > 0 && bytes > batchBytes) break;
      trial.members.add(samples[next]);
      trial.batch.push(...chain);
      for (const { path } of chain) included.add(path);
    }
    if (trial.batch.length > 0) yield trial;
  }
}
