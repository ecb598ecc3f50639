// Validates an HTTP request against the schemas of its route.

import type { z } from 'zod';
import { ProblemError } from './problem.ts';
import type { Route, Tags } from './route.ts';

/** An HTTP request before validation. */
export interface RawRequest {
  readonly params: Iterable<readonly [string, string]>;
  readonly query: Iterable<readonly [string, string]>;
  /** Parsed JSON; undefined when there is no body. */
  readonly body: unknown;
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
}

const issuesShown = 3;
const detailLengthMax = 500;

/**
 * The parts of a request with their defaults filled in, in the shape of `RouteRequest`.
 *
 * @throws ProblemError BadRequest, which names the fields that are wrong.
 */
export function checkRequest(route: Route, raw: RawRequest): Record<keyof RawRequest, unknown> {
  if (route.body === undefined && raw.body !== undefined) throw bad('this route takes no body');
  const hasTag = route.conditional === true || route.tagged === true;
  if (!hasTag && raw.ifMatch !== undefined)
    throw bad('If-Match: this route has no ETag or version to compare the header with');
  return {
    params: checkTexts('path', route.params, raw.params),
    query: checkTexts('query', route.query, raw.query),
    body: route.body && checked('body', route.body, raw.body),
    ifMatch: tagsOf('If-Match', raw.ifMatch),
    ifNoneMatch: hasTag ? tagsOf('If-None-Match', raw.ifNoneMatch) : undefined,
  };
}

const bad = (detail: string): ProblemError => new ProblemError('BadRequest', detail.slice(0, detailLengthMax));

/** Validates a value. Throws ProblemError BadRequest, which calls it `part`. */
export function checked<T>(part: string, schema: z.ZodType<T>, value: unknown): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const issues = result.error.issues.slice(0, issuesShown);
  throw bad(issues.map(({ path, message }) => `${[part, ...path.map(String)].join('.')}: ${message}`).join('; '));
}

function checkTexts(part: string, schema: z.ZodObject | undefined, texts: RawRequest['query']): unknown {
  const fields = new Map<string, z.ZodType>(Object.entries(schema?.shape ?? {}));
  const values: Record<string, unknown> = {};
  for (const [name, text] of texts) {
    const field = fields.get(name);
    if (field === undefined)
      throw bad(`${part}.${name}: unknown parameter; expected ${[...fields.keys()].join(', ') || 'none'}`);
    if (Object.hasOwn(values, name)) throw bad(`${part}.${name}: given twice`);
    values[name] = converted(field, text);
  }
  return schema && checked(part, schema, values);
}

/** Leaves a string that cannot be converted unchanged, so that the schema reports the expected type. */
function converted(field: z.ZodType, text: string): unknown {
  const { type, innerType } = field.def as { type: string; innerType?: z.ZodType };
  if (innerType !== undefined) return converted(innerType, text);
  if (type === 'number' && /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(text)) return Number(text);
  if (type === 'boolean' && (text === 'true' || text === 'false')) return text === 'true';
  return text;
}

/**
 * Unlike RFC 9110, If-Match accepts weak tags: the server issues only strong ones, but a compressing proxy adds W/.
 * Unquoted tags are accepted because a shell strips the quotes.
 */
const tag = /(?:W\/)?"([!#-~]*)"|(-?\d{1,10}(?:-0x[0-9a-f]{1,16})?)/g;
export const ifMatchPattern = new RegExp(`^(?:\\*|(?:${tag.source})(?:[ \\t]*,[ \\t,]*(?:${tag.source}))*,?)$`);

function tagsOf(name: string, header: string | undefined): Tags | undefined {
  if (header === undefined || header === '*') return header;
  if (!ifMatchPattern.test(header))
    throw bad(`${name}: expected *, or ETags such as "3-0x1f", or versions such as "3"`);
  return [...header.matchAll(tag)].map(([, quoted, bare]) => quoted ?? bare);
}
