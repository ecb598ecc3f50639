// The difference between two values of a node, for the editor, the history and the plan of a restore.

import type { Node } from '@corral/api';
import { charsets, textIn } from '@corral/protocol';
import type { Charset } from '@corral/protocol';
import { useMemo, useState } from 'preact/hooks';
import { formatCount } from '../format.ts';
import { t } from '../strings/tree.ts';
import { Folded, Rest } from '../ui/folded.tsx';
import { differingSpans, unifiedDiff } from './diff.ts';
import { bytesOf, charsetNames, formatJson, guessFormat, hexLines } from './formats.ts';
import './data-diff.css';

type Data = Pick<Node, 'data' | 'encoding'>;

const elements = { '+': 'ins', '-': 'del', ' ': 'div' } as const;

/** The first line names the charset, so that a change of it shows. Undefined if the data is no text in this charset. */
function labeledText(value: Data, charset: Charset): string | undefined {
  if (value.encoding === 'utf8') return value.data ? `(UTF-8)\n${value.data}` : '';
  const text = textIn(charset, bytesOf(value));
  return text && `(${charsetNames[charset]})\n${text}`;
}

interface Change {
  readonly before: Data;
  readonly after: Data;
}

/** Compares JSON with one value per line, so that its layout does not count. */
export function DataDiff({ before, after }: Change) {
  const isBinary = before.encoding === 'base64' || after.encoding === 'base64';
  const [old, now] = useMemo(
    () =>
      [before, after].map((one) =>
        isBinary ? hexLines(bytesOf(one)) : guessFormat(one) === 'json' ? formatJson(one.data!) : (one.data ?? ''),
      ),
    [before.data, before.encoding, after.data, after.encoding],
  );
  if (old === now) return <p class="muted">{old === '' || before.data === after.data ? t.sameData : t.sameJson}</p>;
  return isBinary ? (
    <BinaryDiff before={before} after={after} hex={[old, now]} />
  ) : (
    <TextDiff before={old} after={now} />
  );
}

/** Compares in hex, until the user chooses a charset. */
function BinaryDiff({ before, after, hex }: Change & { readonly hex: readonly string[] }) {
  const [chosen, choose] = useState('Hex');
  const readings = useMemo(() => {
    const found = new Map([['Hex', hex]]);
    for (const charset of charsets) {
      const [old, now] = [before, after].map((one) => labeledText(one, charset));
      if (old !== undefined && now !== undefined && old !== now) found.set(charsetNames[charset], [old, now]);
    }
    return found;
  }, [...hex]);
  const [old, now] = readings.get(chosen) ?? hex;
  return (
    <div>
      {readings.size > 1 && (
        <select aria-label={t.format} value={chosen} onChange={(event) => choose(event.currentTarget.value)}>
          {Array.from(readings.keys(), (name) => (
            <option>{name}</option>
          ))}
        </select>
      )}
      <TextDiff before={old} after={now} />
    </div>
  );
}

/** One side of a change. Of a long text, it shows the parts that differ from the other side. */
export const Differing = ({ text, other }: { readonly text: string; readonly other: string }) => (
  <Folded text={text} lines shown={differingSpans(text, other)} />
);

/** A unified diff of two texts. */
export function TextDiff({ before, after }: { readonly before: string; readonly after: string }) {
  const lines = useMemo(() => unifiedDiff(before, after), [before, after]);
  const [count, setCount] = useState(40);
  return (
    <div>
      <div class="unified">
        {lines.slice(0, count).map((line) => {
          if (typeof line === 'number') return <p class="muted">{t.sameLines(formatCount(line))}</p>;
          const Line = elements[line.sign];
          return (
            <Line>
              <Differing text={line.text} other={line.other ?? line.text} />
            </Line>
          );
        })}
      </div>
      <Rest count={count} total={lines.length} more={() => setCount(count * 8)} />
    </div>
  );
}
