// The API pages of docs/reference: what a package exports, in the order of its menu, with the docstrings. Read from the
// compiled declarations, in which every type is written out; titles and texts come from the comments of the sources.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import prettier from 'prettier';
import ts from 'typescript';

const root = fileURLToPath(new URL('..', import.meta.url));
/**
 * An exported name: what it is called where it is declared, and the file that exports it.
 * @typedef {{ name: string, original: string }} Name
 * @typedef {Name & { file: string }} Exported
 *
 * A section of a page; `key` says what it was made for.
 * @typedef {{ title: string, text: string, exports: Exported[] }} Section
 * @typedef {Section & { key: string }} KeyedSection
 *
 * A declaration, and the file that it stands in.
 * @typedef {{ statement: ts.Statement, file: ts.SourceFile }} Declared
 *
 * Declarations that a page has already, and the names that its menu has.
 * @typedef {{ statements: Set<ts.Statement>, names: Set<string> }} Shown
 */

/** @param {string} name @param {string[]} parts */
const at = (name, ...parts) => join(root, 'packages', name, ...parts);

/** @type {Map<string, ts.SourceFile>} */
const parsed = new Map();
/** @param {string} file */
function parse(file) {
  const source = parsed.get(file) ?? ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.ES2023);
  parsed.set(file, source);
  return source;
}

/**
 * The file that a module's name leads to, among sources or among declarations.
 * @param {string} from
 * @param {ts.Expression | undefined} specifier
 */
function resolve(from, specifier) {
  const name = specifier === undefined ? '' : textOfLiteral(specifier);
  const isSource = from.includes('/src/');
  const [, other, entry = 'index'] = /^@corral\/(\w+)(?:\/(\w+))?$/.exec(name) ?? [];
  if (other !== undefined) return isSource ? at(other, 'src', `${entry}.ts`) : at(other, 'dist', `${entry}.d.ts`);
  if (!name.startsWith('.')) return undefined;
  return join(dirname(from), name.replace(/\.[jt]s$/, isSource ? '.ts' : '.d.ts'));
}
/** @param {ts.Node} node */
const textOfLiteral = (node) => /** @type {ts.StringLiteral} */ (node).text;
/** @param {string} source */
const toDeclarations = (source) => source.replace('/src/', '/dist/').replace(/\.ts$/, '.d.ts');

/**
 * Blocks of `//` lines, as texts: the first is what the file says of itself.
 * @param {string} text
 */
const commentBlocks = (text) =>
  text
    .trim()
    .split(/\n\s*\n/)
    .map((block) => block.trim())
    .filter((block) => block.startsWith('//'))
    .map((block) => block.replaceAll(/^\s*\/\/ ?/gm, ''));

/** @param {string} source */
function headerOf(source) {
  const text = readFileSync(source, 'utf8');
  return text.startsWith('//') ? commentBlocks(text)[0].split('\nimport ')[0] : '';
}

/**
 * Lines as one paragraph; what is indented is code, and comes last.
 * @param {string} comment
 */
function prose(comment) {
  const lines = comment.split('\n').filter((line) => line !== '');
  const code = lines.filter((line) => line.startsWith('  ')).map((line) => line.slice(2));
  const text = lines.filter((line) => !line.startsWith('  ')).join(' ');
  return code.length === 0 ? text : [text, '', '```ts', ...code, '```'].join('\n');
}
/** @param {string} text */
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * A comment's beginning is the title of what it introduces.
 * @param {string} comment
 */
function titled(comment) {
  const [, title = '', end = '', rest = ''] = /^([^.:,;]+)([.:,;])\s*([\s\S]*)$/.exec(prose(comment)) ?? [];
  return { title, text: end === '.' || end === ':' ? capital(rest) : prose(comment) };
}

// The menu: which names, in which sections.

/** @param {ts.ExportDeclaration} statement @returns {Name[]} */
const namesOf = ({ exportClause }) =>
  exportClause === undefined || !ts.isNamedExports(exportClause)
    ? []
    : exportClause.elements.map((one) => ({ name: one.name.text, original: (one.propertyName ?? one.name).text }));

/**
 * Sections of an index: what stands together below a comment, and else what comes from one file.
 * @param {string} source
 * @param {Set<string>} taken
 * @returns {KeyedSection[]}
 */
