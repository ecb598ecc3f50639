// The part of a restore plan that tells which deletes it reverts, and lets the user select others.

import type { RestorePlan } from '@corral/api';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { SessionLink } from '../../clients/link.tsx';
import { formatCount } from '../../format.ts';
import { leftOutReasons, t } from '../../strings/history.ts';
import { Ago } from '../../ui/ago.tsx';
import { Badge, Notice } from '../../ui/layout.tsx';
import { Safe } from '../../ui/safe.tsx';

type Recovery = NonNullable<RestorePlan['recovery']>;

/** The user's decisions. `ranges` tells of a range of deletes whether it is reverted. */
export interface Choices {
  readonly ranges: Readonly<Record<string, boolean>>;
  readonly overwrite: boolean;
  readonly prefer?: 'older' | 'newer';
}

export function choicesQuery({ ranges, overwrite, prefer }: Choices) {
  const listed = (wanted: boolean) =>
    Object.keys(ranges)
      .filter((range) => ranges[range] === wanted)
      .join(',') || undefined;
  return { include: listed(true), exclude: listed(false), overwrite: overwrite || undefined, prefer };
}

export const isInDoubt = ({ leftOut, doubles }: Recovery, { prefer }: Choices): boolean =>
  leftOut.some(({ doubt }) => doubt !== undefined) || (doubles.length > 0 && prefer === undefined);

export const Paths = ({ summary, paths }: { readonly summary: string; readonly paths: readonly string[] }) => (
  <details class="grow" open={paths.length <= 3}>
    <summary>{summary}</summary>
    {paths.map((path) => (
      <div>
        <code class="wraps">
          <Safe text={path} max={400} />
        </code>
      </div>
    ))}
  </details>
);

interface Props {
  readonly recovery: Recovery;
  readonly choices: Choices;
  readonly onChange: (choices: Choices) => void;
}

const entriesMax = 8;
const topsMax = 3;

interface DecideProps extends Props {
  readonly ranges: Choices['ranges'];
  readonly text: string;
  readonly hint?: string;
}

const Decide = ({ choices, onChange, ranges, text, hint }: DecideProps) => (
  <button
    type="button"
    class="small"
    title={hint}
    onClick={() => onChange({ ...choices, ranges: { ...choices.ranges, ...ranges } })}
  >
    {text}
  </button>
);

const Entry = ({
  of,
  children,
}: {
  readonly of: Recovery['deleters'][number];
  readonly children: ComponentChildren;
}) => (
  <li>
    <div class="row">{children}</div>
    <small class="muted">
      <Ago time={of.time} /> · <SessionLink id={of.session} client={of.client} /> ·{' '}
      <code class="wraps" title={of.range}>
        <Safe text={of.tops.slice(0, topsMax).join(', ')} max={400} />
        {of.tops.length > topsMax && ', …'}
      </code>
    </small>
  </li>
);

function LeftOut({ entry, ...props }: Props & { readonly entry: Recovery['leftOut'][number] }) {
  const { range, doubt, seemsConsumed, onward, whole } = entry;
  return (
    <Entry of={entry}>
      <span class="grow">
        {leftOutReasons[doubt ?? (seemsConsumed ? 'consumed' : entry.reason)]}: {formatCount(entry.nodes)}{' '}
        {entry.merged && <Badge>{t.merged}</Badge>}
      </span>
      {whole && (
        <Decide
          {...props}
          ranges={{ [whole.range]: true }}
          text={t.whole(formatCount(whole.nodes))}
          hint={t.wholeHint}
        />
      )}
      {onward && (doubt !== undefined || !seemsConsumed) && (
        <Decide {...props} ranges={{ [range]: true, [onward]: true }} text={t.since} hint={t.sinceHint} />
      )}
      <Decide {...props} ranges={{ [range]: true }} text={t.include} />
      {doubt && <Decide {...props} ranges={{ [range]: false }} text={t.exclude} />}
    </Entry>
  );
}

function Timeline(props: Props) {
  const { deleters, leftOut } = props.recovery;
  const [room, setRoom] = useState(entriesMax);
  const shown = leftOut.filter(({ rank, doubt }) => rank < room || doubt !== undefined);
  const entries = [...deleters, ...shown].sort((a, b) => Number(b.zxid) - Number(a.zxid));
  const isLeftOut = (entry: object): entry is Recovery['leftOut'][number] => 'reason' in entry;
  return (
    <ol class="revisions plan deletes scroll" aria-label={t.deletedBy} tabIndex={0}>
      {entries.map((entry) =>
        isLeftOut(entry) ? (
          <LeftOut {...props} entry={entry} />
        ) : (
          <Entry of={entry}>
            <strong class="grow">{t.reverted(formatCount(entry.nodes))}</strong>
            {deleters.length > 1 && <Decide {...props} ranges={{ [entry.range]: false }} text={t.exclude} />}
          </Entry>
        ),
      )}
      {shown.length < leftOut.length && (
        <li>
          <button type="button" class="small quiet" onClick={() => setRoom(Infinity)}>
            {t.showMore(formatCount(leftOut.length - shown.length))}
          </button>
        </li>
      )}
    </ol>
  );
}

export function RecoveryNotes(props: Props) {
  const { recovery, choices, onChange } = props;
  const { leftOut, leftOutTotal, kept, keptTotal, doubles } = recovery;
  const undecided = leftOut.filter(({ doubt }) => doubt !== undefined);
  return (
    <>
      {undecided.length > 0 && (
        <Notice tone="warn">
          {t.decide}{' '}
          <Decide
            {...props}
            ranges={Object.fromEntries(undecided.map(({ range }) => [range, true]))}
            text={t.includeAll}
          />{' '}
          <Decide {...props} ranges={{ all: false }} text={t.excludeAll} />
        </Notice>
      )}
      <Timeline {...props} />
      {leftOutTotal > 0 && <small class="muted">{t.leftOutTotal(formatCount(leftOutTotal))}</small>}
      {doubles.length > 0 && (
        <Notice tone="warn">
          <Paths summary={t.doubles} paths={doubles} />
          {(['older', 'newer'] as const).map((prefer) => (
            <label>
              <input
                type="radio"
                name="prefer"
                checked={choices.prefer === prefer}
                onChange={() => onChange({ ...choices, prefer })}
              />{' '}
              {t[prefer]}{' '}
            </label>
          ))}
        </Notice>
      )}
      {keptTotal > 0 && (
        <Notice tone="warn">
          <Paths summary={t.kept(formatCount(keptTotal))} paths={kept} />
        </Notice>
      )}
      {(keptTotal > 0 || choices.overwrite) && (
        <label>
          <input
            type="checkbox"
            checked={choices.overwrite}
            onChange={() => onChange({ ...choices, overwrite: !choices.overwrite })}
          />{' '}
          {t.overwrite}
        </label>
      )}
    </>
  );
}
