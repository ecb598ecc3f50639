// Reads declaration files into a contract. File names, parameter names and inheritance leave no trace in it.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { asset } from '../../harness/places.ts';
import { literalDefault } from './checkout.ts';
import type { Contract, Member, Shape, Signature, Structure } from './shapes.ts';

const isExternal = (symbol: ts.Symbol | undefined): boolean =>
  symbol?.declarations?.some((node) => node.getSourceFile().fileName.includes('/node_modules/')) ?? false;
const isPrivate = (node: ts.Declaration | undefined): boolean =>
  node !== undefined && (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) !== 0;
const isDeprecated = ({ declarations: nodes = [] }: ts.Symbol): boolean =>
  nodes.some((node) => ts.getJSDocDeprecatedTag(node) !== undefined);
const hasDefaults = (type: ts.Type): boolean =>
  (type as ts.GenericType).typeParameters?.every((one) => one.getDefault() !== undefined) ?? false;

class Reader {
  readonly types: Contract['types'] = {};
  readonly #keys = new Map<ts.Type, string>();
  readonly #checker: ts.TypeChecker;
  readonly #exported: ts.Symbol[];

  constructor(checker: ts.TypeChecker, exported: ts.Symbol[]) {
    this.#exported = exported;
    this.#checker = checker;
  }

  shape(type: ts.Type): Shape {
    const checker = this.#checker;
    if (type.isUnion()) return type.types.map((one) => this.shape(one));
    if (type.flags & ts.TypeFlags.TypeParameter) return this.#define(type, '', () => this.#parameter(type));
    const parts = type.isIntersection() ? type.types : [type];
    if (!parts.every(({ flags }) => flags & ts.TypeFlags.Object)) return checker.typeToString(type);
    const array = type.isIntersection() ? parts.find((part) => checker.isArrayType(part)) : undefined;
    if (array)
      return this.#define(type, '', () => ({
        ...(this.types[this.shape(array) as string] as Structure),
        ...this.#structure(type),
      }));
    const reference = type as ts.TypeReference;
    const target = reference.objectFlags & ts.ObjectFlags.Reference ? reference.target : type;
    const args = (): Shape[] => checker.getTypeArguments(reference).map((one) => this.shape(one));
    if (checker.isTupleType(type)) return { of: 'tuple', args: args() };
    if (target !== type)
      return this.#define(type, '', () => ({
        of: this.shape(target),
        args: args(),
        ...(hasDefaults(target) && { hasDefaults: true }),
      }));
    const symbol = type.aliasSymbol ?? type.getSymbol();
    // Pick, Record and the like are expanded. Other types of libraries change with their versions.
    const isMapped = parts.some((part) => (part as ts.ObjectType).objectFlags & ts.ObjectFlags.Mapped);
    if (isExternal(symbol) && (!isMapped || type.isIntersection())) return symbol!.name;
    // The whole engine can be reached through such classes.
    if (type.isClass() && !this.#exported.includes(type.symbol)) return { isClass: true };
    const name = !symbol || isExternal(symbol) || symbol.name.startsWith('__') ? '' : symbol.name;
    const isAnonymous = type.aliasTypeArguments ?? (symbol && symbol.flags & ts.SymbolFlags.Method);
    return this.#define(type, isAnonymous ? '' : name, () => this.#structure(type));
  }

  #define(type: ts.Type, name: string, read: () => Structure): string {
    if (!this.#keys.has(type)) {
      const key = `${name}#${this.#keys.size}`;
      this.#keys.set(type, key);
      this.types[key] = read();
    }
    return this.#keys.get(type)!;
  }

  #parameter(type: ts.Type): Structure {
    return { of: 'a type parameter', args: [this.shape(type.getConstraint() ?? this.#checker.getUnknownType())] };
  }

  #structure(type: ts.Type): Structure {
    const checker = this.#checker;
    const members: Record<string, Member> = {};
    for (const member of type.getProperties()) {
      if (/^(#|prototype$)/.test(member.name) || isPrivate(member.valueDeclaration) || isExternal(member)) continue;
      if (isDeprecated(member)) continue;
      const tag = member.getJsDocTags(checker).find(({ name }) => name === 'default');
      members[member.name.replace(/^__(@\w+)@\d+$/, '$1')] = {
        type: this.shape(checker.getTypeOfSymbol(member)),
        optional: (member.flags & ts.SymbolFlags.Optional) !== 0 || undefined,
        default: tag && literalDefault(ts.displayPartsToString(tag.text)),
      };
    }
    for (const index of checker.getIndexInfosOfType(type))
      members[`[${checker.typeToString(index.keyType)}]`] = { type: this.shape(index.type), optional: true };
    const calls = [...type.getCallSignatures(), ...type.getConstructSignatures()]
      .filter(({ declaration }) => !isPrivate(declaration))
      .map((call) => this.#signature(call));
    return { members, ...(calls.length > 0 && { calls }), ...(type.isClass() && { isClass: true }) };
  }

  #signature(call: ts.Signature): Signature {
    const nodes = call.parameters.map((param) => param.valueDeclaration as ts.ParameterDeclaration | undefined);
    return {
      params: call.parameters.map((param) => this.shape(this.#checker.getTypeOfSymbol(param))),
      required: nodes.filter((node) => !node?.questionToken && !node?.dotDotDotToken).length,
      returns: this.shape(call.getReturnType()),
    };
  }
}

interface Entry {
  readonly name: string;
  /** Path of its declaration file. */
  readonly types: string;
  /** The exports that the docs show; by default, all. */
  readonly shown?: readonly string[];
}

function entriesOf(checkout: string, library: string): Entry[] {
  const dir = join(checkout, 'packages', library);
  const manifest = readFileSync(join(dir, 'package.json'), 'utf8');
  const { exports } = JSON.parse(manifest) as { exports: Record<string, { types: string }> };
  return Object.entries(exports).map(([path, { types }]) => ({
    name: `@corral/${library}${path.slice(1)}`,
    types: join(dir, types),
  }));
}

/** The entry points that the docs show. */
export const documentedEntries = (checkout: string): Entry[] => [
  ...['client', 'recipes', 'testing']
    .flatMap((library) => entriesOf(checkout, library))
    .filter(({ name }) => name !== '@corral/recipes/registration'),
  { ...entriesOf(checkout, 'server').find(({ name }) => name === '@corral/server')!, shown: ['startServer'] },
];

export function declarations(entries: readonly Entry[]): Contract {
  const rootNames = entries.map(({ types }) => types);
  const program = ts.createProgram(rootNames, {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.esnext.d.ts'],
    types: ['node'],
    typeRoots: [asset('node_modules', '@types')],
  });
  const checker = program.getTypeChecker();
  const all = entries.flatMap((entry) =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry.types)!)!)
      .filter((exported) => !isDeprecated(exported) && entry.shown?.includes(exported.name) !== false)
      .map((exported) => ({
        name: `${entry.name} ${exported.name}`,
        symbol: exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported,
        isTypeOnly: exported.declarations?.some(ts.isTypeOnlyExportDeclaration),
      })),
  );
  const symbols = all.map(({ symbol }) => symbol);
  const reader = new Reader(checker, symbols);
  const roots: Contract['roots'] = {};
  for (const { name, symbol, isTypeOnly } of all) {
    if (symbol.flags & ts.SymbolFlags.Value && !isTypeOnly) roots[name] = reader.shape(checker.getTypeOfSymbol(symbol));
    if (symbol.flags & ts.SymbolFlags.Type)
      roots[`type ${name}`] = reader.shape(checker.getDeclaredTypeOfSymbol(symbol));
  }
  return { roots, types: reader.types };
}
