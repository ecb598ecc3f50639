// Repeats a bind that may succeed later. After a boot, a server can start before its machine has an address or a resolver.

import { setTimeout as sleep } from 'node:timers/promises';

type Obstacle = 'name' | 'address' | 'port';

const obstacles: Readonly<Partial<Record<string, Obstacle>>> = {
  ENOTFOUND: 'name',
  EAI_AGAIN: 'name',
  EADDRNOTAVAIL: 'address',
  EADDRINUSE: 'port',
};

const retryMs = 1000;
const triesPerWarning = 10;

interface Retries {
  /** The attempts for each obstacle, one per second. 0 is unlimited, and an absent one is not retried. */
  readonly tries: Partial<Record<Obstacle, number>>;
  readonly warn?: (message: string) => void;
  readonly isStopped?: () => boolean;
}

const obstacleOf = (error: unknown): Obstacle | undefined => obstacles[(error as NodeJS.ErrnoException).code ?? ''];

/** True if a bind has failed because the machine lacks the address, or cannot resolve its name. */
export const lacksAddress = (error: unknown): boolean => ['name', 'address'].includes(obstacleOf(error) ?? '');

function reasonOf(error: unknown, obstacle: Obstacle): string {
  const { code, hostname, address, port } = error as Partial<Record<string, string>>;
  if (obstacle === 'name') return `this server's host name ${hostname} cannot be resolved (${code})`;
  return obstacle === 'port' ? `port ${port} is in use` : `${address} is not an address of this machine yet`;
}

/** Rejects with the error of the last attempt. */
export async function retryBind<T>(bind: () => Promise<T>, { tries, warn, isStopped }: Retries): Promise<T> {
  for (let tried = 1; ; tried++) {
    try {
      return await bind();
    } catch (error) {
      const obstacle = obstacleOf(error);
      if (obstacle === undefined || tried >= ((tries[obstacle] ?? 1) || Infinity)) throw error;
      if (tried % triesPerWarning === 1) warn?.(`${reasonOf(error, obstacle)}; trying again`);
      await sleep(retryMs);
      if (isStopped?.() === true) throw error;
    }
  }
}
