// One service with its instances.

import { formatHostPort } from '@corral/protocol';
import { useEffect, useRef, useState } from 'preact/hooks';
import { useLive, useRefresh } from '../api/events.ts';
import { SessionLink } from '../clients/link.tsx';
import { formatCount } from '../format.ts';
import { common } from '../strings/common.ts';
import { t } from '../strings/services.ts';
import { Ago } from '../ui/ago.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Badge, Card, Facts, PathLink } from '../ui/layout.tsx';
import { usePaged } from '../ui/load.ts';
import { NodeName } from '../ui/node-name.tsx';
import { Safe, visible } from '../ui/safe.tsx';
import { PagedTable } from '../ui/table.tsx';
import { readInstances, serviceName } from './registry.ts';
import type { Registration } from './registry.ts';
import './services.css';

const formats = { curator: 'Curator', spring: 'Spring Cloud', dubbo: 'Dubbo' };
/** A change of status is in the data of a child, which the watch on the service does not report. */
const refreshMs = 15_000;
const entriesMax = 500;

function addressOf({ name, instance }: Registration): string {
  if (!instance?.address) return name;
  const [{ url }, host, port] = [instance, instance.address, instance.port ?? instance.sslPort];
  return (
    url?.split('/', 3).join('/') ??
    (port === null ? host : formatHostPort({ host: host.replace(/^\[|\]$/g, ''), port }))
  );
}

function State({ instance }: Registration) {
  if (instance === null) return <Badge>{t.unknown}</Badge>;
  return instance.enabled === false ? <Badge tone="warn">{t.disabled}</Badge> : <Badge tone="good">{t.enabled}</Badge>;
}

const labelsOf = ({ instance }: Registration): string =>
  Object.entries(instance?.metadata ?? {})
    .filter(([key]) => ['application', 'group', 'version', 'zone', 'weight'].includes(key))
    .map((entry) => entry.join('='))
    .join(', ');

/** Watches and polls a service while the element with the returned ref is on screen. */
function useLiveOnScreen(path: string, reload: () => void) {
  const element = useRef<HTMLDivElement>(null);
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setShown(entries.at(-1)!.isIntersecting));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  useLive('tree', () => isShown && reload(), isShown ? [path] : []);
  useRefresh(() => isShown && reload(), refreshMs);
  return element;
}

export function ServiceCard({ path }: { readonly path: string }) {
  const list = usePaged((cursor, signal) => readInstances(path, cursor, signal), [path]);
  const table = useLiveOnScreen(path, list.reload);
  const [open, setOpen] = useState<Registration | undefined>(undefined);
  const { items = [], total = 0 } = list.value ?? {};
  const used = new Set(items.flatMap(({ instance }) => (instance ? [formats[instance.format ?? 'curator']] : [])));
  const badges = list.value && (
    <>
      {[...used].map((format) => (
        <Badge tone="accent">{format}</Badge>
      ))}
      <Badge tone={total === 0 ? 'warn' : 'plain'}>{t.instances(formatCount(total))}</Badge>
    </>
  );
  return (
    <Card title={<NodeName text={serviceName(path)} />} hint={<PathLink path={path} />} actions={badges}>
      <div class="instances" ref={table}>
        <PagedTable
          of={list}
          label={visible(path)}
          empty={t.noInstances}
          keyOf={({ name }) => name}
          columns={[
            { title: t.address, cell: (row) => <PathLink path={row.path} text={addressOf(row)} /> },
            { title: t.state, cell: State },
            {
              title: t.metadata,
              cell: (row) =>
                row.instance && (
                  <>
                    <button class="small" onClick={() => setOpen(row)}>
                      {t.details}
                    </button>{' '}
                    <Safe text={labelsOf(row)} max={120} />
                  </>
                ),
            },
            {
              title: common.client,
              cell: ({ stat }) =>
                stat && (stat.ephemeralOwner ? <SessionLink id={stat.ephemeralOwner} /> : t.persistent),
            },
            { title: t.registered, numeric: true, cell: ({ stat }) => stat && <Ago time={stat.ctime} /> },
          ]}
        />
      </div>
      {open && <Details row={open} onClose={() => setOpen(undefined)} />}
    </Card>
  );
}

function Details({ row, onClose }: { readonly row: Registration; readonly onClose: () => void }) {
  const { id, metadata, payload } = row.instance!;
  const entries = Object.entries(metadata ?? { id, payload: JSON.stringify(payload) }).slice(0, entriesMax);
  return (
    <Dialog wide title={<NodeName text={addressOf(row)} />} onClose={onClose}>
      <div class="stack wraps">
        <Facts
          rows={entries.map(([key, value]) => [
            visible(key),
            <code>
              <Safe text={value} max={4000} />
            </code>,
          ])}
        />
        <div class="row end">
          <button onClick={onClose}>{common.close}</button>
        </div>
      </div>
    </Dialog>
  );
}
