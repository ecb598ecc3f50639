// Components shared by the session list and the session detail view.

import type { SessionEnd } from '@corral/api';
import { endings, t } from '../strings/sessions.ts';
import { Badge } from '../ui/layout.tsx';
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
      <span class="mono unbroken">{address}</span>
      {identities.map((name) => (
        <div class="muted">
          <Safe text={name} max={60} />
        </div>
      ))}
    </>
  );
}
