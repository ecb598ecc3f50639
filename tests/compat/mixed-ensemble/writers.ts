// Foreign clients that write continuously in the background, each in its own process: kazoo and the Java client. They
// report the acknowledged writes, which are compared with the tree of every server.

import { createInterface } from 'node:readline';
import { expect } from 'vitest';
import { equal, truthy } from '../../harness/checks.ts';
import type { Command } from '../../harness/server.ts';
import { parsedNode } from '../../harness/tree.ts';
import type { Tree } from '../../harness/tree.ts';
import { until } from '../../harness/wait.ts';
import { Dialogue } from '../clients/dialogue.ts';
import { withArgs } from '../clients/install.ts';

const delayMs = 10;

export class Writer {
  readonly name: string;
  readonly dialogue: Dialogue;
  acked = 0;
  session = 0n;
  readonly trouble: string[] = [];

  constructor(name: string, command: Command, hosts: string) {
    this.name = name;
    this.dialogue = new Dialogue(withArgs(command, hosts, name, `${delayMs}`));
    createInterface({ input: this.dialogue.child.stdout }).on('line', (line) => {
      const [word, number] = line.split(' ');
      if (word === 'ack') this.acked = Number(number);
      else if (word === 'lost' || word === 'failed') this.trouble.push(line);
      else if (word === 'session') this.session = BigInt(`0x${number}`);
    });
  }

  /** Waits until this many more writes have been acknowledged. */
  async progress(count: number): Promise<void> {
    const goal = this.acked + count;
    await until(() => this.acked >= goal || this.trouble.length > 0 || this.dialogue.child.stdout.closed);
    expect(this.acked, `${this.name}: ${this.dialogue.tail}`).toBeGreaterThanOrEqual(goal);
  }

  /** Checks that the tree has every acknowledged write and at most one more, and that the session has survived. */
  verify(tree: Tree): void {
    equal(this.trouble, [], `${this.name} said`);
    const read = (node: string) => {
      const text = tree.get(`/writers/${this.name}/${node}`);
      truthy(text !== undefined, `${this.name}: ${node} is missing`);
      return parsedNode(text);
    };
    for (let number = 1; number <= this.acked; number += 1) {
      const { data, stat } = read(`n${number}`);
      equal([data, stat.version], [`${number}`, 0], `${this.name} n${number}`);
      if (number === 1) continue;
      truthy(stat.czxid > read(`n${number - 1}`).stat.czxid, `${this.name}: n${number} is out of order`);
    }
    const { data, stat } = read('value');
    truthy(stat.version >= this.acked && stat.version <= this.acked + 1, `${this.name} value ${data} v${stat.version}`);
    equal(data, `${stat.version}`, `${this.name} value`);
    equal(read('alive').stat.ephemeralOwner, this.session, `${this.name}: owner of its ephemeral`);
  }
}
