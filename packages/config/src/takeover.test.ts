import { expect, test } from 'vitest';
import { loadFile } from './testing/loading.ts';

test.each([
  ['audit.file=/logs/zookeeper_audit.log', 21],
  ['audit.file=/logs/zookeeper_audit.log\naudit.filesKept=10', 10],
  ['audit.file=/logs/audit.log', 10],
])('%j keeps %i rotated files', (lines, count) =>
  expect(loadFile(`audit.enable=true\n${lines}`).config.auditFilesKept).toBe(count),
);
