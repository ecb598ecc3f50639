// Generates the reference page of the HTTP API: routes, events and errors.

import type { z } from 'zod';
import { httpProblems } from './problem.ts';
import { apiBase, capabilities } from './route.ts';
import type { Route } from './route.ts';
import { routes } from './routes.ts';
import { streamEvents, topics } from './topics.ts';
import type { Topic } from './topics.ts';

const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
const table = (head: readonly string[], body: readonly (readonly (string | number)[])[]): string =>
  [head, head.map(() => '---'), ...body].map(row).join('\n');
const code = (text: string): string => `\`${text}\``;
const fieldsOf = (schema: z.ZodObject | undefined): string =>
  Object.keys(schema?.shape ?? {})
    .map(code)
    .join(', ');

/** Renders the HTTP API reference as Markdown. */
export function httpApiReference(): string {
  const routeRows = Object.entries<Route>(routes).map(([key, { needs, query, summary }]) => [
    code(key),
    needs,
    fieldsOf(query),
    summary,
  ]);
  const topicRows = Object.entries<Topic>(topics).map(([name, { takesPath, needs, summary }]) => [
    code(takesPath ? `${name}:PATH` : name),
    needs,
    summary,
  ]);
  const parts = [
    '<!-- Written by `npm run docs` from packages/api/src. Do not edit. -->',
    '# HTTP API',
    `Every path is below ${code(apiBase)}. [openapi.json](openapi.json) has the schemas, and [the guide](../guide/develop/http-api.md) has examples.`,
    '## Routes',
    table(['route', 'needs', 'query', 'meaning'], routeRows),
    '## Capabilities',
    table(['capability', 'allows a caller to'], Object.entries(capabilities)),
    '## Events',
    table(['topic', 'needs', 'meaning'], topicRows),
    'These events are about the stream itself:',
    table(
      ['event', 'meaning'],
      Object.entries(streamEvents).map(([name, { summary }]) => [code(name), summary]),
    ),
    '## Problems',
    "The `code` of a problem is one of [ZooKeeper's errors](errors.md), or one of these:",
    table(
      ['code', 'status', 'meaning'],
      Object.entries(httpProblems).map(([name, { status, meaning }]) => [code(name), status, meaning]),
    ),
  ];
  return `${parts.join('\n\n')}\n`;
}
