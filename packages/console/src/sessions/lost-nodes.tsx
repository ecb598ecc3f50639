// The locks and other ephemeral nodes that a session lost when it ended.

import type { SessionSummary } from '@corral/api';
import { formatCount } from '../format.ts';
import { hasWaitQueue, recipeOf } from '../recipes/recognize.ts';
import { losses, t } from '../strings/sessions.ts';
import { Badge, PathLink } from '../ui/layout.tsx';

function lossOf({ path, wasFirst }: NonNullable<SessionSummary['lost']>[number]): [keyof typeof losses, string] {
  const [kind, recipe] = recipeOf(path);
  if (!hasWaitQueue(kind)) return ['node', path];
  if (wasFirst) return [kind === 'election' ? 'leadership' : 'lock', recipe];
  // A reader can hold a read-write lock without being first.
  return [wasFirst === null || kind === 'rwLock' ? 'lockOrPlace' : 'place', recipe];
}

export function LostNodes({ session: { lost = [], ephemerals } }: { readonly session: SessionSummary }) {
  const unnamed = ephemerals - lost.length;
  return (
    <>
      {lost.map(lossOf).map(([loss, path]) => (
        <div>
          <Badge tone={loss === 'node' || loss === 'place' ? 'plain' : 'warn'}>{losses[loss]}</Badge>{' '}
          <PathLink path={path} />
        </div>
      ))}
      {unnamed > 0 && <span class="muted">{t.unnamed(formatCount(unnamed))}</span>}
      {ephemerals === 0 && '–'}
    </>
  );
}
