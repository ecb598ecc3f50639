// corral certs: a small certificate authority that needs neither openssl nor keytool.

import type { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import type { Command } from 'commander';
import type { CertificateRequest } from '@corral/authority';
import { daysUntil, hostsOf, readCertificates, subjectOf, warningDays } from '@corral/security';
import { shellQuote } from '@corral/text';
import type { CaDirectory } from './ca-directory.ts';
import type { Outcome } from './copies.ts';
import type { Context } from '../../lib/context.ts';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { warn } from '../../lib/user-input.ts';
import { confirmed, counted, examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface Flags {
  readonly dir: string;
  readonly days?: string;
  readonly hosts?: string;
  readonly passwordEnv?: string;
}

/** A subcommand of `corral certs`. Resolves to the files whose certificates are then printed. */
type Verb = (
  directory: CaDirectory,
  names: readonly string[],
  flags: Flags,
  command: Command,
  context: Context,
) => Promise<readonly string[]>;

export function registerCerts(program: Command, context: Context): void {
  const certs = program.command('certs').description('issue, renew and inspect TLS certificates');
  const verb = (usage: string, description: string, run: Verb): Command => {
    const command = certs.command(usage).description(description);
    return command.option('--dir <dir>', 'directory of the certificate authority', 'certs').action(async () => {
      const flags = command.opts<Flags>();
      const { CaDirectory } = await import('./ca-directory.ts');
      const directory = new CaDirectory(flags.dir);
      await show(directory, await run(directory, command.args, flags, command, context), command, context);
    });
  };
  verb(
    'init',
    'create a certificate authority: ca.pem is the trust store, ca.key signs and stays secret',
    async (directory, _, { days }) => {
      await directory.create(parseDays(days));
      return [directory.caFile];
    },
  ).option('--days <n>', 'validity in days', '3650');
  verb('issue <name>', 'write the key store <name>.pem, for the identity x509:CN=<name>', issue)
    .option('--hosts <a,b>', 'names and addresses of a server; a client needs none')
    .option('--days <n>', 'validity in days', '730');
  verb('renew [names...]', 'reissue the named certificates, or all; servers load them without a restart', renew)
    .option('--hosts <a,b>', 'new host names and addresses')
    .option('--days <n>', 'validity in days (default: the same as before)');
  verb('revoke <name>', 'add all certificates of a holder to crl.pem, and delete its key store', revoke);
  certs
    .command('sync <dir>')
    .description('update the copies of certificates and revocation lists in a directory of corral init')
    .action((dir: string, _: unknown, command: Command) => sync(dir, command, context));
  verb('inspect [files...]', 'show the certificates in --dir, or of PEM, PKCS12 and JKS files', (directory, files) =>
    Promise.resolve(
      files.length > 0 ? files : [directory.caFile, ...directory.names().map((name) => directory.fileOf(name))],
    ),
  ).option('--password-env <variable>', 'environment variable that holds the password of the files');
  examples(
    certs,
    'certs init',
    'certs issue zk1 --hosts zk1.example.com,10.0.0.1',
    'certs issue alice',
    'certs renew',
    'certs revoke alice -y',
    'certs sync ensemble',
    'certs inspect',
    'certs inspect keystore.jks --password-env STORE_PASSWORD',
  );
}

const issue: Verb = async (directory, [name], { hosts, days }, _, context) => {
  if (existsSync(directory.fileOf(name)))
    throw new UsageError(
      `${directory.fileOf(name)} exists already; corral certs renew ${shellQuote(name)} replaces it`,
    );
  return issueAll(directory, [{ name, hosts: parseHosts(hosts) ?? [], days: parseDays(days) }], context);
};

const renew: Verb = async (directory, names, { dir, hosts, days }, _, context) => {
  if (hosts !== undefined && names.length !== 1)
    throw new UsageError('--hosts is for one certificate: corral certs renew NAME --hosts a,b');
  const requests = (names.length > 0 ? names : directory.names()).map((name) => {
    const old = directory.certificateOf(name);
    return {
      name,
      hosts: parseHosts(hosts) ?? hostsOf(old),
      days: days === undefined ? lifetimeOf(directory, old) : parseDays(days),
    };
  });
  const isInVain = (request: CertificateRequest): boolean =>
    outlastsCa(directory, request) && directory.caps(directory.certificateOf(request.name));
  // New hosts are a reason to reissue a certificate even if it lasts no longer.
  if (hosts === undefined && requests.length > 0 && requests.every(isInVain))
    throw new Error(`nothing was renewed, because no certificate can be extended: ${caAdvice(directory)}`);
  const files = await issueAll(directory, requests, context);
  await updateCopies(dir, context);
  return files;
};

const revoke: Verb = async (directory, [name], { dir }, command, context) => {
  if (!(await confirmed(context, globalsOf(command), `Revoke the certificates of ${name}`))) return [];
  await directory.revoke(name);
  context.stderr.write(
    `revoked, and ${directory.fileOf(name)} deleted: servers that have ${directory.crlFile} as their crl.location disconnect ${name}; others ignore it\n`,
  );
  if (!(await updateCopies(dir, context)))
    context.stderr.write('Copy that file to every server, and to each directory from which you install servers.\n');
  return [];
};

/** Returns false if `dir` is no CA of `corral init`. A file that the operator has made is theirs to update. */
async function updateCopies(dir: string, context: Context): Promise<boolean> {
  const { placeOf, syncCopies } = await import('./copies.ts');
  const place = placeOf(dir);
  if (place === undefined) return false;
  const outcomes = await syncCopies(place.root, [place.purpose]);
  describeCopies(outcomes, context);
  const failed = outcomes.filter(({ state }) => state === 'failed');
  if (failed.length > 0)
    throw new ProblemsFound(
      `${dir} has the change, but ${counted(failed.length, 'file')} could not be updated; ` +
        `remove the cause, and run: corral certs sync ${shellQuote(place.root)}`,
    );
  return outcomes.length > 0;
}

async function sync(dir: string, command: Command, context: Context): Promise<void> {
  const { syncCopies } = await import('./copies.ts');
  const rows = await syncCopies(dir);
  if (rows.length === 0)
    throw new UsageError(`${dir} has no certificates in server-N/tls; name the directory that corral init wrote`);
  describeCopies(rows, context);
  const good = rows.filter(({ state }) => state === 'current' || state === 'updated');
  const text = (): string => lines([`${good.length} of ${rows.length} copies are up to date`]);
  await report(context, globalsOf(command).output, { value: rows, rows, text });
  const stale = rows.filter(({ state }) => state === 'kept' || state === 'failed');
  if (stale.length > 0)
    throw new ProblemsFound(`${counted(stale.length, 'file')} may be out of date; correct that before you install any`);
}

function describeCopies(outcomes: readonly Outcome[], context: Context): void {
  const updated = new Set(outcomes.filter(({ state }) => state === 'updated').map(({ file }) => file));
  for (const file of updated) context.stderr.write(`updated ${file}\n`);
  for (const { file, reason } of outcomes) if (reason !== null) warn(context, `${file} was not updated: ${reason}`);
  if (updated.size > 0)
    context.stderr.write(
      'No running server has changed. Copy the files to each (docs/guide/operate/ensemble.md, "Replace certificates").\n',
    );
}

/** The days that were asked for. If the CA has capped them, they were more than the certificate shows. */
function lifetimeOf(directory: CaDirectory, certificate: X509Certificate): number {
  const days = daysUntil(Date.parse(certificate.validTo), Date.parse(certificate.validFrom));
  // Certificates are backdated by one day.
  return directory.caps(certificate) ? days + 1 : Math.max(1, days - 1);
}

async function issueAll(
  directory: CaDirectory,
  requests: readonly CertificateRequest[],
  context: Context,
): Promise<string[]> {
  const files: string[] = [];
  for (const request of requests) files.push(await directory.issue(request));
  const capped = requests.filter((request) => outlastsCa(directory, request)).map(({ name }) => name);
  if (capped.length > 0) warn(context, `the CA caps the validity of ${capped.join(', ')}: ${caAdvice(directory)}`);
  return files;
}

const outlastsCa = (directory: CaDirectory, { days }: CertificateRequest): boolean =>
  days > daysUntil(directory.expiresAt, Date.now());

const caAdvice = ({ caFile, expiresAt }: CaDirectory): string =>
  `${caFile} expires on ${new Date(expiresAt).toISOString().slice(0, 10)}; ` +
  'replace the CA before then (docs/guide/operate/secure.md, "Renew and revoke")';

function parseDays(text = ''): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new UsageError(`--days ${text}: expected a number from 1 to 9999`);
}

function parseHosts(text: string | undefined): string[] | undefined {
  const hosts = text?.split(',').map((host) => host.trim());
  const wrong = hosts?.find(
    (host) => isIP(host) === 0 && (/^[\d.]+$/.test(host) || !/^(\*\.)?[\w-]+(\.[\w-]+)*\.?$/.test(host)),
  );
  if (wrong !== undefined)
    throw new UsageError(`--hosts: "${wrong}" is neither a host name nor an address; leave ports out`);
  return hosts;
}

async function show(
  directory: CaDirectory,
  files: readonly string[],
  command: Command,
  context: Context,
): Promise<void> {
  const { passwordEnv } = command.opts<Flags>();
  const password = passwordEnv === undefined ? '' : context.env[passwordEnv];
  if (password === undefined)
    throw new UsageError(`the password is expected in the environment variable ${passwordEnv}, which is not set`);
  const found = files.flatMap((file) =>
    readCertificates({ file, password }).map((certificate) => ({ file, certificate })),
  );
  const rows = found.map(({ file, certificate }) => ({
    file,
    subject: subjectOf(certificate),
    hosts: hostsOf(certificate),
    expires: new Date(certificate.validTo).toISOString(),
    daysLeft: daysUntil(Date.parse(certificate.validTo), Date.now()),
    revoked: directory.hasRevoked(certificate),
  }));
  const remedyAt = (at: number): string => (directory.caps(found[at].certificate) ? 'replace the CA' : 'renew it');
  const textOf = ({ file, subject, hosts, expires, daysLeft, revoked }: (typeof rows)[number], at: number): string => {
    const left =
      daysLeft < 0 ? 'EXPIRED' : `${counted(daysLeft, 'day')} left${daysLeft < warningDays ? `, ${remedyAt(at)}` : ''}`;
    return `${file}  ${subject}${hosts.length > 0 ? `  for ${hosts.join()}` : ''}  until ${expires.slice(0, 10)} (${revoked ? 'REVOKED' : left})`;
  };
  await report(context, globalsOf(command).output, { value: rows, rows, text: () => lines(rows.map(textOf)) });
}
