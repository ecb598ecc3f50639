// Reads the OpenAPI document of a running server into a contract: a route is a function of parameters and a body.

import { Server } from '../../harness/server.ts';
import { serverOf } from './checkout.ts';
import type { Contract, Member, Shape } from './shapes.ts';

interface Schema {
  $ref?: string;
  type?: string | string[];
  const?: unknown;
  enum?: unknown[];
  default?: unknown;
  oneOf?: Schema[];
  anyOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | boolean;
  required?: string[];
}
interface Body {
  content?: Record<string, { schema?: Schema }>;
}
interface Operation {
  parameters?: { name: string; required?: boolean; schema: Schema }[];
  requestBody?: Body;
  responses: Record<string, Body>;
}
interface OpenApi {
  paths: Record<string, Record<string, Operation>>;
  components: { schemas: Record<string, Schema> };
}

const objectOf = <T>(record: Record<string, T> | undefined, member: (value: T, name: string) => Member): Shape => ({
  members: Object.fromEntries(Object.entries(record ?? {}).map(([name, value]) => [name, member(value, name)])),
});
const field = (schema: Schema, required = false): Member => ({
  type: shapeOf(schema),
  optional: !required || undefined,
  default: JSON.stringify(schema.default),
});
const bodyOf = (body?: Body): Shape => objectOf(body?.content, ({ schema = {} }) => field(schema));

function shapeOf(schema: Schema): Shape {
  const { $ref, type = 'unknown', items = {}, properties, additionalProperties: values, required } = schema;
  if ($ref) return `${$ref.split('/').at(-1)}#0`;
  if (schema.enum || 'const' in schema) return (schema.enum ?? [schema.const]).map((value) => JSON.stringify(value));
  if (type === 'array') return { of: 'array', args: [shapeOf(items)] };
  if (properties) return objectOf(properties, (one, name) => field(one, required?.includes(name)));
  if (typeof values === 'object') return { of: 'map', args: [shapeOf(values)] };
  return (schema.oneOf ?? schema.anyOf)?.flatMap(shapeOf) ?? type;
}

export async function routes(checkout: string): Promise<Contract> {
  const server = await Server.start(serverOf(checkout));
  const contract: Contract = { roots: {}, types: {} };
  try {
    const response = await fetch(`http://${server.address}:${server.adminPort}/api/v1/openapi.json`);
    const { paths, components } = (await response.json()) as OpenApi;
    for (const [name, schema] of Object.entries(components.schemas)) contract.types[`${name}#0`] = shapeOf(schema);
    // Every error has this body.
    contract.roots['Problem'] = 'Problem#0';
    for (const [path, methods] of Object.entries(paths))
      for (const [method, { parameters = [], requestBody, responses }] of Object.entries(methods)) {
        const members = Object.fromEntries(parameters.map((one) => [one.name, field(one.schema, one.required)]));
        const returns = objectOf(responses, (body) => ({ type: bodyOf(body) }));
        const call = { params: [{ members }, bodyOf(requestBody)], required: 0, returns };
        contract.roots[`${method.toUpperCase()} ${path}`] = { calls: [call] };
      }
    return contract;
  } finally {
    await server.close();
  }
}