function sectionsOf(source, taken = new Set()) {
  const file = parse(source);
  const exports = file.statements.filter(ts.isExportDeclaration);
  /** @type {KeyedSection[]} */
  const sections = [];
  /** @param {string} key @param {{ title: string, text: string }} about */
  const add = (key, about) => {
    const section = { key, ...about, exports: [] };
    sections.push(section);
    return section;
  };
  const hidden = new Set(taken);
  for (const each of exports) for (const { name } of namesOf(each)) taken.add(name);
  /** @type {KeyedSection | undefined} */
  let section;
  for (const statement of exports) {
    const before = file.text.slice(statement.getFullStart(), statement.getStart(file));
    const comment = /\n\s*\n\s*$/.test(before) ? undefined : commentBlocks(before).at(-1);
    const from = resolve(source, statement.moduleSpecifier);
    if (from === undefined) continue;
    if (statement.exportClause === undefined) {
      sections.push(...sectionsOf(from, taken));
      section = undefined;
      continue;
    }
    const names = namesOf(statement).filter(({ name }) => !hidden.has(name));
    if (comment !== undefined) section = add('comment', titled(comment));
    else if (names.length > 0 && (section?.key !== 'comment' || /\n\s*\n/.test(before))) {
      section =
        sections.find(({ key }) => key === from) ??
        add(from, { title: `\`${names[0].name}\``, text: prose(headerOf(from)) });
    }
    section?.exports.push(...names.map((one) => ({ ...one, file: toDeclarations(from) })));
  }
  return merged(sections);
}

/**
 * Sections with the same title are one; what the index itself names comes first.
 * @param {KeyedSection[]} sections
 */
function merged(sections) {
  /** @type {Map<string, KeyedSection>} */
  const byTitle = new Map();
  for (const section of sections) {
    const known = byTitle.get(section.title);
    if (known === undefined) byTitle.set(section.title, section);
    else known.exports.unshift(...section.exports);
  }
  return [...byTitle.values()].filter((each) => each.exports.length > 0);
}

/**
 * The declarations of an entry without a menu.
 * @param {string} source
 */
function ownSection(source) {
  const file = parse(toDeclarations(source));
  /** @param {ts.Statement} each */
  const isExported = (each) =>
    ts.canHaveModifiers(each) && each.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword);
  const names = file.statements.filter(isExported).flatMap(declaredNames);
  const exports = [...new Set(names)].map((name) => ({ name, original: name, file: file.fileName }));
  return { text: prose(headerOf(source)), exports };
}

// Declarations, as a reader wants them.

/** @param {ts.Statement} statement @returns {string[]} */
function declaredNames(statement) {
  const nodes = ts.isVariableStatement(statement) ? statement.declarationList.declarations : [statement];
  return nodes.flatMap((node) => {
    const name = ts.getNameOfDeclaration(/** @type {ts.Declaration} */ (/** @type {ts.Node} */ (node)));
    return name !== undefined && ts.isIdentifier(name) ? [name.text] : [];
  });
}

/**
 * The statements that declare a name, wherever a file has it from.
 * @param {string} name
 * @param {string} path
 * @returns {Declared[]}
 */
function declarationsOf(name, path) {
  const file = parse(path);
  const here = file.statements.filter((each) => declaredNames(each).includes(name));
  if (here.length > 0) return here.map((statement) => ({ statement, file }));
  for (const each of file.statements) {
    if (!ts.isExportDeclaration(each) && !ts.isImportDeclaration(each)) continue;
    if (each.moduleSpecifier === undefined) continue;
    const from = resolve(path, each.moduleSpecifier);
    const clause = ts.isExportDeclaration(each) ? each.exportClause : each.importClause?.namedBindings;
    const elements = clause !== undefined && 'elements' in clause ? [...clause.elements] : undefined;
    const found = elements?.find((one) => one.name.text === name);
    const original = found === undefined ? name : (found.propertyName ?? found.name).text;
    if (from === undefined || (elements !== undefined && found === undefined)) continue;
    const declared = declarationsOf(original, from);
    if (declared.length > 0) return declared;
  }
  return [];
}

/**
 * `#private`, `private` and `protected` members.
 * @param {ts.ClassElement} member
 */
