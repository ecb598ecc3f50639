// One server of `corral dev --nodes 3`. It is a real server, so it has a console, and it keeps its files and ports when it is
// killed and started again.

import { startServer } from '@corral/server';
import type { FlatSettings, RunningServer } from '@corral/server';

/** The address of a server's console, with a token that logs in once and allows writes. */
export const consoleUrlOf = ({ adminUrls, server }: RunningServer): string =>
  `${adminUrls[0]}/ui/#token=${server.oneTimeToken()!}`;

/** A server that the typed commands act on. */
export type Member = Pick<PlayMember, 'role' | 'restart' | 'kill' | 'cutOff'>;

/** A member that runs in this process. */
export class PlayMember {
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

  /** Starts it, after a kill if it runs. Logins do not survive that, so the result is a new address of its console. */
  async restart(): Promise<string> {
    await this.kill();
    const running = (this.#running = await startServer(this.#settings));
    this.cutOff(this.#isCutOff);
    return consoleUrlOf(running);
  }

  /** It is cut off first, so that it cannot hand over: the others see a crash. */
  async kill(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.server.host.ports?.cutOff(true);
    await running?.stop();
  }

  /** Cuts it off from the other members, or ends that. Clients and browsers still reach it. */
  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    this.#running?.server.host.ports?.cutOff(isCutOff);
  }
}
