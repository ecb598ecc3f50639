// corral backup run | list | verify | restore | prune: options and help. verbs.ts is loaded when one runs.

import { Option } from 'commander';
import type { Command } from 'commander';
import type * as verbs from './verbs.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { parseCount, parseDuration, parsePastTime } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import { parseZxid } from '../../lib/data-files.ts';

const keepOption = [
  '--keep <time>',
  'remove backups not needed to restore within this period: 36h, 7d',
  parseSpan,
] as const;

const environment = `
<place> is a directory or s3://bucket/prefix. Secrets come from the environment:
  CORRAL_AUTH                                the identity for the servers, such as digest:super:password
  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY   the keys of the bucket, with AWS_SESSION_TOKEN if temporary;
                                             without them: AWS_PROFILE, a web identity, or the machine's role
  AWS_REGION, AWS_ENDPOINT_URL               region and endpoint (default: us-east-1, at Amazon)
  AWS_S3_ADDRESSING_STYLE, AWS_CA_BUNDLE     path or virtual; the certificate authority of a private store
  AWS_S3_SSE, AWS_S3_SSE_KMS_KEY_ID          server-side encryption: AES256, aws:kms or aws:kms:dsse; the KMS key`;

export function registerBackup(program: Command, context: Context): void {
  const backup = program
    .command('backup')
    .description('back up to a directory or S3; restore to a zxid or a time')
    .addHelpText('afterAll', environment);
  const verb = (name: keyof typeof verbs, description: string): Command =>
    backup
      .command(`${name} <place>`)
      .description(description)
      .action(async (location: string, flags: unknown, command: Command) => {
        const act = (await import('./verbs.ts'))[name];
        await act({ location, globals: globalsOf(command), context }, flags as never);
      });
  verb(
    'run',
    'back up the transactions committed since the last run, and a snapshot when one is due; exit with 1 at a new gap',
  )
    .option('--admin <host:port,...>', 'the AdminServers of the members (default: port 8080 of each --server)')
    .option('--follow', 'run until interrupted')
    .option('--interval <time>', 'with --follow: the pause between two rounds (default: 10s)', parseSpan)
    .addOption(
      new Option('--snapshot-every <time>', 'take a snapshot when the last one reaches this age')
        .argParser(parseSpan)
        .default(parseDuration('24h'), '24h'),
    )
    .option(...keepOption);
  verb('list', 'list the time and zxid ranges that can be restored');
  verb('verify', 'test-restore every snapshot and its log in memory; exit with 1 on damage');
  verb('restore', 'restore into an unused data directory; by default the newest state')
    .requiredOption('--data-dir <dir>', 'the dataDir of a server that is stopped')
    .addOption(new Option('--zxid <zxid>', 'up to and including this transaction').argParser(parseZxid))
    .addOption(
      new Option('--time <time>', 'as of a time (2026-01-31T12:00:00Z) or an age (5m)')
        .argParser((text) => parsePastTime(text, Date.now()))
        .conflicts('zxid'),
    )
    .option('--history <id>', 'the history to restore, if the backup has several')
    .option('--epoch <n>', 'the epoch of the restored data (default: the last epoch plus 1000)', parseCount)
    .option('--no-counters', 'do not raise sequence counters and ids; numbers may be issued again')
    .option('--ignore-digests', 'accept a tree that differs from the digests in the log');
  verb('prune', 'remove old backups')
    .option(...keepOption)
    .option('--history <id>', 'remove all backups of one history, such as that of a retired ensemble');
  examples(
    backup,
    'backup run /backups --keep 7d',
    'backup run s3://backups/corral --admin zk1:8080,zk2:8080,zk3:8080 --follow --keep 7d',
    'backup list /backups',
    'backup verify s3://backups/corral',
    'backup restore /backups --data-dir /var/lib/corral --time 2026-01-31T12:00:00Z',
    'backup prune /backups --keep 30d',
  );
}

/** Parses a duration and requires a unit: read as 7 ms, `--keep 7` would remove a week of backups. */
function parseSpan(text: string): number {
  if (/^[\d.]+$/.test(text)) throw new UsageError(`"${text}" needs a unit, as in 10s, 30m, 24h or 7d`);
  return parseDuration(text);
}
