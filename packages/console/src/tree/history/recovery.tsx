// The part of a restore plan that tells whose deletes it reverts, and lets the user correct that.

import type { RestorePlan } from '@corral/api';
import { SessionLink } from '../../clients/link.tsx';
import { formatCount } from '../../format.ts';
import { leftOutReasons, t } from '../../strings/history.ts';
import { Notice } from '../../ui/layout.tsx';
import { Safe } from '../../ui/safe.tsx';

/** The user's corrections. `sessions` maps a session id to whether its deletes are reverted. */
export interface Choices {
  readonly sessions: Readonly<Record<string, boolean>>;
  readonly overwrite: boolean;
}

export function choicesQuery({ sessions, overwrite }: Choices) {
  const listed = (wanted: boolean) =>
    Object.keys(sessions)
      .filter((id) => sessions[id] === wanted)
      .join(',') || undefined;
  return { include: listed(true), exclude: listed(false), overwrite: overwrite || undefined };
}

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
  readonly recovery: NonNullable<RestorePlan['recovery']>;
  readonly choices: Choices;
  readonly onChange: (choices: Choices) => void;
}

export function RecoveryNotes({
  recovery: { deleters, leftOut, leftOutTotal, kept, keptTotal },
  choices,
  onChange,
}: Props) {
  const button = (session: string, isReverted: boolean) => {
    // The opposite of an earlier correction only withdraws it.
    const { [session]: earlier, ...others } = choices.sessions;
    const sessions = earlier === !isReverted ? others : { ...others, [session]: isReverted };
    return (
      <button type="button" class="small" onClick={() => onChange({ ...choices, sessions })}>
        {isReverted ? t.include : t.exclude}
      </button>
    );
  };
  return (
    <>
      <ul class="revisions plan scroll" aria-label={t.deletedBy} tabIndex={0}>
        {deleters.map(({ session, client, nodes }) => (
          <li>
            <div class="row">
              <span class="grow">{t.reverted(formatCount(nodes))}</span>
              <SessionLink id={session} client={client} />
              {deleters.length > 1 && button(session, false)}
            </div>
          </li>
        ))}
        {leftOut.map(({ session, client, nodes, reason, paths }) => (
          <li>
            <div class="row">
              <Paths summary={`${leftOutReasons[reason]}: ${formatCount(nodes)}`} paths={paths} />
              <SessionLink id={session} client={client} />
              {button(session, true)}
            </div>
          </li>
        ))}
      </ul>
      {leftOut.length > 1 && <small class="muted">{t.leftOutTotal(formatCount(leftOutTotal))}</small>}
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
