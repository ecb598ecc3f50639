// corral watchers --by session. Only Corral's HTTP API counts all kinds of watches; wchc, like wchp, lists data watches.

import { objectsIn } from '@corral/admin-client';
import type { AdminPort, Answer } from '@corral/admin-client';
import { routes } from '@corral/api';
import { formatHostPort } from '@corral/protocol';
import { askWord, reportAnswers } from '../../admin-client/four-letter.ts';
import type { WordAnswer } from '../../admin-client/four-letter.ts';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { identityOf, revealsNothing } from '../../admin-client/passwords.ts';
import { serversOf } from '../../connection/servers.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { hex } from '../../lib/output.ts';
import { tableText } from '../../lib/text-table.ts';
import { line } from '../../lib/verb.ts';

interface Row {
  readonly server: string;
  readonly session: string;
  readonly watches: number;
  readonly data: number;
  /** Null if the server has reported only its data watches. */
  readonly child: number | null;
  readonly persistent: number | null;
  readonly recursive: number | null;
}

interface Ranking {
  readonly rows: readonly Row[];
  /** What the rows leave out. */
  readonly notes: readonly string[];
}

const columns = ['session', 'watches', 'data', 'child', 'persistent', 'recursive', 'server'] as const;

/** The longest page of the HTTP API. */
const sessionsMax = 200;

export async function rankSessions(admin: string | undefined, globals: GlobalOptions, context: Context): Promise<void> {
  const ports = new AdminPorts(globals);
  const places = admin === undefined ? serversOf(globals.target).endpoints : await ports.find(admin);
  const asked = await Promise.all(
    places.map(async (place) => {
      const port = admin === undefined ? await ports.confirmed(place) : place;
      return 'reason' in port ? port.reason : askRanking(formatHostPort(place), port, ports);
    }),
  );
  const reasons = asked.filter((one) => typeof one === 'string');
  const lacksApi = (at: number): boolean => typeof asked[at] === 'string';
  const words = await askWord('wchc', globals, admin, lacksApi, admin === undefined ? undefined : ports);
  const listed = words.answers.map((answer) => dataWatches(answer, reasons));
  const rankings = [...asked, ...listed].filter((one): one is Ranking => typeof one === 'object' && 'rows' in one);
  const failures = [...words.failures, ...listed.filter((one) => one instanceof Error)];

  for (const note of rankings.flatMap(({ notes }) => notes)) context.stderr.write(line(`corral: ${note}`));
  const rows = rankings
    .flatMap((one) => one.rows)
    .toSorted((a, b) => b.watches - a.watches || (a.session < b.session ? -1 : 1));
  const text = (): string => tableText([columns, ...rows.map((row) => columns.map((name) => `${row[name] ?? '-'}`))]);
  await reportAnswers({ answers: rankings, failures }, { value: rows, rows, text }, globals, context);
}

/** Resolves to the reason if the HTTP API gives no ranking. */
async function askRanking(server: string, port: AdminPort, ports: AdminPorts): Promise<Ranking | string> {
  if (!revealsNothing(identityOf(ports.target), port))
    return 'the password was not sent, because the admin port has no TLS';
  const { answer, reason } = await ports.askApi(port, `watches?by=session&limit=${sessionsMax}`);
  const { data: page } = routes['GET /watches'].response.safeParse(answer);
  if (page === undefined) {
    const { detail } = (answer ?? {}) as { readonly detail?: unknown };
    return typeof detail === 'string' ? detail : (reason ?? 'invalid response');
  }
  const { items, total, hidden } = page;
  const notes = [];
  if (total > items.length) notes.push(`${server}: showing ${items.length} of ${total} sessions`);
  if (hidden > 0) notes.push(`${server}: not counting ${hidden} watches on paths that you may not see`);
  return { rows: items.map(({ key, count, kinds }) => ({ server, session: key, watches: count, ...kinds })), notes };
}

function dataWatches(answer: WordAnswer, reasons: readonly string[]): Ranking | Error {
  const { server } = answer;
  const counts = answer.json === null ? countsInText(answer.text!) : countsInJson(answer.json);
  if (counts === undefined) return new Error(`${server}: invalid response to wchc`);
  const unknown = { child: null, persistent: null, recursive: null };
  const why = [...new Set(reasons)].join('; ');
  return {
    rows: counts.map(([session, data]) => ({ server, session, watches: data, data, ...unknown })),
    notes: [`${server}: counting only data watches; the others need a Corral server's admin port (${why})`],
  };
}

type Counts = (readonly [session: string, watches: number])[];

function countsInText(text: string): Counts | undefined {
  const sessions = text.split(/(?<=\n)(?=0x[0-9a-f]+\n)/).filter((part) => part.trim() !== '');
  if (!sessions.every((part) => /^0x[0-9a-f]+\n/.test(part))) return undefined;
  return sessions.map((part) => [part.slice(0, part.indexOf('\n')), part.split('\n\t').length - 1]);
}

function countsInJson({ session_id_to_watched_paths: field }: Answer<'watches'>): Counts | undefined {
  const [bySession] = objectsIn([field]);
  if (bySession === undefined) return undefined;
  return Object.entries(bySession).flatMap(([id, paths]) =>
    /^-?\d+$/.test(id) && Array.isArray(paths) ? [[hex(BigInt(id)), paths.length] as const] : [],
  );
}
