// The diagrams between the ring and the logs: Paxos ballots, the lock's queue and the work queue.

import type { LabBallot, LabQueue, LabState } from '@corral/sim';
import type { ComponentChildren } from 'preact';
import { t } from '../strings/explorer.ts';
import type { Lesson } from './lessons/lesson.ts';
import { colorOf } from './words.ts';

/** Shows the lesson's diagram, and any queue that has nodes. */
export function Diagrams({ state, diagram }: { readonly state: LabState; readonly diagram: Lesson['diagram'] }) {
  const { ballots, clients, queues } = state;
  const contender: Describe = (owner, position) => {
    const watched = clients.find(({ name }) => name === owner)?.recipe?.watched;
    return position === 0 ? ['good', t.holder] : ['plain', watched === undefined ? t.waiting : t.watches(watched)];
  };
  const item: Describe = (owner) => (owner === undefined ? ['plain', t.unclaimed] : ['good', t.claimedBy(owner)]);
  return (
    <>
      {diagram === 'ballots' && (
        <Diagram title={t.ballots} hint={t.ballotsHint}>
          {ballots.length === 0 && <li class="none">{t.noBallot}</li>}
          {ballots.map((ballot) => (
            <Ballot ballot={ballot} servers={state.servers} />
          ))}
        </Diagram>
      )}
      {(diagram === 'lock' || queues.lock.length > 0) && (
        <Diagram title={t.lockQueue} hint={t.childrenOf('/locks')}>
          <Nodes queue={queues.lock} describe={contender} />
        </Diagram>
      )}
      {(diagram === 'work' || queues.work.length > 0) && (
        <Diagram title={t.workQueue} hint={t.childrenOf('/items')}>
          <Nodes queue={queues.work} describe={item} />
        </Diagram>
      )}
    </>
  );
}

interface DiagramProps {
  readonly title: string;
  readonly hint: string;
  readonly children: ComponentChildren;
}

function Diagram({ title, hint, children }: DiagramProps) {
  return (
    <>
      <div class="title">
        <h2>{title}</h2>
        {hint}
      </div>
      <ol class="diagram" aria-label={title}>
        {children}
      </ol>
    </>
  );
}

type Describe = (owner: string | undefined, position: number) => readonly [tone: string, text: string];

function Nodes({ queue: { first, length }, describe }: { readonly queue: LabQueue; readonly describe: Describe }) {
  return (
    <>
      {length === 0 && <li class="none">{t.emptyLog}</li>}
      {first.map(({ name, owner }, position) => {
        const [tone, text] = describe(owner, position);
        return (
          <li key={name} class={tone}>
            <b>{name}</b>
            {text}
          </li>
        );
      })}
      {length > first.length && <li class="none">{`+${length - first.length}`}</li>}
    </>
  );
}

interface BallotProps extends Pick<LabState, 'servers'> {
  readonly ballot: LabBallot;
}

function statusOf({ ballot: { epoch, proposer, promised }, servers }: BallotProps) {
  const voters = servers.filter(({ membership }) => membership === 'voter');
  const remaining = voters.filter(({ acceptedEpoch }) => acceptedEpoch <= epoch);
  if (2 * remaining.length <= voters.length) return 'outbid';
  if (remaining.some(({ name, role, isServing }) => name === proposer && role === 'leading' && isServing))
    return 'leads';
  return 2 * remaining.filter(({ name }) => promised.includes(name)).length > voters.length ? 'majority' : 'preparing';
}

function Ballot({ ballot, servers }: BallotProps) {
  const { epoch, proposer, promised } = ballot;
  const status = statusOf({ ballot, servers });
  return (
    <li class={`ballot ${status}`} style={colorOf(epoch)}>
      <b>{t.ballotOf(epoch, proposer)}</b>
      {servers
        .filter(({ name }) => promised.includes(name))
        .map(({ name, acceptedEpoch }) => (acceptedEpoch > epoch ? <s>{name}</s> : <span>{name}</span>))}{' '}
      {t[status]}
    </li>
  );
}
