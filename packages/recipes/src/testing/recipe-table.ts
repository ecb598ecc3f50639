// A table of test cases that must cover every exported recipe, so that a new recipe cannot be left out silently.

import * as exported from '../index.ts';

const helpers = ['setAsyncStorage', 'step'] as const;

/** Classes begin with a capital letter. */
type FunctionName<Name extends string> = Name extends Uncapitalize<Name> ? Name : never;
type Recipe = Exclude<FunctionName<keyof typeof exported>, (typeof helpers)[number]>;

/** The recipe alone, or followed by a method or a variant. */
type RowName = Recipe | `${Recipe}${'.' | ',' | ' '}${string}`;

const others: readonly string[] = helpers;
const recipes = Object.keys(exported).filter((name) => /^[a-z]/.test(name) && !others.includes(name));

/**
 * Returns the rows. Tests are not type-checked, so it throws unless each recipe has either a row or an exemption.
 * @param exempt the recipes to which the table does not apply, by the reason
 */
export function recipeTable<Row>(
  rows: { readonly [Name in RowName]?: Row },
  exempt: Readonly<Record<string, readonly Recipe[]>> = {},
): Readonly<Record<string, Row>> {
  const covered = Object.keys(rows).map((name) => name.split(/[., ]/)[0]);
  const exempted: readonly string[] = Object.values(exempt).flat();
  const missing = recipes.filter((name) => !covered.includes(name) && !exempted.includes(name));
  if (missing.length > 0) throw new Error(`this table needs a row or an exemption for ${missing.join(', ')}`);
  const unknown = [...covered, ...exempted].filter((name) => !recipes.includes(name));
  if (unknown.length > 0) throw new Error(`this table names ${unknown.join(', ')}, but no such recipe is exported`);
  const outdated = exempted.filter((name) => covered.includes(name));
  if (outdated.length > 0) throw new Error(`this table has both a row and an exemption for ${outdated.join(', ')}`);
  return rows as Readonly<Record<string, Row>>;
}
