// The transactions on the screen over time, with one lane for each client.

import type { Txn } from '@corral/api';
import { clientName } from '../clients/link.tsx';
import { formatClock } from '../format.ts';
import { linkWith, setParams } from '../router.ts';
import { kinds, t } from '../strings/log.ts';
import { toneOf } from './rows.tsx';

const lanesMax = 8;

/** Plots `txns` (newest first) by session. Screen readers get only the session links; the log table has the rest. */
export function Lanes({ txns }: { readonly txns: readonly Txn[] }) {
  if (txns.length === 0) return null;
  const times = txns.map(({ time }) => time);
  const [from, to] = [Math.min(...times), Math.max(...times)];
  const sessions = [...new Set(txns.map(({ session }) => session))];
  const own = sessions.slice(0, lanesMax).sort();
  const lane = (isOn: (session: string) => boolean) => (
    <svg aria-hidden="true">
      <line x2="100%" y1="50%" y2="50%" />
      {txns
        .filter(({ session }) => isOn(session))
        .map((txn) => (
          <circle
            key={txn.zxid}
            class={toneOf(txn)}
            cx={`${to === from ? 100 : (100 * (txn.time - from)) / (to - from)}%`}
            cy="50%"
            r="4.5"
            onClick={() => setParams({ zxid: txn.zxid })}
          >
            <title>{`${txn.zxid} ${kinds[txn.kind]}`}</title>
          </circle>
        ))}
    </svg>
  );
  return (
    <div class="lanes">
      {own.map((id) => [
        <a class="mono" href={linkWith({ session: id })} title={t.onlySession}>
          {clientName(id, txns.find(({ session }) => session === id)!.client).slice(0, 32)}
        </a>,
        lane((session) => session === id),
      ])}
      {sessions.length > lanesMax && [
        <span class="muted">{t.otherSessions(sessions.length - lanesMax)}</span>,
        lane((session) => !own.includes(session)),
      ]}
      <div class="axis muted">
        <span>{formatClock(from)}</span>
        <span>{formatClock(to)}</span>
      </div>
    </div>
  );
}
