import { expect, test } from 'vitest';
import { advisoriesOf } from './advisories.mjs';

test.each([
  ['a runtime dependency', true, 'moderate', ['fastify']],
  ['an indirect one', true, 'high', ['find-my-way']],
  ['an addon of another platform', true, 'high', ['@koromix/koffi-darwin-arm64']],
  ['a library of the console', true, 'critical', ['preact']],
  ['both the copy of a tool and ours', true, 'high', ['sucrase/node_modules/commander', 'commander']],
  ['only the copy of a tool', false, 'high', ['sucrase/node_modules/commander']],
  ['the bundler', false, 'critical', ['vite']],
  ['a small flaw of a shipped package', false, 'low', ['fastify']],
])('an advisory for %s is reported, and blocks: %s', (_, blocks, severity, places) => {
  const one = { via: [{ severity }, 'a-dependency'], nodes: places.map((place) => `node_modules/${place}`) };
  const output = JSON.stringify({ auditReportVersion: 2, vulnerabilities: { one } });
  expect(advisoriesOf(output)).toEqual([{ severity, blocks }]);
});

test.each(['', '{"message":"503"}', '{"auditReportVersion":2}', '{"auditReportVersion":3,"vulnerabilities":{}}'])(
  'the output %j is no clean audit',
  (output) => expect(() => advisoriesOf(output)).toThrow(),
);
