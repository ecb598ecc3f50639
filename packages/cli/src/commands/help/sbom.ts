// corral sbom: prints texts that the build embeds in the single executable.

import { getAsset, isSea } from 'node:sea';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { examples } from '../../lib/verb.ts';

export function registerSbom(program: Command, context: Context): void {
  const command = program
    .command('sbom')
    .option('--licences', 'print the licenses of all components instead')
    .description('print the bill of materials of the single executable, as CycloneDX')
    .action(({ licences }: { licences?: boolean }) => {
      if (!isSea())
        throw new Error('this is not the single executable; npm sbom lists the packages of an installation');
      context.stdout.write(getAsset(licences === true ? 'licences.txt' : 'sbom.json', 'utf8'));
    });
  examples(command, 'sbom > corral.cdx.json', 'sbom --licences');
}
