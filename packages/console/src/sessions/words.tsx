// Components shared by the session list and the session detail view.

import type { Autopsy, SessionEnd } from '@corral/api';
import type { ComponentChildren } from 'preact';
import { linkWith } from '../router.ts';
import { endings, t } from '../strings/sessions.ts';
import { Badge, Notice } from '../ui/layout.tsx';
import type { Tone } from '../ui/layout.tsx';
import { Safe } from '../ui/safe.tsx';

/** Formats a server id for display. A standalone server has the id 0. */
export const serverName = (id: number | null): string =>
  id === null ? t.anotherServer : id === 0 ? t.thisServer : t.server(id);

const tones = { closed: 'plain', expired: 'bad', operator: 'warn', lost: 'bad', unseen: 'plain' } as const;

export const toneOf = (end: SessionEnd | null): Tone => (end === null ? 'accent' : tones[end.how]);

export const Ending = ({ end }: { readonly end: SessionEnd }) => <Badge tone={toneOf(end)}>{endings[end.how]}</Badge>;

/** Shows a client's address, with its identities below. */
export function Client({ address, identities }: { readonly address: string; readonly identities: readonly string[] }) {
  return (
    <>
      <span class="mono one-line">{address}</span>
      {identities.map((name) => (
        <div class="muted">
          <Safe text={name} max={60} />
        </div>
      ))}
    </>
  );
}

interface UnheardProps {
  readonly title: string;
  readonly members: Autopsy['unheard'];
  readonly children?: ComponentChildren;
}

/** Lists the members that did not respond, if any, with links to the same view in their own consoles. */
export function Unheard({ title, members, children }: UnheardProps) {
  if (members.length === 0) return null;
  return (
    <Notice tone="warn">
      <div>
        <strong>{title}</strong>
        <ul>
          {members.map(({ server, url, reason }) => (
            <li>
              {url === null ? serverName(server) : <a href={`${url}/ui/${linkWith({})}`}>{serverName(server)}</a>}:{' '}
              <span lang="en">
                <Safe text={reason} max={200} />
              </span>
            </li>
          ))}
        </ul>
        {children}
      </div>
    </Notice>
  );
}
