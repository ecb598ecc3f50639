// The packet inspector: a packet's purpose, fields and bytes, and the actions on a packet in flight.

import type { InspectedPacket, Phase, View } from '@corral/sim';
import { phases, t } from '../strings/explorer.ts';
import { Safe } from '../ui/safe.tsx';
import type { Run } from './run.ts';
import { labelOf, meaningOf, timeOf } from './words.ts';

const legend: readonly Phase[] = ['election', 'discovery', 'synchronisation', 'request', 'prepare', 'accept', 'decide'];

/** A legend of the protocol phases that highlights the packet's phase, and a sentence that explains the packet. */
export function Caption({ packet }: { readonly packet: InspectedPacket | undefined }) {
  return (
    <div class="packet-caption">
      <div class="phases">
        {legend.map((phase) => (
          <span key={phase} class={phase === packet?.phase ? `phase ${phase} lit` : `phase ${phase}`}>
            {phases[phase]}
          </span>
        ))}
      </div>
      <p>
        {packet && <code>{`${packet.from} → ${packet.to} ${packet.name}`}</code>} {packet && meaningOf(packet)}
      </p>
    </div>
  );
}

function dump(bytes: readonly number[]): string {
  const digits = bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
  return digits.replace(/.{8}(?=.)/g, '$& ');
}

export function Inspector({ run, view: { inspected, state } }: { readonly run: Run; readonly view: View }) {
  const { holds } = state.network;
  return (
    <section class="card inspector">
      <h2>{t.inspector}</h2>
      {inspected ? <Packet run={run} packet={inspected} /> : <p class="muted">{t.noPacket}</p>}
      {holds.length > 0 && (
        <div class="row">
          <span class="grow">
            {t.held}: <code>{holds.join(', ')}</code>
          </span>
          <button title="release" onClick={() => void run.act('release')}>
            {t.release}
          </button>
        </div>
      )}
    </section>
  );
}

function Packet({ run, packet }: { readonly run: Run; readonly packet: InspectedPacket }) {
  const { from, to, port, name, phase, fields, sent, delivered, lost, bytes, size, ahead } = packet;
  const end = delivered ?? lost;
  const fate = end === undefined ? t.underWay : `${delivered === undefined ? t.lost : t.delivered} ${timeOf(end)}`;
  const hold = `hold ${from}->${to} ${name}${ahead > 0 ? ` after ${ahead}` : ''}`;
  const drop = `reset ${from}|${to}`;
  return (
    <>
      <p>
        <span class={`phase ${phase} lit`}>{phases[phase]}</span> <code>{`${from} → ${to} ${labelOf(packet)}`}</code>
      </p>
      <p class="muted">{`${t.sent} ${timeOf(sent)} · ${fate}`}</p>
      <dl class="fields">
        {Object.entries(fields).map(([field, value]) => (
          <div key={field}>
            <dt>{field}</dt>
            <dd>
              <Safe text={value} lines />
            </dd>
          </div>
        ))}
      </dl>
      <details>
        <summary>{t.bytes(bytes.length, size)}</summary>
        <pre>{dump(bytes)}</pre>
      </details>
      {end === undefined && port !== 'client' && (
        <div class="row">
          {name === name.toUpperCase() && (
            <button title={hold} onClick={() => void run.act(hold)}>
              {t.hold}
            </button>
          )}
          <button title={drop} onClick={() => void run.act(drop)}>
            {t.drop}
          </button>
          <small class="grow muted">{t.tcp}</small>
        </div>
      )}
    </>
  );
}
