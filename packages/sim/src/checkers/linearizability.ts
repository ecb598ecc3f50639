// Linearizability checker for the operations on one node. It uses neither zxids nor logs, which the other checkers
// trust. The search is Wing and Gong's, with Lowe's memoization (Testing for linearizability, 2017).

/** A request on one node, and its reply. */
export interface Operation {
  readonly client: number;
  readonly calledAt: number;
  /** Time of the reply. Infinity if there was none: the request may take effect at any later time, or never. */
  readonly answeredAt: number;
  readonly text: string;
  /** Maps the node's value (null: absent) to its next value. Returns undefined if the reply contradicts the value. */
  readonly step: (node: string | null) => string | null | undefined;
}

/** A search state: a prefix of a linearization. */
interface Place {
  /** All answered operations below this index are linearized. */
  readonly first: number;
  /** Indexes above `first` that are linearized too, ascending. */
  readonly ahead: readonly number[];
  /** Indexes of the linearized operations that have no reply, ascending. */
  readonly open: readonly number[];
  readonly node: string | null;
}

export interface Search {
  /** `undecided`: the search hit its state limit. */
  readonly verdict: 'ordered' | 'disordered' | 'undecided';
  /** For a non-linearizable history: the operations that cannot be placed, with their context. */
  readonly window: readonly Operation[];
}

const placesMax = 20_000;
/** Number of operations that a failure report shows before the first one that cannot be linearized. */
const contextCount = 3;

/** Searches for a linearization. The node is initially absent. */
export function findOrder(operations: readonly Operation[]): Search {
  const sorted = [...operations].sort((a, b) => a.calledAt - b.calledAt);
  const answered = sorted.filter(({ answeredAt }) => answeredAt !== Infinity);
  const open = sorted.filter(({ answeredAt }) => answeredAt === Infinity);
  const tried = new Set<string>();
  const places: Place[] = [{ first: 0, ahead: [], open: [], node: null }];
  let farthest = places[0];
  for (let place = places.pop(); place !== undefined; place = places.pop()) {
    if (place.first === answered.length) return { verdict: 'ordered', window: [] };
    if (countOf(place) > countOf(farthest)) farthest = place;
    const key = `${place.first};${place.ahead.join()};${place.open.join()};${place.node}`;
    if (tried.has(key)) continue;
    if (tried.size === placesMax) return { verdict: 'undecided', window: [] };
    tried.add(key);
    const { next, latest } = nextOf(answered, place);
    // The search uses a stack: push unanswered operations first, so that the answered ones are tried before them.
    for (const [at, operation] of open.entries()) {
      if (operation.calledAt > latest || place.open.includes(at)) continue;
      const node = operation.step(place.node);
      if (node !== undefined && node !== place.node) places.push({ ...place, open: insert(place.open, at), node });
    }
    for (const at of next.reverse()) {
      const node = answered[at].step(place.node);
      if (node !== undefined) places.push({ ...place, ...moved(place, at), node });
    }
  }
  return { verdict: 'disordered', window: windowOf(answered, open, farthest) };
}

const countOf = ({ first, ahead }: Place): number => first + ahead.length;

/** The answered operations that may be linearized next: those called by `latest`, the earliest remaining reply. */
function nextOf(answered: readonly Operation[], { first, ahead }: Place): { next: number[]; latest: number } {
  const next: number[] = [];
  let latest = Infinity;
  for (let at = first; at < answered.length && answered[at].calledAt <= latest; at++) {
    if (ahead.includes(at)) continue;
    next.push(at);
    latest = Math.min(latest, answered[at].answeredAt);
  }
  return { next, latest };
}

function moved({ first, ahead }: Place, at: number): Pick<Place, 'first' | 'ahead'> {
  if (at !== first) return { first, ahead: insert(ahead, at) };
  let passed = 0;
  while (ahead[passed] === first + 1 + passed) passed++;
  return { first: first + 1 + passed, ahead: ahead.slice(passed) };
}

const insert = (sorted: readonly number[], one: number): number[] => [...sorted, one].sort((a, b) => a - b);

function windowOf(answered: readonly Operation[], open: readonly Operation[], farthest: Place): Operation[] {
  const { next, latest } = nextOf(answered, farthest);
  const stuck = next.map((at) => answered[at]);
  const placed = answered.filter((_, at) => at < farthest.first || farthest.ahead.includes(at));
  const before = placed.sort((a, b) => a.answeredAt - b.answeredAt).slice(-contextCount);
  const around = open.filter(({ calledAt }) => calledAt <= latest).slice(-contextCount);
  return [...before, ...around, ...stuck].sort((a, b) => a.calledAt - b.calledAt);
}

/** Draws one bar per operation, from call to reply. */
export function drawOperations(operations: readonly Operation[]): string {
  const times = operations.flatMap(({ calledAt, answeredAt }) => [calledAt, answeredAt]);
  const moments = [...new Set(times)].filter((time) => time !== Infinity).sort((a, b) => a - b);
  const width = 3 * moments.length;
  const lines = operations.map(({ client, calledAt, answeredAt, text }) => {
    const from = 3 * moments.indexOf(calledAt);
    const isOpen = answeredAt === Infinity;
    const to = isOpen ? width : 3 * moments.indexOf(answeredAt) + 1;
    const bar = `|${'-'.repeat(Math.max(0, to - from - 2))}${isOpen ? '>' : '|'}`;
    return `  client ${String(client).padEnd(3)} ${' '.repeat(from)}${bar}`.padEnd(width + 15) + text;
  });
  return lines.join('\n');
}
