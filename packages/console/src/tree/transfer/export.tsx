// The dialog that reads a selection, says what it holds, and saves it in the format of `corral export`.

import { baseName } from '@corral/protocol';
import type { DocumentFormat } from '@corral/shell/export-format';
import { useState } from 'preact/hooks';
import { api } from '../../api/client.ts';
import { formatCount } from '../../format.ts';
import { t } from '../../strings/transfer.ts';
import { t as tree } from '../../strings/tree.ts';
import { FormDialog } from '../../ui/dialog.tsx';
import { Field } from '../../ui/layout.tsx';
import { useLoad } from '../../ui/load.ts';
import { Loaded } from '../../ui/states.tsx';
import { download } from '../download.ts';
import { Skipped } from '../history/plan.tsx';
import { KeptFields, selectionOf, titleOf } from './selection.tsx';
import type { SelectionProps } from './selection.tsx';

const formats: Record<DocumentFormat, string> = { json: 'JSON', yaml: 'YAML', ndjson: 'ndjson' };

export function ExportDialog(props: SelectionProps) {
  const { path } = props.node;
  const [format, setFormat] = useState<DocumentFormat>('json');
  const [kept, setKept] = useState({ acl: true, counters: true });
  const found = useLoad(
    (signal) => api('POST /subtree/export', { body: { ...selectionOf(props), ...kept } }, signal),
    [kept],
  );
  const save = async () => {
    const { exportText } = await import('./files.ts');
    download(await exportText(path, found.value!.nodes, format), `${baseName(path) || 'root'}.${format}`);
  };
  return (
    <FormDialog
      title={titleOf(tree.export, props)}
      verb={tree.download}
      disabled={!found.value}
      onSubmit={save}
      onClose={props.onClose}
    >
      <Field label={tree.format}>
        <select value={format} onChange={(event) => setFormat(event.currentTarget.value as DocumentFormat)}>
          {Object.entries(formats).map(([value, text]) => (
            <option value={value}>{text}</option>
          ))}
        </select>
      </Field>
      <KeptFields kept={kept} onChange={setKept} />
      <Loaded of={found}>
        {(value) => (
          <>
            <p>{t.inFile(formatCount(value.nodes.length))}</p>
            {value.skippedTotal > 0 && <Skipped {...value} summary={t.skipped} />}
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