function isHidden(member) {
  const { name } = member;
  const modifiers = (ts.canHaveModifiers(member) && member.modifiers) || [];
  /** @type {ts.SyntaxKind[]} */
  const hiding = [ts.SyntaxKind.PrivateKeyword, ts.SyntaxKind.ProtectedKeyword];
  return (name !== undefined && ts.isPrivateIdentifier(name)) || modifiers.some(({ kind }) => hiding.includes(kind));
}

/** @param {Declared} declared */
function textOf({ statement, file }) {
  let text = file.text.slice(statement.getFullStart(), statement.end);
  for (const member of [...(ts.isClassDeclaration(statement) ? statement.members : [])].reverse()) {
    if (!isHidden(member)) continue;
    text =
      text.slice(0, member.getFullStart() - statement.getFullStart()) +
      text.slice(member.end - statement.getFullStart());
  }
  return text.trim().replace(/^export (declare )?/m, '');
}

/**
 * The parents of a class or interface: their names, and the files to search for them.
 * @param {Declared} declared
 */
function parentsOf({ statement, file }) {
  if (!ts.isClassDeclaration(statement) && !ts.isInterfaceDeclaration(statement)) return [];
  const clauses = (statement.heritageClauses ?? []).filter(({ token }) => token === ts.SyntaxKind.ExtendsKeyword);
  return clauses.flatMap(({ types }) =>
    types.map(({ expression }) => ({ name: textOfLiteral(expression), path: file.fileName })),
  );
}

/**
 * Declarations of a section; with them what they extend and nobody exports, since its members are theirs.
 * @param {Pick<Section, 'exports'>} section
 * @param {Shown} shown
 */
function declarationsIn({ exports }, shown) {
  /** @type {string[]} */
  const texts = [];
  /** @param {string} name @param {string} path */
  const show = (name, path) => {
    const declared = declarationsOf(name, path);
    if (declared.length === 0 || shown.statements.has(declared[0].statement)) return;
    shown.statements.add(declared[0].statement);
    for (const parent of declared.flatMap(parentsOf)) if (!shown.names.has(parent.name)) show(parent.name, parent.path);
    texts.push(declared.map(textOf).join('\n'));
  };
  for (const { original, file } of exports) show(original, file);
  return texts.join('\n\n');
}

// The page.

/** @param {string} title */
const anchorOf = (title) =>
  title
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');

/** @param {Section} section @param {Shown} shown */
async function sectionText(section, shown) {
  const lines = [`## ${section.title}`, '', section.text, ''];
  const declarations = declarationsIn(section, shown);
  if (declarations === '') return lines.join('\n');
  const code = await prettier.format(declarations, { parser: 'typescript', printWidth: 110, singleQuote: true });
  return [...lines, '```ts', code.trim(), '```', ''].join('\n');
}

/** @param {string} name */
async function apiPage(name) {
  /** @type {{ exports: Record<string, { 'corral-source': string }> }} */
  const { exports } = JSON.parse(readFileSync(at(name, 'package.json'), 'utf8'));
  const [index, ...others] = Object.entries(exports).map(([entry, { 'corral-source': source }]) => [
    entry,
    at(name, source),
  ]);
  const sections = sectionsOf(index[1]);
  /** @type {Shown} */
  const shown = {
    statements: new Set(),
    names: new Set(sections.flatMap((each) => each.exports.map((one) => one.name))),
  };
  const contents = sections.map(({ title, exports: names }) => {
    return `- [${title}](#${anchorOf(title)}): ${names.map((one) => `\`${one.name}\``).join(', ')}`;
  });
  const parts = [];
  for (const section of sections) parts.push(await sectionText(section, shown));
  for (const [entry, source] of others) {
    const section = { ...ownSection(source), title: `\`@corral/${name}${entry.slice(1)}\`` };
    parts.push(await sectionText(section, shown));
  }
  return [
    `<!-- Written by \`npm run docs\` from packages/${name}/src. Do not edit. -->`,
    '',
    `# \`@corral/${name}\``,
    '',
    prose(headerOf(index[1])),
    '',
    ...contents,
    '',
    ...parts,
  ].join('\n');
}

/**
 * Pages by file name.
 * @returns {Promise<Record<string, string>>}
 */
export async function apiPages() {
  const names = ['client', 'recipes', 'testing'];
  const pages = await Promise.all(names.map(async (name) => [`api-${name}.md`, await apiPage(name)]));
  return Object.fromEntries(pages);
}
