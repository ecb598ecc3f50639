// Editing, creating and deleting nodes.

import { baseName, childPath, parentPath } from '@corral/protocol';
import { isBase64 } from '@corral/shell';
import { useRef, useState } from 'preact/hooks';
import { api, isProblem, remote } from '../api/client.ts';
import { tagOf } from '../api/nodes.ts';
import { formatCount } from '../format.ts';
import { go, linkWith } from '../router.ts';
import { kinds } from '../strings/kinds.ts';
import { t } from '../strings/tree.ts';
import { Dialog, FormDialog } from '../ui/dialog.tsx';
import { Field, Notice } from '../ui/layout.tsx';
import { useLoad, useUnmountSignal } from '../ui/load.ts';
import { visible } from '../ui/safe.tsx';
import { Loaded, Loading, NotLoaded } from '../ui/states.tsx';
import { AclField, parseAclLines } from './acl.tsx';
import { binaryBody, bodyOf } from './draft.ts';
import type { NodeDialogProps } from './editor.tsx';
import type { SelectionProps } from './transfer/selection.tsx';
import { FileField, bytesIn } from './upload.tsx';

/** Loads the editor's code, then opens it. */
export function EditDialog(props: NodeDialogProps) {
  const code = useLoad(async () => {
    const { Editor, opened } = await import('./editor.tsx');
    return { Editor, node: await opened(props.node) };
  }, []);
  if (code.value) return <code.value.Editor {...props} node={code.value.node} />;
  return (
    <Dialog wide title={t.editTitle(visible(props.node.path))} onClose={props.onClose}>
      {code.error === undefined ? <Loading /> : <NotLoaded />}
    </Dialog>
  );
}

const modes = ['persistent', 'persistentSequential', 'container', 'ttl', 'sequentialTtl'] as const;

type Source = 'utf8' | 'base64' | 'file';

async function dataOf(source: Source, text: string, file: File | undefined) {
  if (source === 'file') return binaryBody(await bytesIn(file!));
  const body = bodyOf(source, text);
  if (source === 'base64' && !isBase64(body.data)) throw new Error(t.badBase64);
  return body;
}

export function CreateDialog({ node, onClose }: SelectionProps) {
  const [source, setSource] = useState<Source>('utf8');
  const [text, setText] = useState('');
  const [file, setFile] = useState<File>();
  const [acl, setAcl] = useState('world:anyone:cdrwa');
  const [mode, setMode] = useState<(typeof modes)[number]>('persistent');
  const name = useRef<HTMLInputElement>(null);
  const hasTtl = mode === 'ttl' || mode === 'sequentialTtl';
  const create = async () => {
    const fields = Object.fromEntries(new FormData(name.current!.form!)) as Record<string, string>;
    const body = {
      ...(await dataOf(source, text, file)),
      mode,
      acl: parseAclLines(acl),
      ...(hasTtl && { ttlMs: Number(fields.ttl) }),
    };
    const { path } = await api('POST /node', { query: { path: childPath(node.path, name.current!.value) }, body });
    go(linkWith({ path }));
  };
  return (
    <FormDialog title={t.createTitle(visible(node.path))} verb={t.create} onSubmit={create} onClose={onClose}>
      <Field label={t.name}>
        <input ref={name} required spellcheck={false} />
      </Field>
      <Field label={t.source}>
        <select value={source} onChange={(event) => setSource(event.currentTarget.value as Source)}>
          <option value="utf8">{t.text}</option>
          <option value="base64">base64</option>
          <option value="file">{t.file}</option>
        </select>
      </Field>
      {source === 'file' ? (
        <FileField key="file" onChoose={setFile} />
      ) : (
        <Field label={source === 'utf8' ? t.data : t.dataBase64}>
          <textarea rows={5} spellcheck={false} value={text} onInput={(event) => setText(event.currentTarget.value)} />
        </Field>
      )}
      <Field label={t.kind}>
        <select value={mode} onChange={(event) => setMode(event.currentTarget.value as typeof mode)}>
          {modes.map((one) => (
            <option value={one}>{kinds[one]}</option>
          ))}
        </select>
      </Field>
      {hasTtl && (
        <Field label={t.ttlMs}>
          <input name="ttl" type="number" min={1} required />
        </Field>
      )}
      <AclField text={acl} onInput={setAcl} />
    </FormDialog>
  );
}

