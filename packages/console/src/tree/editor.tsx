// The data editor. It saves by compare-and-set, and shows a three-way diff on a conflict.

import type { Encoding, Node } from '@corral/api';
import { toBase64 } from '@corral/shell';
import { useMemo, useState } from 'preact/hooks';
import { api, isProblem, tagOf } from '../api/client.ts';
import { formatCount } from '../format.ts';
import { common } from '../strings/common.ts';
import { t } from '../strings/tree.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Field, Notice } from '../ui/layout.tsx';
import { useAction } from '../ui/load.ts';
import { Safe, visible } from '../ui/safe.tsx';
import { Problem } from '../ui/states.tsx';
import { Extent } from '../ui/table.tsx';
import type { NodeDialogProps } from './dialogs.tsx';
import { diff3, hasMarkers, merged } from './diff.ts';
import type { Chunk } from './diff.ts';
import { bytesOf, guessFormat, isJson } from './formats.ts';

/** The data's representation in the textarea, which normalizes every line ending to \n. */
type Form = Encoding | 'crlf';

function formOf({ data, encoding }: Node): Form {
  if (encoding === 'base64' || !data?.includes('\r')) return encoding;
  return /\r(?!\n)|(?<!\r)\n/.test(data) ? 'base64' : 'crlf';
}

const textIn = (form: Form, node: Node): string =>
  form === 'base64' ? toBase64(bytesOf(node)) : (node.data ?? '').replaceAll('\r\n', '\n');

const bodyOf = (form: Form, text: string) =>
  form === 'base64'
    ? { data: text.replace(/\s/g, ''), encoding: form }
    : { data: form === 'crlf' ? text.replaceAll('\n', '\r\n') : text };

/** Writes the data if the node is unchanged since `base`. On a conflict, resolves to the current node instead. */
async function compareAndSet(base: Node, body: ReturnType<typeof bodyOf>): Promise<Node | undefined> {
  const query = { path: base.path };
  // A node that was deleted and recreated may have the same version.
  const now = await api('GET /node', { query });
  if (now.stat.mzxid !== base.stat.mzxid) return now;
  try {
    await api('PUT /node', { query, body, ifMatch: tagOf(base.stat) });
    return undefined;
  } catch (error) {
    if (isProblem(error, 'BadVersion') && error.problem.current) return error.problem.current;
    throw error;
  }
}

export function Editor({ node, onClose }: NodeDialogProps) {
  const form = formOf(node);
  const [base, setBase] = useState(node);
  const [text, setText] = useState(() => textIn(form, node));
  const [theirs, setTheirs] = useState<Node | undefined>(undefined);
  const action = useAction();
  const saveOver = (expected: Node) =>
    action.run(async () => {
      const other = await compareAndSet(expected, bodyOf(form, text));
      if (other) setTheirs(other);
      else onClose();
    });
  const leave = () => (text === textIn(form, base) || confirm(t.discard)) && onClose();
  const merge = (chunks: readonly Chunk[]) => {
    setText(merged(chunks));
    setBase(theirs!);
    setTheirs(undefined);
  };

  if (theirs) {
    return (
      <Dialog key="conflict" wide title={t.conflict} onClose={() => setTheirs(undefined)}>
        <Conflict
          {...{ form, base, theirs, text }}
          onMerge={merge}
          onOverwrite={() => saveOver(theirs)}
          onKeep={onClose}
          error={action.error}
        />
      </Dialog>
    );
  }
  return (
    <Dialog key="edit" wide title={t.editTitle(visible(node.path))} onClose={leave}>
      <div class="stack">
        <Field label={form === 'base64' ? t.dataBase64 : t.data}>
          <textarea rows={16} spellcheck={false} value={text} onInput={(event) => setText(event.currentTarget.value)} />
        </Field>
        <Warning base={base} text={text} />
        <Problem error={action.error} />
        <div class="row end">
          <span class="grow muted">{t.basedOn(base.stat.version)}</span>
          <button onClick={leave}>{common.cancel}</button>
          <button class="primary" disabled={hasMarkers(text)} aria-busy={action.busy} onClick={() => saveOver(base)}>
            {common.save}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

function Warning({ base, text }: { readonly base: Node; readonly text: string }) {
  const wasJson = useMemo(() => guessFormat(base) === 'json' && formOf(base) !== 'base64', [base]);
  if (hasMarkers(text)) return <Notice tone="bad">{t.hasMarkers}</Notice>;
  if (wasJson && !isJson(text)) return <Notice tone="warn">{t.noLongerJson}</Notice>;
  return visible(text, true) === text ? null : <Notice tone="warn">{t.hasHidden}</Notice>;
}

interface ConflictProps {
  readonly form: Form;
  readonly base: Node;
  readonly theirs: Node;
  readonly text: string;
  readonly error: unknown;
  readonly onMerge: (chunks: readonly Chunk[]) => void;
  readonly onOverwrite: () => void;
  readonly onKeep: () => void;
}

function Conflict({ form, base, theirs, text, error, onMerge, onOverwrite, onKeep }: ConflictProps) {
  const theirForm = formOf(theirs);
  // A line merge is meaningless if either side is base64.
  const isMergeable = form !== 'base64' && theirForm !== 'base64';
  const chunks = useMemo(() => diff3(textIn(form, base), textIn(theirForm, theirs), text), [base, theirs, text]);
  const [shown, setShown] = useState(200);
  return (
    <div class="stack">
      <p>{t.conflictHint}</p>
      <div class="scroll diff" role="group" aria-label={t.conflict} tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">{t.base(base.stat.version)}</th>
              <th scope="col">{t.theirs(theirs.stat.version)}</th>
              <th scope="col">{t.mine}</th>
            </tr>
          </thead>
          <tbody>
            {chunks.slice(0, shown).map((chunk) => (
              <ChunkRow chunk={chunk} />
            ))}
          </tbody>
        </table>
      </div>
      {chunks.length > shown && <Extent count={shown} total={chunks.length} more={() => setShown(shown * 2)} />}
      <Problem error={error} />
      <div class="row end">
        <button onClick={onKeep}>{t.keepTheirs}</button>
        <button onClick={onOverwrite}>{t.overwrite}</button>
        {isMergeable && (
          <button class="primary" onClick={() => onMerge(chunks)}>
            {t.merge}
          </button>
        )}
      </div>
    </div>
  );
}

function ChunkRow({ chunk }: { readonly chunk: Chunk }) {
  const { changed, base } = chunk;
  if (changed === 'neither' && base.length > 6)
    return (
      <tr>
        <td colSpan={3} class="muted">
          {t.sameLines(formatCount(base.length))}
        </td>
      </tr>
    );
  const cell = (side: 'base' | 'theirs' | 'mine') => {
    const isChanged = side !== 'base' && (changed === side || changed === 'alike' || changed === 'both');
    const content = <Safe text={chunk[side].join('\n')} lines max={20_000} />;
    return (
      <td class={isChanged ? (changed === 'both' ? 'bad' : 'good') : undefined}>
        {isChanged ? <ins>{content}</ins> : content}
      </td>
    );
  };
  return <tr>{(['base', 'theirs', 'mine'] as const).map(cell)}</tr>;
}
