import { documentFormats, exportText } from '@corral/shell/export-format';
import { expect, it } from 'vitest';
import type { Context } from '../lib/context.ts';
import { readExportFile } from './export-format.ts';

async function dataIn(bytes: Buffer): Promise<string[]> {
  const { nodes } = await readExportFile('f', { readFile: () => Promise.resolve(bytes) } as unknown as Context);
  return nodes.map(({ data }) => Buffer.from(data ?? []).toString());
}

it.each(documentFormats)(
  'a genuine U+FFFD survives an export as %s, also if a shell saves it as UTF-16',
  async (format) => {
    const text = await exportText('/a', [{ path: '', data: 'a\ufffd' }], format);
    for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')])
      expect(await dataIn(bytes)).toEqual(['a\ufffd']);
  },
);

const yaml = (line: string): Buffer => Buffer.from(`# é\ncorral: 1\nnodes:\n- path: /a # é\n  ${line}\n`, 'latin1');

it('a comment may have another encoding', async () => {
  expect(await dataIn(yaml('data: x'))).toEqual(['x']);
});

it.each(['data: é', 'audience: é', 'acl: [{ scheme: sasl, id: é, perms: r }]', 'é: 1'])(
  '%s in Latin-1 is refused',
  async (line) => {
    await expect(dataIn(yaml(line))).rejects.toThrow('f:5: not UTF-8 text; save the file as UTF-8');
  },
);