/** Maximum number of operations in a multi. */
const batchMax = 250;

/** Deletes all descendants of a node, with one multi per page of children. */
async function empty(path: string, signal: AbortSignal, onDeleted: (count: number) => void): Promise<void> {
  for (;;) {
    const { children } = await api('GET /tree', { query: { path, limit: batchMax, include: 'stat' } }, signal);
    if (children.length === 0) return;
    for (const { name, stat } of children) if (stat?.numChildren) await empty(childPath(path, name), signal, onDeleted);
    const ops = children.map(({ name }) => ({ op: 'delete' as const, path: childPath(path, name) }));
    await api('POST /multi', { body: { ops } }, signal).catch(async (error: unknown) => {
      // If the node's children may not be listed, report that as the cause.
      if (isProblem(error, 'NotEmpty'))
        await api('GET /tree', { query: { path: error.problem.path!, limit: 1 } }, signal);
      throw error;
    });
    onDeleted(ops.length);
  }
}

/** Throws if the delete would stop halfway, at a child list that is too large. */
async function sizeOf(path: string, signal: AbortSignal) {
  const space = await api('GET /space', { query: { path, limit: 1 } }, signal);
  if (space.oversized) throw new Error(t.deleteOversized(space.oversized[0]));
  return space;
}

/** Says before a delete whether this console could undo it. */
export const RestoreHint = () =>
  remote()?.hasHistory === false ? <Notice tone="warn">{t.notRestorable}</Notice> : <p class="muted">{t.restorable}</p>;

interface ConfirmationProps {
  readonly label: string;
  readonly typed: string;
  readonly onInput: (text: string) => void;
}

export const Confirmation = ({ label, typed, onInput }: ConfirmationProps) => (
  <Field label={label}>
    <input
      data-confirmation
      autofocus
      value={typed}
      spellcheck={false}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  </Field>
);

/** Deleting a leaf needs one confirmation. For a subtree, the user sees its size and must type its name. */
export function DeleteDialog({ node: { path, stat }, onClose }: NodeDialogProps) {
  const isLeaf = stat.numChildren === 0;
  const size = useLoad(async (signal) => (isLeaf ? null : await sizeOf(path, signal)), []);
  const [typed, setTyped] = useState('');
  const [deleted, setDeleted] = useState(0);
  const stop = useUnmountSignal();
  const remove = async () => {
    if (!isLeaf) {
      // A `check` would pass if the version is -1.
      await api('POST /sync');
      await api('GET /node', { query: { path }, ifMatch: tagOf(stat) }, stop);
      await empty(path, stop, (count) => setDeleted((before) => before + count));
    }
    await api('DELETE /node', { query: { path }, ifMatch: tagOf(stat) }, stop);
    go(linkWith({ path: parentPath(path) }), { replace: true });
  };
  const isConfirmed = isLeaf || (size.value !== undefined && typed === visible(baseName(path)));
  return (
    <FormDialog
      title={t.deleteTitle(visible(path))}
      verb={t.delete}
      danger
      disabled={!isConfirmed}
      onSubmit={remove}
      onClose={onClose}
    >
      <Loaded of={size}>
        {(space) => <p>{space ? t.deleteMany(formatCount(space.total.nodes)) : t.deleteOne}</p>}
      </Loaded>
      <RestoreHint />
      {!!size.value?.closed && <Notice tone="warn">{t.deleteClosed(formatCount(size.value.closed))}</Notice>}
      {!isLeaf && <Confirmation label={t.typeName} typed={typed} onInput={setTyped} />}
      {deleted > 0 && <Notice>{t.deleted(formatCount(deleted))}</Notice>}
    </FormDialog>
  );
}
