// Requests that are never sent to an ensemble that an Apache server may lead, because Apache's leader then misinforms
// its followers. Standalone servers get them, and so does an ensemble that Corral always leads.

import { operations } from './operations.ts';
import type { Data, Entry, Step } from './steps.ts';

const damage = ['cut', 'raw', 'patch', 'tail', 'open'];
/** The create flags that are consistent with each operation. */
const agreeing: Readonly<Record<string, readonly number[]>> = {
  create: [0, 1, 2, 3],
  create2: [0, 1, 2, 3],
  createContainer: [4],
  createTtl: [5, 6],
};
const known = new Set([0, 1, 2, 3, 4, 5, 6]);

/** False for 'connect' and 'burst', which are not operations. */
const writes = ({ op }: Pick<Step, 'op'>) => op in operations && operations[op].write === true;

const isSenseless = ([, scheme, id]: Entry) => id === null && scheme !== null && scheme !== 'auth';
const makesSense = ({ op, path, acl }: Step) =>
  op !== 'multi' && op !== 'getData' && path !== null && !acl?.some(isSenseless);

const isLimits = ({ op, path }: Step) =>
  writes({ op }) && typeof path === 'string' && path.endsWith('/zookeeper_limits');
const areLimits = (data: Data | undefined) => /^(\w+=-?\d{1,18}=?[,;]?)+$/.test(typeof data === 'string' ? data : '');

type Rewrite = (step: Step) => Step;

const withheldFromApacheLeaders: readonly (readonly [what: string, why: string, rewrite: Rewrite])[] = [
  [
    'a write that cannot be decoded, and a multi that is not whole or has parts that make no sense',
    "Apache's leader logs an error under the zxid of the transaction before it, after which all writes of Apache's servers " +
      'hang; or it keeps what earlier parts would have changed, and sends a digest of that',
    (step) => {
      if (!writes(step)) return step;
      const whole = Object.fromEntries(
        Object.entries(step).filter(([key]) => !damage.includes(key)),
      ) as unknown as Step;
      return step.op === 'multi' ? { ...whole, parts: step.parts!.filter(makesSense) } : whole;
    },
  ],
  [
    'limits of a quota that are no numbers',
    "Apache's leader fails the writes below after it has counted them into the digest that it sends",
    (step) => (isLimits(step) && !areLimits(step.data) ? { ...step, data: 'count=-1,bytes=-1' } : step),
  ],
  [
    'a write to the root',
    "Apache's leader knows the root by two names, and sends a digest without what is under way below the other one",
    (step) => (step.path === '/' && writes(step) ? { ...step, path: '~' } : step),
  ],
  [
    'a create whose flags name another kind of node than its operation',
    "Apache's leader sends a digest of another node than the one it makes, and finds its own tree wrong itself",
    (step) => {
      const flags = agreeing[step.op] as readonly number[] | undefined;
      if (flags === undefined || flags.includes(step.flags!) || !known.has(step.flags!)) return step;
      const ttl = step.op === 'createTtl' ? { ttl: Math.max(1, Math.min(step.ttl!, 1000)) } : {};
      return { ...step, ...ttl, flags: flags[0] };
    },
  ],
];

/** The steps, also those inside multis and bursts, with everything of the table rewritten. */
export function forApacheLeaders(steps: readonly Step[]): Step[] {
  return steps.map((step) => {
    const plain = withheldFromApacheLeaders.reduce((last, [, , rewrite]) => rewrite(last), step);
    return {
      ...plain,
      ...(plain.parts && { parts: forApacheLeaders(plain.parts) }),
      ...(plain.steps && { steps: forApacheLeaders(plain.steps) }),
    };
  });
}
