// The part of a restore plan that tells which deletes it reverts, and lets the user select others.

import type { RestorePlan } from '@corral/api';
import { SessionLink } from '../../clients/link.tsx';
import { formatCount } from '../../format.ts';
import { leftOutReasons, t } from '../../strings/history.ts';
import { Ago } from '../../ui/ago.tsx';
import { Notice } from '../../ui/layout.tsx';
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

function Ranges({ recovery: { deleters, leftOut }, choices, onChange }: Props) {
  const button = (range: string, isReverted: boolean) => (
    <button
      type="button"
      class="small"
      onClick={() => onChange({ ...choices, ranges: { ...choices.ranges, [range]: isReverted } })}
    >
      {isReverted ? t.include : t.exclude}
    </button>
  );
  const author = ({ session, client, time, range }: Recovery['deleters'][number]) => (
    <small class="muted">
      <SessionLink id={session} client={client} /> · <Ago time={time} /> · <code>{range.split(':')[1]}</code>
    </small>
  );
  return (
    <ul class="revisions plan scroll" aria-label={t.deletedBy} tabIndex={0}>
      {deleters.map((one) => (
        <li>
          <div class="row">
            <span class="grow">{t.reverted(formatCount(one.nodes))}</span>
            {deleters.length > 1 && button(one.range, false)}
          </div>
          {author(one)}
        </li>
      ))}
      {leftOut.map((one) => (
        <li>
          <div class="row">
            <Paths
              summary={`${leftOutReasons[one.doubt ?? one.reason]}: ${formatCount(one.nodes)}`}
              paths={one.paths}
            />
            {button(one.range, true)}
            {one.doubt && button(one.range, false)}
          </div>
          {author(one)}
        </li>
      ))}
    </ul>
  );
}

export function RecoveryNotes({ recovery, choices, onChange }: Props) {
  const { leftOut, leftOutTotal, kept, keptTotal, doubles } = recovery;
  return (
    <>
      {leftOut.some(({ doubt }) => doubt !== undefined) && (
        <Notice tone="warn">
          {t.decide}{' '}
          <button
            type="button"
            class="small"
            onClick={() => onChange({ ...choices, ranges: { ...choices.ranges, all: false } })}
          >
            {t.excludeAll}
          </button>
        </Notice>
      )}
      <Ranges recovery={recovery} choices={choices} onChange={onChange} />
      {leftOut.length > 1 && <small class="muted">{t.leftOutTotal(formatCount(leftOutTotal))}</small>}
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
