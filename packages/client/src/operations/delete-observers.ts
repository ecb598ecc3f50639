// Tells recipes of each delete, in the async context of its caller. A lock thereby knows that its own callback, and not
// another process, is deleting its node. Observers see all clients, because the callback may use any of them.

/** `paths` are those on the server. `outcome` resolves if all of them were deleted. */
export type DeleteObserver = (paths: readonly string[], outcome: Promise<unknown>) => void;

export const deleteObservers = new Set<DeleteObserver>();

export function announceDelete<T>(paths: readonly string[], outcome: Promise<T>): Promise<T> {
  if (paths.length > 0) for (const observer of deleteObservers) observer(paths, outcome);
  return outcome;
}
