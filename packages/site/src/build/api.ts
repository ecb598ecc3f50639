// The API reference: TypeDoc turns the compiled declarations into Markdown, which the site renders like any document.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Application, TSConfigReader } from 'typedoc';
import type { TypeDocOptions } from 'typedoc';
import type { PluginOptions } from 'typedoc-plugin-markdown';
import { SiteError } from './site.ts';

const options: TypeDocOptions & PluginOptions = {
  plugin: ['typedoc-plugin-markdown'],
  router: 'module',
  readme: 'none',
  logLevel: 'Error',
  skipErrorChecking: true,
  disableSources: true,
  excludeExternals: true,
  excludeProtected: true,
  // Values come first, so that `#lock` is the function and not the interface.
  groupOrder: ['Functions', 'Variables', 'Classes', 'Interfaces', '*'],
  kindSortOrder: ['Function', 'Variable'],
  useCustomAnchors: true,
  hidePageHeader: true,
  hidePageTitle: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandParameters: true,
  parametersFormat: 'table',
};

/** Lists a package's published entry points, except the client's `core`, which its main entry point re-exports. */
function entriesOf(root: string, name: string) {
  const dir = join(root, 'packages', name);
  const { exports } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8')) as {
    exports: Record<string, { types: string }>;
  };
  return Object.entries(exports)
    .filter(([entry]) => entry !== './core' && entry !== './registration')
    .map(([entry, { types }]) => ({
      file: join(dir, types),
      title: `\`@corral/${name}${entry.slice(1)}\``,
      page: `api-${name}${entry.slice(1).replace('/', '-')}`,
    }));
}

/** One Markdown page for each entry point, by its path in the repository. */
export async function apiPages(root: string): Promise<Map<string, string>> {
  const entries = ['client', 'recipes', 'testing'].flatMap((name) => entriesOf(root, name));
  const index = `Entry points: ${entries.map(({ title, page }) => `[${title}](${page}.md)`).join(', ')}.`;
  const out = mkdtempSync(join(tmpdir(), 'corral-api-'));
  try {
    const tsconfig = join(root, 'packages', 'site', 'tsconfig.api.json');
    const entryPoints = entries.map(({ file }) => file);
    const app = await Application.bootstrapWithPlugins({ ...options, tsconfig, entryPoints, out }, [
      new TSConfigReader(),
    ]);
    const project = await app.convert();
    for (const module of project?.children ?? [])
      module.name = entries.find(({ file }) => file.includes(`/${module.name}`))!.page;
    if (project !== undefined) await app.generateOutputs(project);
    if (app.logger.hasErrors()) throw new SiteError('TypeDoc could not write the API reference');
    // Removes TypeDoc's HTML anchors, which the site would escape and display.
    const read = (page: string): string =>
      readFileSync(join(out, `${page}.md`), 'utf8').replaceAll(/<a id="[^"]*"><\/a> ?/g, '');
    return new Map(
      entries.map(({ title, page }) => [`docs/reference/${page}.md`, `# ${title}\n\n${index}\n\n${read(page)}`]),
    );
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}
