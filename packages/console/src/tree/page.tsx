// The Tree page: the nodes on the left, and the selected one on the right. It only reads until the user asks for more.

import type { Node } from '@corral/api';
import { pathProblem } from '@corral/protocol';
import { useState } from 'preact/hooks';
import { api, can, nullOn } from '../api/client.ts';
import { useLive } from '../api/events.ts';
import { LockQueue } from '../recipes/lock-queue.tsx';
import { link, route } from '../router.ts';
import { titles } from '../strings/frame.ts';
import { kinds } from '../strings/kinds.ts';
import { t } from '../strings/tree.ts';
import { Breadcrumb } from '../ui/breadcrumb.tsx';
import { Badge, Page, Tabs, chosen } from '../ui/layout.tsx';
import { reloadAll, useLoad } from '../ui/load.ts';
import { Empty, Loaded, Problem } from '../ui/states.tsx';
import { AclView } from './acl.tsx';
import { DataView } from './data-view.tsx';
import { ChildrenView, QuotaView, StatView, WatchersView } from './details.tsx';
import { CreateDialog, DeleteDialog, EditDialog } from './dialogs.tsx';
import { HistoryView } from './history/view.tsx';
import { TreeView } from './tree-view.tsx';
import './tree.css';

export function TreePage() {
  const { path = '/', in: filtered = '/' } = route.value.params;
  const problem = pathProblem(path) ?? pathProblem(filtered);
  return (
    <Page title={titles.tree} fill>
      {problem === undefined ? (
        <div class="browser">
          <TreeView path={path} />
          <NodePanel key={path} path={path} />
        </div>
      ) : (
        <>
          <Problem error={new Error(`${t.badPath}: ${problem}`)} />
          <a href={link('tree')}>{t.toRoot}</a>
        </>
      )}
    </Page>
  );
}

const dialogs = { edit: EditDialog, create: CreateDialog, delete: DeleteDialog };

function NodePanel({ path }: { readonly path: string }) {
  const node = useLoad((signal) => nullOn(api('GET /node', { query: { path } }, signal), 'NoNode'), [path]);
  useLive('tree', node.reload, [path]);
  // A dialog keeps the node as it was when the dialog opened, whatever happens to it meanwhile.
  const [open, setOpen] = useState<{ readonly name: keyof typeof dialogs; readonly node: Node } | undefined>(undefined);
  const Dialog = open && dialogs[open.name];
  const close = () => {
    setOpen(undefined);
    reloadAll();
  };
  const { data, history, children, acl, watchers, quota } = t;
  const views = { data, children, acl, ...(can('inspect') && { history, watchers }), quota } as Record<string, string>;
  const view = chosen('view', views);
  const found = node.value;

  return (
    <section class="card panel" aria-label={t.views}>
      <div class="heading">
        <div class="grow row">
          <Breadcrumb path={path} />
          {found && <Badge tone={found.kind === 'persistent' ? 'plain' : 'accent'}>{kinds[found.kind]}</Badge>}
          {found === null && <Badge tone="warn">{t.absent}</Badge>}
        </div>
        {found && can('write') && <Buttons node={found} onClick={(name) => setOpen({ name, node: found })} />}
      </div>
      <Tabs label={t.views} param="view" options={views} />
      {found === null && view !== 'history' && (
        <Empty>
          {t.missing} {can('inspect') && <a href={link('tree', { path, view: 'history' })}>{t.wasDeleted}</a>}
        </Empty>
      )}
      {view === 'history' && <HistoryView path={path} />}
      {view === 'data' && (
        <Loaded of={node}>
          {(value) =>
            value && (
              <>
                {value.stat.numChildren > 0 && <LockQueue path={path} />}
                <DataView node={value} />
                <StatView node={value} />
              </>
            )
          }
        </Loaded>
      )}
      {found !== null && view === 'children' && <ChildrenView path={path} />}
      {found !== null && view === 'acl' && <AclView path={path} />}
      {found !== null && view === 'quota' && <QuotaView path={path} />}
      {view === 'watchers' && <WatchersView path={path} />}
      {Dialog && <Dialog node={open.node} onClose={close} />}
    </section>
  );
}

function Buttons({ node, onClick }: { readonly node: Node; readonly onClick: (name: keyof typeof dialogs) => void }) {
  const isKept = /^\/(zookeeper(\/(config|quota))?)?$/.test(node.path);
  return (
    <div class="row">
      {!node.masked && <button onClick={() => onClick('edit')}>{t.edit}</button>}
      {node.kind !== 'ephemeral' && <button onClick={() => onClick('create')}>{t.newChild}</button>}
      {!isKept && <button onClick={() => onClick('delete')}>{t.delete}</button>}
    </div>
  );
}
