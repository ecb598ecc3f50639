// The OpenAPI 3.1 document of the route table.

import { z } from 'zod';
import { ifMatchPattern } from './check.ts';
import { problem, problemMediaType } from './problem.ts';
import { apiBase, capabilities, splitKey } from './route.ts';
import type { Route, RouteKey } from './route.ts';
import { routes } from './routes.ts';
import { streamEvents, topics } from './topics.ts';

type Json = Record<string, unknown>;

/** Turns schemas into JSON Schema, and collects those that have an id. */
class Components {
  readonly schemas: Json = {};

  of(schema: z.ZodType, io: 'input' | 'output' = 'output'): Json {
    const text = JSON.stringify(z.toJSONSchema(schema, { io }), (key, value: unknown) => {
      if (key === '$schema') return undefined;
      return key === '$ref' ? String(value).replace('#/$defs/', '#/components/schemas/') : value;
    });
    const { $defs, ...own } = JSON.parse(text) as Json;
    Object.assign(this.schemas, $defs);
    return own;
  }
}

function parametersOf(route: Route, components: Components): Json[] {
  const fields = (place: string, object: z.ZodObject | undefined): Json[] => {
    if (object === undefined) return [];
    const { properties, required = [] } = components.of(object, 'input') as {
      properties: Record<string, Json>;
      required?: string[];
    };
    return Object.entries(properties).map(([name, { description, ...schema }]) => ({
      name,
      in: place,
      required: required.includes(name),
      description,
      schema,
    }));
  };
  const ifMatch = {
    name: 'If-Match',
    in: 'header',
    description: 'ETags or versions, of which the node must have one. `If-None-Match` takes the same values',
    schema: { type: 'string', pattern: ifMatchPattern.source, examples: ['"0"'] },
  };
  return [...fields('path', route.params), ...fields('query', route.query), ...(route.conditional ? [ifMatch] : [])];
}

function operationOf(route: Route, components: Components): Json {
  const { id, summary, description, needs, body, response, status = 200 } = route;
  const json = (schema: Json): Json => ({ 'application/json': { schema } });
  const need = needs === 'nothing' ? undefined : `Needs the capability \`${needs}\`: ${capabilities[needs]}.`;
  const failure = { $ref: '#/components/responses/Problem' };
  return {
    operationId: id,
    summary,
    description: [description, need].filter((text) => text !== undefined).join('\n\n'),
    parameters: parametersOf(route, components),
    requestBody: body && { required: true, content: json(components.of(body, 'input')) },
    responses: {
      [status]: {
        description: 'Success',
        content:
          typeof response === 'string'
            ? { [response]: {}, ...(route.otherResponse && { [route.otherResponse]: {} }) }
            : json(components.of(response)),
      },
      431: { description: 'The URL and the headers are longer than 16 KiB', content: json({ type: 'object' }) },
      '4XX': failure,
      '5XX': failure,
    },
  };
}

const securitySchemes = {
  token: { type: 'http', scheme: 'bearer', description: 'The value of `console.token`' },
  password: { type: 'http', scheme: 'basic', description: 'A SASL user if the server has any, else a digest user' },
  certificate: { type: 'mutualTLS' },
};

/** Builds the document and pauses after each schema, so that a server can do other work in between. */
export function* openApiSteps(version: string): Generator<void, Json, void> {
  const components = new Components();
  const paths: Record<string, Json> = {};
  for (const [key, route] of Object.entries<Route>(routes)) {
    const { method, path } = splitKey(key as RouteKey);
    (paths[`${apiBase}${path}`] ??= {})[method.toLowerCase()] = operationOf(route, components);
    yield;
  }
  const events: Json = {};
  for (const [name, { summary, event }] of Object.entries({ ...topics, ...streamEvents })) {
    events[name] = { summary, schema: components.of(event) };
    yield;
  }
  const content = { [problemMediaType]: { schema: components.of(problem) } };
  return {
    openapi: '3.1.0',
    info: { title: 'Corral HTTP API', version, license: { name: 'Apache-2.0', identifier: 'Apache-2.0' } },
    security: [{}, ...Object.keys(securitySchemes).map((name) => ({ [name]: [] }))],
    paths,
    components: {
      schemas: components.schemas,
      responses: { Problem: { description: 'A failure', content } },
      securitySchemes,
    },
    'x-events': events,
  };
}

/** Serializes the OpenAPI document as JSON text. */
export function openApiText(version: string): string {
  const steps = openApiSteps(version);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return `${JSON.stringify(value, undefined, 2)}\n`;
  }
}
