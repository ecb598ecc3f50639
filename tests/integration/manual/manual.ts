// The TLS ensemble of operate/ensemble.md, and an operator who follows the pages.

import { expect } from 'vitest';
import { eventually } from '../../harness/wait.ts';
import { startMachines } from './machines.ts';
import type { Job, Machines, ShellOptions } from './machines.ts';
import { snippet } from './pages.ts';

interface PageOptions extends ShellOptions {
  /** The reader's replacements for placeholders and example values. */
  readonly values?: Readonly<Record<string, string>>;
}

interface InstallOptions {
  /** Commands to run before the README's last line, which starts the service. */
  readonly beforeStart?: string;
}

export const members = ['zk1', 'zk2', 'zk3'];

/** Each attempt starts a process. */
export const soon = <T>(attempt: () => Promise<T>): Promise<T> => eventually(attempt, { intervalMs: 1000 });

function scriptOf(page: string, words: string, values: PageOptions['values'] = {}): string {
  let script = snippet(page, words).code;
  for (const [placeholder, value] of Object.entries(values)) {
    expect(script).toContain(placeholder);
    script = script.replaceAll(placeholder, value);
  }
  return script;
}

/** tests/repository/manual.test.ts finds the calls of `run` and `start`, so their first two arguments must be literals. */
export class Manual {
  readonly machines: Machines;

  constructor(machines: Machines) {
    this.machines = machines;
  }

  /** Runs the page's code that has these words: a whole block, or code in the text. */
  run(page: string, words: string, options: PageOptions = {}): Promise<string> {
    return this.machines.sh(scriptOf(page, words, options.values), options);
  }

  start(page: string, words: string, options: PageOptions = {}): Job {
    return this.machines.start(scriptOf(page, words, options.values), options);
  }

  /** Runs what the pages do not spell out, such as a mistake or a check. */
  sh(script: string, options?: ShellOptions): Promise<string> {
    return this.machines.sh(script, options);
  }

  /** Copies a member's directory to its machine, and runs step 3 of the generated README there. */
  async install(host: string, { beforeStart = '' }: InstallOptions = {}): Promise<void> {
    const directory = host.replace('zk', 'server-');
    const readme = await this.sh(`scp -r ensemble/${directory} ${host}: && cat ensemble/README.txt`);
    const lines = /^3\. .*\n\n((?: .*\n)+)/m.exec(readme)![1].trimEnd().split('\n');
    await this.sh([`cd ${directory}`, ...lines.slice(0, -1), beforeStart, lines.at(-1)].join('\n'), { on: host });
  }

  /** Waits until every member serves, and returns the leader's host. */
  async leader(voters = 3): Promise<string> {
    const status = await soon(() => this.sh('corral cluster status'));
    expect(status).toContain(`${voters} voters, ${voters} up`);
    return /(zk\d):2181 +yes +LEADER/.exec(status)![1];
  }

  /** The value of a node on each member. */
  async valuesOf(path: string, hosts = members): Promise<string[]> {
    const reads = hosts.map((host) => `corral --context admin -s ${host} get ${path}; echo`);
    return (await this.sh(reads.join('\n'))).trim().split('\n');
  }

  /** Step 4 of the page, and a context `app` with that certificate. */
  async addApplication(): Promise<void> {
    const files = '--ca ensemble/certs/clients/ca.pem --cert ensemble/certs/clients/app.pem';
    await this.run('ensemble', 'corral certs issue app');
    await this.sh(`corral context add app zk1,zk2,zk3 ${files}; corral context use admin`);
  }

  /** Starts a client that holds a lock, and returns the id of its session. */
  async holder(path: string, flags = ''): Promise<{ job: Job; session: string }> {
    const job = this.machines.start(
      `CORRAL_CLIENT_NAME=holder corral ${flags} lock ${path} -- sh -c 'echo held; sleep 3600'`,
    );
    await job.printed(/^held/m);
    const stat = await this.sh(`corral stat "${path}/$(corral ls ${path})"`);
    return { job, session: /ephemeralOwner = (\w+)/.exec(stat)![1] };
  }

  /** The operator has put `myid` on the new disk. */
  async loseDisk(host: string): Promise<void> {
    await this.sh('systemctl stop corral; find /var/lib/corral -mindepth 1 ! -name myid -delete', { on: host });
  }
}

/** Step 1 of the page, with `flags` added to `corral init`. */
export async function generate(flags = ''): Promise<Manual> {
  const manual = new Manual(await startMachines());
  await manual.run('ensemble', 'corral init --ensemble 3', { values: { '--tls': `--tls ${flags}` } });
  return manual;
}

/** Steps 1 to 3. The tree then has the node /hello. */
export async function setUp(flags = ''): Promise<Manual> {
  const manual = await generate(flags);
  await Promise.all(members.map((host) => manual.install(host)));
  for (const on of members) await manual.run('install', 'corral health', { on });
  expect(await manual.run('ensemble', 'corral context add admin')).toContain('3 voters, 3 up, survives 1 failure');
  return manual;
}
