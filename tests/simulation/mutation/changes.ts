// Mutation operators: off-by-one bounds, inverted conditions and removed calls.

import ts from 'typescript';

export interface Change {
  readonly start: number;
  readonly end: number;
  readonly text: string;
  /** The line number, from 1. */
  readonly line: number;
  /** The code before, and after. */
  readonly what: string;
}

/** Tokens that are swapped for each other. */
const pairs = [
  [ts.SyntaxKind.LessThanToken, ts.SyntaxKind.LessThanEqualsToken],
  [ts.SyntaxKind.GreaterThanToken, ts.SyntaxKind.GreaterThanEqualsToken],
  [ts.SyntaxKind.EqualsEqualsEqualsToken, ts.SyntaxKind.ExclamationEqualsEqualsToken],
  [ts.SyntaxKind.AmpersandAmpersandToken, ts.SyntaxKind.BarBarToken],
  [ts.SyntaxKind.PlusToken, ts.SyntaxKind.MinusToken],
  [ts.SyntaxKind.TrueKeyword, ts.SyntaxKind.FalseKeyword],
] as const;
const others = new Map<ts.SyntaxKind, string>(
  pairs.flatMap(([one, other]) => [
    [one, ts.tokenToString(other)!],
    [other, ts.tokenToString(one)!],
  ]),
);

/** Assertions and logging are not mutated. */
const reporting = /^(invariant|.*\b(mark|note|noteOnce|info|warn|error|probe\??\.\w+))$/;

/** Every change that can be made. */
export function changesOf(source: string): Change[] {
  const file = ts.createSourceFile('source.ts', source, ts.ScriptTarget.ES2023, true);
  const changes: Change[] = [];
  const add = (node: ts.Node, text: string, context: ts.Node = node): void => {
    const [start, end] = [node.getStart(file), node.end];
    const [from, to] = [context.getStart(file), context.end];
    const line = file.getLineAndCharacterOfPosition(start).line + 1;
    const after = source.slice(from, start) + text + source.slice(end, to);
    changes.push({ start, end, text, line, what: `${brief(source.slice(from, to))} -> ${brief(after)}` });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node) || ts.isThrowStatement(node)) return;
    const call = ts.isExpressionStatement(node) ? node.expression : node;
    if (ts.isCallExpression(call) && reporting.test(call.expression.getText(file))) return;
    if (ts.isBinaryExpression(node)) {
      const other = others.get(node.operatorToken.kind);
      if (other !== undefined && !joinsText(node)) add(node.operatorToken, other, node);
    } else if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
      add(node, node.operand.getText(file));
    else if (node.kind === ts.SyntaxKind.TrueKeyword || node.kind === ts.SyntaxKind.FalseKeyword)
      add(node, others.get(node.kind)!, node.parent);
    else if (ts.isExpressionStatement(node) && ts.isCallExpression(node.expression)) add(node, ';');
    ts.forEachChild(node, visit);
  };
  visit(file);
  return changes;
}

const joinsText = ({ operatorToken, left, right }: ts.BinaryExpression): boolean =>
  operatorToken.kind === ts.SyntaxKind.PlusToken &&
  [left, right].some((side) => ts.isStringLiteralLike(side) || ts.isTemplateExpression(side));

export const applied = (source: string, { start, end, text }: Change): string =>
  source.slice(0, start) + text + source.slice(end);

function brief(code: string): string {
  const line = code.replaceAll(/\s+/g, ' ');
  return line.length > 70 ? `${line.slice(0, 67)}...` : line;
}
