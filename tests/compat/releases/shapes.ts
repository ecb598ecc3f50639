// The structure of TypeScript declarations and HTTP routes, and the changes to it that break a program.

/** A string is a primitive, a literal, or a key of `Contract.types`. An array is a union. */
export type Shape = string | Shape[] | Structure;

export interface Structure {
  /** A generic type, and its arguments. */
  of?: Shape;
  args?: Shape[];
  /** The generic type can be named without arguments. */
  hasDefaults?: boolean;
  members?: Record<string, Member>;
  calls?: Signature[];
  isClass?: boolean;
}

export interface Member {
  type: Shape;
  optional?: boolean | undefined;
  default?: string | undefined;
}

export interface Signature {
  params: Shape[];
  required: number;
  returns: Shape;
}

export interface Contract {
  /** Exports or routes. A name that starts with `type ` has no value. */
  roots: Record<string, Shape>;
  /** Keys are `Name#n`, or `#n` for an anonymous type. */
  types: Record<string, Shape>;
}

/** Whether the program supplies the value or receives it. A program can read an exported type, whatever its uses are. */
type Flow = 'in' | 'out' | 'unknown';

const reversed = { in: 'out', out: 'in', unknown: 'unknown' } as const;
/** Programs implement these, although no function takes exactly this type. */
const implemented = ['Clock'];
/** Types that a union must not gain. */
const breakingAdditions: Record<Flow, Shape[]> = {
  in: [],
  out: ['null', 'undefined', 'string', 'number', 'bigint'],
  unknown: ['null', 'undefined'],
};
const nameOf = (shape: Shape): string => (typeof shape === 'string' ? shape.replace(/#\d+$/, '') : '');
const closest = (candidates: string[][]): string[] | undefined => candidates.sort((a, b) => a.length - b.length)[0];
/** An unresolved type such as `Values<P>[string]` is recorded as text, and may have been renamed. */
const unnamed = (text: string): string => text.replace(/^\w+(?=<.*>\[)/, '');
const widens = (old: string, now: string): boolean =>
  now === old || (now === 'string' && old.startsWith('"')) || (now === 'number' && /^-?\d/.test(old));

class Comparison {
  readonly breaks = new Set<string>();
  readonly #compared = new Map<string, string[]>();
  readonly #old: Contract['types'];
  readonly #now: Contract['types'];

  constructor(old: Contract, now: Contract) {
    this.#old = old.types;
    this.#now = now.types;
    for (const [name, shape] of Object.entries(old.roots)) {
      const flows: Flow[] = [name.startsWith('type ') ? 'unknown' : 'out'];
      if (implemented.includes(nameOf(shape))) flows.push('in');
      const found =
        name in now.roots ? flows.flatMap((flow) => this.#union(shape, now.roots[name], flow)) : [' is removed'];
      for (const text of found) this.breaks.add(name + text);
    }
  }

  #union(old: Shape, now: Shape, flow: Flow): string[] {
    if (old === 'void' || (old === 'undefined' && now === 'any') || (now === 'unknown' && flow !== 'out')) return [];
    const [before, after] = [[old].flat(), [now].flat()];
    const lost = before.flatMap((one) => {
      const namesakes = after.filter((other) => nameOf(other) === nameOf(one));
      const candidates = (namesakes.length > 0 ? namesakes : after).map((other) => this.#single(one, other, flow));
      return (
        closest(candidates.filter((found) => found !== undefined)) ?? ` is no longer ${nameOf(one) || 'an object'}`
      );
    });
    const gained = after.filter((one) => breakingAdditions[flow].includes(one) && !before.includes(one));
    return [...lost, ...gained.map((one) => ` may now be ${nameOf(one)}`)];
  }

  /** Undefined if the two are of different kinds. */
  #single(old: Shape, now: Shape, flow: Flow): string[] | undefined {
    const before = typeof old === 'string' ? (this.#old[old] ?? old) : old;
    const after = typeof now === 'string' ? (this.#now[now] ?? now) : now;
    if (Array.isArray(before) || Array.isArray(after)) return this.#union(before, after, flow);
    if (typeof before === 'string' || typeof after === 'string')
      return before === after || widens(unnamed(nameOf(before)), unnamed(nameOf(after))) ? [] : undefined;
    if (!before.of && after.of && after.hasDefaults) return this.#single(old, after.of, flow);
    const key = JSON.stringify([old, now, flow]);
    if (!this.#compared.has(key)) {
      // Ends the recursion of a type that refers to itself.
      this.#compared.set(key, []);
      const found = this.#structure(before, after, before.isClass ? 'out' : flow);
      // A break in a named type is reported once, not at each use.
      if (nameOf(old) && nameOf(old) === nameOf(now)) for (const text of found) this.breaks.add(nameOf(old) + text);
      else this.#compared.set(key, found);
    }
    return this.#compared.get(key);
  }

  #structure(old: Structure, now: Structure, flow: Flow): string[] {
    const found = old.of ? this.#union(old.of, now.of ?? [], flow) : [];
    for (const [at, arg] of (old.args ?? []).entries()) found.push(...this.#union(arg, now.args?.[at] ?? [], flow));
    for (const name of Object.keys({ ...old.members, ...now.members }))
      found.push(...this.#member(old.members?.[name], now.members?.[name], flow).map((text) => `.${name}${text}`));
    for (const call of old.calls ?? [])
      found.push(...(closest((now.calls ?? []).map((other) => this.#call(call, other, flow))) ?? [' is not callable']));
    return found;
  }

  #member(old: Member | undefined, now: Member | undefined, flow: Flow): string[] {
    if (!now?.type) return [' is removed'];
    if (flow === 'in' && !now.optional && (!old || old.optional)) return [' is now required'];
    if (!old?.type) return [];
    if (flow !== 'in' && now.optional && !old.optional) return [' is now optional'];
    const changed = old.default && old.default !== now.default ? [` no longer defaults to ${old.default}`] : [];
    return [...changed, ...this.#union(old.type, now.type, flow)];
  }

  #call(old: Signature, now: Signature, flow: Flow): string[] {
    const params = old.params.flatMap((param, at) => {
      const found = at < now.params.length ? this.#union(param, now.params[at], reversed[flow]) : [' is removed'];
      return found.map((text) => `(argument ${at + 1})${text}`);
    });
    if (flow === 'out' && now.required > old.required) params.push(` now requires ${now.required} arguments`);
    return [...params, ...this.#union(old.returns, now.returns, flow).map((text) => `()${text}`)];
  }
}

export const contractBreaks = (old: Contract, now: Contract): string[] => [...new Comparison(old, now).breaks];
