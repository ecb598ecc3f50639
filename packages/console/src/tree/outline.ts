// The rows of the tree view. An expanded node stores its child count, the positions of its expanded children, and only
// the visible pages of children, so its cost does not grow with their number.

import type { Child, RouteInput, RouteOutput } from '@corral/api';
import { baseName, childPath, parentPath } from '@corral/protocol';
import { signal } from '@preact/signals';
import { statsPerPage } from '../api/nodes.ts';
import { lineage } from '../paths.ts';
import { isRefusal } from '../ui/load.ts';

const pageSize = (): number => statsPerPage(200);

/** Fetches a page of a node's children with `GET /tree`. */
export type List = (
  query: RouteInput<'GET /tree'>['query'],
) => Promise<Pick<RouteOutput<'GET /tree'>, 'children' | 'offset' | 'total' | 'next'>>;

/** An expanded node of the tree view, and its loaded children. */
export class Branch {
  /** The number of children that pass the filter; undefined until it is known. */
  total: number | undefined;
  filter: string | undefined;
  error: unknown;
  pages = new Map<number, readonly Child[]>();
  /** Positions of the expanded or selected children; -1 for one that is not listed. */
  places = new Map<string, number>();
  wantedPages: readonly number[] = [0];
  isStale = true;
  /** Number of pending requests to load this node's children. */
  due = 0;
}

/** One row of the tree view. `path` is undefined while its page of children is loading. */
export interface OutlineRow {
  readonly path: string | undefined;
  readonly child?: Child | undefined;
  readonly depth: number;
  /** The parent's path. The next two fields are the row's position among its siblings, and the sibling count. */
  readonly parent: string | undefined;
  readonly place: number;
  readonly siblings: number;
}

export class Outline {
  /** Incremented whenever the rows change, so that components that read it re-render. */
  readonly changes = signal(0);
  /** The expanded nodes by path, in order of expansion. All their ancestors are expanded too. */
  readonly branches = new Map<string, Branch>();
  readonly #list: List;
  #selected = '/';
  /** The expanded nodes without a row on screen, neither their own nor a child's. They are not kept current. */
  #hidden: ReadonlySet<Branch> = new Set();
  #filter: { readonly path: string; readonly text: string } | undefined;

  constructor(list: List) {
    this.#list = list;
  }

  /** The number of rows, the root included. */
  get count(): number {
    return 1 + this.#rowsBelow('/');
  }

  /** The expanded nodes that need live updates: those on screen, and those that lead to the selected node. */
  get live(): string[] {
    const way = new Set(lineage(this.#selected));
    return [...this.branches]
      .filter(([path, branch]) => way.has(path) || !this.#hidden.has(branch))
      .map(([path]) => path);
  }

  /** Expands a node and its ancestors in the tree view. */
  open(path: string): void {
    const closed = lineage(path).filter((step) => !this.branches.has(step));
    for (const step of closed) this.branches.set(step, new Branch());
    if (closed.length > 0) this.#loadAll();
  }

  /** Collapses a node and its descendants in the tree view. */
  close(path: string): void {
    for (const other of this.branches.keys())
      if (other === path || other.startsWith(childPath(path, ''))) this.branches.delete(other);
    this.#changed();
  }

  /** Reveals a node in the tree view, and collapses leaves that were expanded only because they were selected. */
  select(path: string): void {
    this.#selected = path;
    const way = lineage(path);
    for (const [other, { total, filter }] of this.branches)
      if (total === 0 && filter === undefined && !way.includes(other)) this.close(other);
    if (path !== '/') this.open(parentPath(path));
    this.#loadAll();
  }

  /** Shows only those children of one node whose names contain the text; all when it is empty. */
  filter(path: string, text: string): void {
    this.#filter = text === '' ? undefined : { path, text };
    if (text !== '') this.open(path);
    this.#loadAll();
  }

  /** Reloads the children of the expanded node at `path`, or of all. One that is off screen waits until it is shown. */
  refresh(path?: string): void {
    for (const [other, branch] of this.branches) branch.isStale ||= path === undefined || other === path;
    this.#loadAll();
  }

  /** Loads the pages of children for rows [from, to), and discards the other pages. */
  show(from: number, to: number): void {
    const rows = Array.from({ length: Math.min(to, this.count) - from }, (_, index) => this.row(from + index));
    for (const [path, branch] of this.branches) {
      const pages = rows.filter(({ parent }) => parent === path).map(({ place }) => Math.floor(place / pageSize()));
      if (pages.length > 0) branch.wantedPages = [...new Set(pages)];
      if (branch.error === undefined && pages.some((page) => !branch.pages.has(page))) void this.#load(path, branch);
    }
    const [before, shown] = [this.live.join('\0'), new Set(rows.flatMap(({ path, parent }) => [path, parent]))];
    this.#hidden = new Set([...this.branches].filter(([path]) => !shown.has(path)).map(([, branch]) => branch));
    if (this.live.join('\0') === before) return;
    this.#changed();
    this.#loadAll();
  }

  /** The row at an index below `count`. */
  row(index: number): OutlineRow {
    return index === 0
      ? { path: '/', depth: 0, parent: undefined, place: 0, siblings: 1 }
      : this.#rowIn('/', index - 1, 1);
  }

  /** The index of the row of an open or selected node; -1 while it has none. */
  indexOf(path: string): number {
    if (path === '/') return 0;
    const parent = parentPath(path);
    const place = this.branches.get(parent)?.places.get(baseName(path)) ?? -1;
    const above = place < 0 ? -1 : this.indexOf(parent);
    if (above < 0) return -1;
    const before = this.#openChildren(parent).filter((open) => open.place < place);
    return before.reduce((sum, open) => sum + this.#rowsBelow(open.path), above + 1 + place);
  }

  #rowIn(parent: string, offset: number, depth: number): OutlineRow {
    let place = offset;
    for (const open of this.#openChildren(parent)) {
      if (place <= open.place) break;
      const rows = this.#rowsBelow(open.path);
      if (place <= open.place + rows) return this.#rowIn(open.path, place - open.place - 1, depth + 1);
      place -= rows;
    }
    const { pages, total = 0 } = this.branches.get(parent)!;
    const child = pages.get(Math.floor(place / pageSize()))?.[place % pageSize()];
    return { path: child && childPath(parent, child.name), child, depth, parent, place, siblings: total };
  }

  #openChildren(parent: string): { readonly path: string; readonly place: number }[] {
    return [...(this.branches.get(parent)?.places ?? [])]
      .map(([name, place]) => ({ path: childPath(parent, name), place }))
      .filter(({ path, place }) => place >= 0 && this.branches.has(path))
      .sort((a, b) => a.place - b.place);
  }

  #rowsBelow(path: string): number {
    const own = this.branches.get(path)?.total ?? 0;
    return this.#openChildren(path).reduce((sum, open) => sum + this.#rowsBelow(open.path), own);
  }

  #changed(): void {
    this.changes.value = this.changes.peek() + 1;
  }

