// Codecs: how values are stored in nodes.

import { decodeText, encodeText } from '@corral/protocol';

/** Converts values to data and back. */
export interface Codec<T> {
  /** Converts a value to data. */
  encode(value: T): Uint8Array;
  /** Converts data to a value. Throws for invalid data; callers get that as the cause of an InvalidDataError. */
  decode(data: Uint8Array): T | Promise<T>;
}

/** Codec for text in UTF-8. */
export const text: Codec<string> = {
  encode: encodeText,
  decode: (data) => decodeText(data, 0, data.length),
};

/** A schema of any library that follows Standard Schema, such as Zod, Valibot or ArkType. */
export interface StandardSchema<Input = unknown, Output = Input> {
  /** Defined by https://standardschema.dev. */
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}
/** Outcome of a validation. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };
/** A violation that a schema found. */
export interface SchemaIssue {
  /** Description of the problem. */
  readonly message: string;
  /** Keys that lead to the invalid value. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Data that violates the schema of its codec; the `cause` of an InvalidDataError. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
  /** All violations of the schema that were found in the data. */
  readonly issues: readonly SchemaIssue[];

  /** Creates an error as a codec would, for tests. */
  constructor(issues: readonly SchemaIssue[]) {
    super(issues.map(describe).join('; '));
    this.issues = issues;
  }
}

function describe({ message, path = [] }: SchemaIssue): string {
  const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
}

/** Codec for JSON. The type is not checked; pass a schema for that. */
export function json<T = unknown>(): Codec<T>;
/**
 * Codec for JSON that validates everything it reads.
 * @example
 * const settings = json(z.object({ limit: z.number() }));
 * const { data } = await zk.get('/settings', { codec: settings }); // data.limit is a number
 */
export function json<Input, Output>(schema: StandardSchema<Input, Output>): Codec<Output>;
export function json(schema?: StandardSchema): Codec<unknown> {
  if (schema !== undefined && !('~standard' in schema)) {
    throw new TypeError('json() needs a schema that implements Standard Schema; upgrade the schema library');
  }
  return {
    encode(value) {
      const written = JSON.stringify(value) as string | undefined;
      if (written === undefined) throw new TypeError(`JSON cannot encode ${typeof value}`);
      return encodeText(written);
    },
    async decode(data) {
      const value: unknown = JSON.parse(text.decode(data) as string);
      if (schema === undefined) return value;
      const result = await schema['~standard'].validate(value);
      if (result.issues !== undefined) throw new SchemaError(result.issues);
      return result.value;
    },
  };
}
