// The filters that the pages Watches and Live log share: a subtree or one node, and a session. All are parameters of the URL.

import type { ComponentChildren } from 'preact';
import { trim } from '@corral/protocol';
import { route, setParams } from '../router.ts';
import { common } from '../strings/common.ts';
import { Filter } from './layout.tsx';
import { Safe } from './safe.tsx';

/** The selection in `Filters`, as the API takes it. A path that is half typed, such as `app/`, counts as `/app`. */
export function placeFilter(): { path: string | undefined; exact: boolean; session: string | undefined } {
  const { path, exact, session } = route.value.params;
  const names = path === undefined ? undefined : trim(path).split('/').filter(Boolean);
  return { path: names && `/${names.join('/')}`, exact: exact === 'true', session };
}

/** The value selected in a `Choice` filter; undefined if "all" is selected. */
export const choiceOf = <K extends string>(param: string, options: Readonly<Record<K, string>>): K | undefined =>
  (Object.keys(options) as K[]).find((key) => key === route.value.params[param]);

interface ChoiceProps {
  readonly param: string;
  /** The control's accessible name, and the text of its "all" option. */
  readonly label: string;
  readonly options: Readonly<Record<string, string>>;
}

/** A drop-down filter that selects one value or all. */
export function Choice({ param, label, options }: ChoiceProps) {
  return (
    <select
      aria-label={label}
      value={choiceOf(param, options) ?? ''}
      onChange={(event) => setParams({ [param]: event.currentTarget.value })}
    >
      <option value="">{label}</option>
      {Object.entries(options).map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  );
}

/**
 * The filter row. `children` adds a page's own filters. The session filter is set by links, and can be cleared here.
 */
export function Filters({ children }: { readonly children: ComponentChildren }) {
  const { exact, session } = placeFilter();
  return (
    <div class="row">
      <Filter param="path" label={common.pathFilter} />
      <label>
        <input type="checkbox" checked={exact} onChange={() => setParams({ exact: !exact })} /> {common.exactFilter}
      </label>
      {children}
      {session && (
        <button title={common.removeFilter} onClick={() => setParams({ session: undefined })}>
          {common.session} <Safe text={session} max={20} /> ×
        </button>
      )}
    </div>
  );
}
