// Parses the JSON object that a recipe stores in its node.

import { ConflictError } from './errors.ts';

/** Returns the parsed fields, or none for invalid JSON. Throws ConflictError unless `format` is absent or 1. */
export function storedFields(text: string, path: string): Readonly<Record<string, unknown>> {
  let fields: Record<string, unknown>;
  try {
    fields = { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
  const { format = 1 } = fields;
  if (format === 1) return fields;
  throw new ConflictError(`${path} has format ${JSON.stringify(format)}; this release reads format 1`);
}
