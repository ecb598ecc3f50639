// An in-process member of `corral dev --nodes 3`. It keeps its files and ports across restarts.

import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';

/** The console URL, with a one-time login token that allows writes. */
export const consoleUrlOf = ({ adminUrls, server }: RunningServer): string =>
  `${adminUrls[0]}/ui/#token=${server.oneTimeToken()!}`;

/** A server of the development ensemble, as the interactive commands in keys.ts control it. */
export type Member = Pick<InProcessMember, 'role' | 'restart' | 'kill' | 'cutOff'>;

export class InProcessMember {
  readonly #settings: FlatSettings;
  #running: RunningServer | undefined;
  #isCutOff = false;

  constructor(settings: FlatSettings) {
    this.#settings = settings;
  }

  /** `leading`, `following`, `looking` or `down`. */
  get role(): string {
    return this.#running?.server.host.engine.zab?.state ?? 'down';
  }

  get isServing(): boolean {
    return this.#running?.server.facts.serving().serving === true;
  }

  /**
   * Kills the server if it is running, then starts it. Returns a new console URL, because logins do not survive a
   * restart.
   */
  async restart(): Promise<string> {
    await this.kill();
    const running = (this.#running = await startServer(this.#settings));
    this.cutOff(this.#isCutOff);
    return consoleUrlOf(running);
  }

  /** Stops the server after partitioning it, so that its peers see a crash instead of a leader handover. */
  async kill(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.server.host.ports?.cutOff(true);
    await running?.stop();
  }

  /** Partitions the server from its peers, or heals the partition. Clients and browsers can still connect. */
  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    this.#running?.server.host.ports?.cutOff(isCutOff);
  }
}
