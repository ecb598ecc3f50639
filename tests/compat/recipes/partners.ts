// A process that runs the recipes of one library. Requests and responses are JSON lines, matched by id.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Client } from '@corral/client';
import { expect } from 'vitest';
import { curatorClasspath } from '../../harness/curator.ts';
import { program } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import type { Command } from '../../harness/server.ts';
import { eventually, until } from '../../harness/wait.ts';
import { javaProgram, kazooProgram, withArgs } from '../clients/install.ts';

export const languages = ['curator', 'kazoo', 'corral'] as const;
export type Language = (typeof languages)[number];

const programs: Readonly<Record<Language, () => Command | Promise<Command>>> = {
  curator: () => javaProgram('recipes/Partner.java', curatorClasspath()),
  kazoo: () => kazooProgram('recipes/partner.py'),
  corral: () => [process.execPath, [program('tests/compat/recipes/partner.ts')]],
};

interface Response {
  /** Missing in the first line, which reports that the process is ready. */
  readonly id?: number;
  readonly value?: unknown;
  readonly error?: string;
}

export type Partners = Readonly<Record<Language, Partner>>;

/** The context of every test. */
export interface Mixed {
  readonly hosts: string;
  readonly partners: Partners;
  readonly zk: Client;
}

export class Partner {
  readonly language: Language;
  readonly child: ChildProcessWithoutNullStreams;
  readonly #responses = new Map<number | undefined, Response>();
  #lastId = 0;
  #stderr = '';

  constructor(language: Language, command: Command) {
    this.language = language;
    this.child = start(...command);
    this.child.stderr.on('data', (chunk: Buffer) => (this.#stderr = (this.#stderr + chunk.toString()).slice(-2000)));
    this.child.stdin.on('error', () => {});
    createInterface({ input: this.child.stdout }).on('line', (line) => {
      const response = JSON.parse(line) as Response;
      this.#responses.set(response.id, response);
    });
  }

  do<T = unknown>(verb: string, request: object = {}): Promise<T> {
    const id = ++this.#lastId;
    this.child.stdin.write(`${JSON.stringify({ id, verb, ...request })}\n`);
    return this.response(verb, id) as Promise<T>;
  }

  async response(verb: string, id?: number): Promise<unknown> {
    const what = `${this.language}: ${verb}`;
    await until(() => this.#responses.has(id) || this.child.stdout.closed, { what, intervalMs: 5 });
    const { value = null, error } = this.#responses.get(id) ?? { error: `exited: ${this.#stderr}` };
    if (error !== undefined) throw new Error(`${what}: ${error}`);
    return value;
  }
}

export async function startPartners(hosts: string, sessionTimeoutMs: number): Promise<Partners> {
  const startOne = async (language: Language) => {
    const partner = new Partner(language, withArgs(await programs[language](), hosts, `${sessionTimeoutMs}`));
    await partner.response('start');
    return partner;
  };
  const [curator, kazoo, corral] = await Promise.all(languages.map(startOne));
  return { curator, kazoo, corral };
}

export async function killPartners(partners: Partners): Promise<void> {
  await Promise.all(Object.values(partners).map(({ child }) => stop(child, 'SIGKILL')));
}

export const becomes = (read: () => unknown, expected: unknown, what?: string): Promise<void> =>
  eventually(async () => expect(await read(), what).toEqual(expected));

/** Waits until the path has `count` contenders. */
export const waitForContenders = (zk: Client, path: string, count: number): Promise<void> =>
  becomes(async () => (await zk.children(path)).children.length, count, `contenders in ${path}`);
