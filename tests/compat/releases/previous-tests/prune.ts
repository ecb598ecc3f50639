// Removes from a test file, or from a helper, every statement that depends on a private name.

import ts from 'typescript';

/** Whether a module's export is private. The name `*` stands for the whole module. */
export type IsPrivate = (module: string, name: string) => boolean;

export interface Pruned {
  /** The remaining statements keep their line numbers. */
  text: string;
  /** Top-level names that are gone. */
  removed: Set<string>;
  hasTests: boolean;
}

interface Scope {
  removed: Set<string>;
  cuts: ts.Node[];
  hasTests: boolean;
}

function boundNames(name: ts.BindingName): string[] {
  if (ts.isIdentifier(name)) return [name.text];
  return name.elements.flatMap((one) => (ts.isBindingElement(one) ? boundNames(one.name) : []));
}

function declaredNames(node: ts.Node): string[] {
  if (ts.isVariableStatement(node)) return node.declarationList.declarations.flatMap(({ name }) => boundNames(name));
  return (ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node)) && node.name ? [node.name.text] : [];
}

/** Ignores shadowing, which can only leave out a test too many. */
function uses(node: ts.Node, names: Set<string>): boolean {
  if (ts.isIdentifier(node)) return names.has(node.text);
  if (ts.isPartOfTypeNode(node)) return false;
  if (ts.isPropertyAccessExpression(node)) return uses(node.expression, names);
  return ts.forEachChild(node, (child) => uses(child, names)) ?? false;
}

const calls = (node: ts.Node, name: RegExp): boolean => ts.isExpressionStatement(node) && name.test(node.getText());

/** The statements in a `describe`, unless its title or its table uses one of the names. */
function suiteBody(node: ts.Node, names: Set<string>): readonly ts.Statement[] | undefined {
  if (!calls(node, /^describe\b/)) return undefined;
  const call = (node as ts.ExpressionStatement).expression as ts.CallExpression;
  const body = call.arguments.at(-1)!;
  if ([call.expression, ...call.arguments.slice(0, -1)].some((part) => uses(part, names))) return undefined;
  return ts.isArrowFunction(body) && ts.isBlock(body.body) ? body.body.statements : undefined;
}

function withDependents(statements: readonly ts.Statement[], names: Set<string>): Set<string> {
  const more = new Set([...names, ...statements.filter((one) => uses(one, names)).flatMap(declaredNames)]);
  return more.size === names.size ? more : withDependents(statements, more);
}

/** Undefined if a hook or other set-up uses one of the names: then nothing in the scope can run. */
function pruneScope(statements: readonly ts.Statement[], names: Set<string>): Scope | undefined {
  const scope: Scope = { removed: withDependents(statements, names), cuts: [], hasTests: false };
  for (const statement of statements) {
    const isDeclaration = declaredNames(statement).length > 0 || ts.isDeclarationStatement(statement);
    if (!uses(statement, scope.removed)) {
      scope.hasTests ||= !isDeclaration && !calls(statement, /^(before|after)(All|Each)\b/);
      continue;
    }
    if (!isDeclaration && !calls(statement, /^(describe|test|it)\b/)) return undefined;
    const body = suiteBody(statement, scope.removed);
    const inner = body && pruneScope(body, scope.removed);
    scope.cuts.push(...(inner?.hasTests ? inner.cuts : [statement]));
    scope.hasTests ||= inner?.hasTests ?? false;
  }
  return scope;
}

function privateImports({ importClause, moduleSpecifier }: ts.ImportDeclaration, isPrivate: IsPrivate): string[] {
  const bindings = importClause?.namedBindings;
  if (bindings === undefined || ts.isTypeOnlyImportDeclaration(importClause!)) return [];
  const module = (moduleSpecifier as ts.StringLiteral).text;
  if (ts.isNamespaceImport(bindings)) return isPrivate(module, '*') ? [bindings.name.text] : [];
  return bindings.elements
    .filter(({ propertyName, name }) => isPrivate(module, (propertyName ?? name).text))
    .map(({ name }) => name.text);
}

export function prune(source: string, isPrivate: IsPrivate): Pruned {
  const { statements } = ts.createSourceFile('file.ts', source, ts.ScriptTarget.Latest, true);
  const names = statements.filter(ts.isImportDeclaration).flatMap((one) => privateImports(one, isPrivate));
  const code = statements.filter((one) => !ts.isImportDeclaration(one));
  // A mock depends on how the product is divided into modules.
  const scope = code.some((one) => calls(one, /^vi\.mock\b/)) ? undefined : pruneScope(code, new Set(names));
  if (scope === undefined) return { text: '', removed: new Set(code.flatMap(declaredNames)), hasTests: false };
  let text = source;
  for (const { pos, end } of scope.cuts)
    text = text.slice(0, pos) + text.slice(pos, end).replaceAll(/./g, ' ') + text.slice(end);
  return { text, removed: scope.removed, hasTests: scope.hasTests };
}
