// The ways to configure an ensemble: IPv6 addresses, several addresses for a server, and groups with weights.

import { expect, test } from 'vitest';
import { prepareEnsemble } from '../../harness/fixtures.ts';
import { corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { eventually } from '../../harness/wait.ts';
import { noAdmin } from '../suite.ts';

interface Form {
  /** Writes the line of a server. */
  readonly place?: (sid: number, quorum: number, election: number, client: number) => string;
  readonly host?: string;
  /** More lines of the configuration. */
  readonly lines?: readonly string[];
  readonly count?: number;
  /** Expected output of `cluster status`. */
  readonly settled: RegExp;
  /** Servers to kill next, and the expected status afterwards. */
  readonly killed?: readonly number[];
  readonly still?: RegExp;
}

const forms: Readonly<Record<string, Form>> = {
  'IPv6 addresses in brackets': {
    place: (_, quorum, election, client) => `[::1]:${quorum}:${election};[::1]:${client}`,
    host: '[::1]',
    settled: /3 voters, 3 up, survives 1 failure/,
  },
  'two addresses for each server': {
    place: (id, quorum, election, client) =>
      `127.0.1.${id}:${quorum}:${election}|127.0.2.${id}:${quorum}:${election};127.0.0.1:${client}`,
    lines: ['multiAddress.enabled=true'],
    settled: /3 voters, 3 up, survives 1 failure/,
  },
  'weights: three of five votes are one server': {
    lines: ['group.1=1:2:3', 'weight.1=3', 'weight.2=1', 'weight.3=1'],
    settled: /3 voters, 3 up, survives no failure/,
    killed: [2, 3],
    still: /LEADER[\s\S]*3 voters, 1 up/,
  },
  'groups: a voter without weight never leads': {
    count: 5,
    lines: ['group.1=1:2:3', 'group.2=4:5', 'weight.1=1', 'weight.2=1', 'weight.3=1', 'weight.4=1', 'weight.5=0'],
    settled: /^4 .*LEADER[\s\S]*^5 .*follower[\s\S]*5 voters, 5 up/m,
    killed: [1],
    still: /LEADER[\s\S]*5 voters, 4 up/,
  },
};

const plain: NonNullable<Form['place']> = (_, quorum, election, client) =>
  `127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;

test.each(Object.entries(forms))('%s', async (_, form) => {
  const { place = plain, host = '127.0.0.1', lines = [], count = 3, settled, killed = [], still } = form;
  const settings = { ...noAdmin, '4lw.commands.whitelist': undefined };
  const ensemble = await prepareEnsemble(count, { portInLine: true, settings });
  const servers = ensemble.members.map(
    ({ sid, ports, port }) => `server.${sid}=${place(sid, ports.leader, ports.election, port)}`,
  );
  for (const member of ensemble.members) {
    member.lines = [...lines, ...servers];
    await member.launch();
  }
  const statusShows = (expected: RegExp) => {
    const args = [corral, '-s', ensemble.running.map(({ port }) => `${host}:${port}`).join(), 'cluster', 'status'];
    return eventually(async () => expect(await run(process.execPath, args, { allowFailure: true })).toMatch(expected));
  };
  await statusShows(settled);
  if (still === undefined) return;
  await ensemble.stop('SIGKILL', ...killed);
  await statusShows(still);
});