  #loadAll(): void {
    const live = new Set(this.live);
    for (const [path, branch] of this.branches)
      if (live.has(path) || !branch.isStale || branch.filter !== this.#filterOf(path)) void this.#load(path, branch);
  }

  #filterOf(path: string): string | undefined {
    return this.#filter?.path === path ? this.#filter.text : undefined;
  }

  /** Serializes and coalesces the loads of one expanded node. */
  async #load(path: string, branch: Branch): Promise<void> {
    if (branch.due++ > 0) return;
    while (branch.due > 0 && this.branches.get(path) === branch) {
      const served = branch.due;
      try {
        Object.assign(branch, await this.#read(path, branch));
      } catch (error) {
        if (isRefusal(error)) Object.assign(branch, { total: undefined, pages: new Map(), places: new Map() });
        branch.error = error;
        branch.isStale = true;
      }
      branch.due -= served;
      this.#changed();
    }
  }

  /** Fetches the missing pages and positions. They are replaced together, so that they stay consistent. */
  async #read(path: string, branch: Branch): Promise<Partial<Branch>> {
    const filter = this.#filterOf(path);
    const known = branch.isStale || filter !== branch.filter ? new Branch() : branch;
    branch.isStale = false;
    let { total } = known;
    const pages = new Map<number, readonly Child[]>();
    for (const page of branch.wantedPages) {
      const children = [...(known.pages.get(page) ?? [])];
      // One page of children may take several requests: the server returns fewer children when names are long.
      for (let isWhole = known.pages.has(page); !isWhole;) {
        const [offset, limit] = [page * pageSize() + children.length, pageSize() - children.length];
        const part = await this.#list({ path, filter, offset, limit, include: 'stat' });
        children.push(...part.children);
        total = part.total;
        isWhole = part.next === null || children.length === pageSize();
      }
      pages.set(page, children);
    }
    const places = new Map<string, number>();
    for (const other of new Set([...this.branches.keys(), this.#selected])) {
      if (other === '/' || parentPath(other) !== path) continue;
      const name = baseName(other);
      places.set(
        name,
        placeIn(pages, name, total!) ?? known.places.get(name) ?? (await this.#find(path, name, filter)),
      );
    }
    return { total, filter, pages, places, error: undefined };
  }

  async #find(path: string, name: string, filter: string | undefined): Promise<number> {
    const { children, offset } = await this.#list({ path, filter, from: name, limit: 1 });
    return children[0]?.name === name ? offset : -1;
  }
}

/** The position of a child: -1 if it is absent, undefined if the loaded pages cannot determine it. */
function placeIn(pages: ReadonlyMap<number, readonly Child[]>, name: string, total: number): number | undefined {
  for (const [page, children] of pages) {
    const at = children.findIndex((child) => child.name === name);
    if (at >= 0) return page * pageSize() + at;
  }
  return pages.get(0)?.length === total ? -1 : undefined;
}
