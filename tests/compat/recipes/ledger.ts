// Proves mutual exclusion with unprotected files. A holder creates the directory `inside`, which fails for a second one,
// increments `number` in two steps, and logs its name and the zxid of its node. Readers check for a writer; shared
// holders count each other. Partner.java and partner.py do the same.

import { randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export const permits = 2;

export interface Holder {
  readonly who: string;
  /** The czxid of the holder's node; 0 if unknown. */
  readonly czxid: bigint;
}

export class Ledger {
  readonly dir: string;

  constructor(dir: string) {
    this.dir = dir;
  }

  static create(dir: string): Ledger {
    const ledger = new Ledger(dir);
    mkdirSync(ledger.#file('sharing'));
    writeFileSync(ledger.#file('number'), '0');
    writeFileSync(ledger.#file('log'), '');
    return ledger;
  }

  async enter(recipe: string, who: string, czxid: number): Promise<void> {
    if (recipe.endsWith('reader')) await this.#read();
    else if (recipe === 'semaphore') await this.#share();
    else await this.#write();
    appendFileSync(this.#file('log'), `${who} ${czxid}\n`);
  }

  get number(): number {
    return Number(readFileSync(this.#file('number'), 'utf8'));
  }

  /** The holders in order. */
  get entries(): Holder[] {
    const lines = readFileSync(this.#file('log'), 'utf8').trim().split('\n');
    return lines.map((line) => line.split(' ')).map(([who, czxid]) => ({ who, czxid: BigInt(czxid) }));
  }

  async #write() {
    mkdirSync(this.#file('inside'));
    const { number } = this;
    await sleep(1);
    writeFileSync(this.#file('number'), String(number + 1));
    rmdirSync(this.#file('inside'));
  }

  async #read() {
    const before = this.number;
    await sleep(5);
    if (existsSync(this.#file('inside')) || this.number !== before) throw new Error('a writer is inside');
  }

  async #share() {
    const mine = this.#file(join('sharing', randomUUID()));
    mkdirSync(mine);
    await sleep(5);
    const sharing = readdirSync(this.#file('sharing')).length;
    if (sharing > permits) throw new Error(`${sharing} are inside`);
    rmdirSync(mine);
  }

  #file(name: string): string {
    return join(this.dir, name);
  }
}
