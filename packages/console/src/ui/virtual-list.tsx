// A list of any length that has elements only for the rows in view. All rows have the same height.

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useSize } from './size.ts';

/** Browsers limit the height of an element, some to 17 million pixels. A longer list scrolls faster than its scroll bar. */
const heightMax = 8_000_000;
const spareRows = 6;

interface VirtualListProps {
  readonly label: string;
  readonly count: number;
  /** Row height in pixels, available to CSS as `--row`. Each element that `row` returns must have this height. */
  readonly rowHeight: number;
  /** The element of one row, with a `key` and a role that fits `role`. */
  readonly row: (index: number) => ComponentChildren;
  /** The ARIA role. Default: list. */
  readonly role?: 'list' | 'tree' | 'listbox' | 'log';
  /** Index of the row to scroll into view (-1: none) when `activeId` changes or, without one, when the index does. */
  readonly reveal?: number | undefined;
  /** The id of the element that the arrow keys are on. */
  readonly activeId?: string | undefined;
  /** Called with the rendered range [from, to), so that the owner can load those rows. */
  readonly onRange?: (from: number, to: number) => void;
  readonly onKeyDown?: (event: KeyboardEvent) => void;
}

/** A list that renders only its visible rows. It fills a flex-column parent, and is otherwise 24rem high. */
export function VirtualList(props: VirtualListProps) {
  const { count, rowHeight, reveal } = props;
  const box = useRef<HTMLDivElement>(null);
  const { height } = useSize(box);
  const [scrolled, setScrolled] = useState(0);
  const full = count * rowHeight;
  const drawn = Math.min(full, heightMax);
  const speed = full > drawn ? (full - height) / (drawn - height) : 1;
  const top = Math.min(scrolled, Math.max(0, drawn - height));
  const offset = top * speed;
  const from = Math.max(0, Math.floor(offset / rowHeight) - spareRows);
  const to = Math.min(count, Math.ceil((offset + height) / rowHeight) + spareRows);

  useEffect(() => props.onRange?.(from, to), [from, to, count]);
  useLayoutEffect(() => {
    if (reveal === undefined || reveal < 0 || height === 0) return;
    const nearest = Math.min(reveal * rowHeight, Math.max(offset, (reveal + 1) * rowHeight - height));
    if (nearest === offset) return;
    // After a long scroll to the revealed row, also bring the rows below it into view.
    const wanted = Math.abs(nearest - offset) > 2 * rowHeight ? reveal * rowHeight - height / 3 : nearest;
    box.current!.scrollTop = wanted / speed;
    setScrolled(box.current!.scrollTop);
  }, [props.activeId ?? reveal, reveal === -1, height === 0]);

  return (
    <div
      ref={box}
      class="virtual"
      role={props.role ?? 'list'}
      aria-label={props.label}
      aria-activedescendant={reveal !== undefined && reveal >= from && reveal < to ? props.activeId : undefined}
      tabIndex={0}
      onScroll={(event) => setScrolled(event.currentTarget.scrollTop)}
      onKeyDown={props.onKeyDown}
    >
      <div style={{ height: `${drawn}px`, '--row': `${rowHeight}px` }}>
        <div style={{ transform: `translateY(${top - offset + from * rowHeight}px)` }}>
          {Array.from({ length: to - from }, (_, index) => props.row(from + index))}
        </div>
      </div>
    </div>
  );
}
