// The S3 backup store. This file and the AWS SDK are loaded only for s3:// locations.

import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { onAbort } from '@corral/client';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { timeLimit } from '../../lib/time.ts';
import { encryptionOf, s3Config } from './s3-config.ts';
import { Damaged, bounded, chainPrefix } from './store.ts';
import type { Store } from './store.ts';

/** Timeout for one object, or for all pages of a listing. */
const operationMsMax = 300_000;
const keysMax = 2_000_000;

type Operation<T> = (client: S3Client, options: { readonly abortSignal: AbortSignal }) => Promise<T>;
type Sizes = Map<string, number | undefined>;
type SdkError = Error & { readonly code?: string; readonly $metadata?: { readonly httpStatusCode?: number } };

/** Throws UsageError for an invalid URL. Messages never quote the URL, which may hold a secret. */
export function s3Store(location: string, env: Context['env'], interrupted?: AbortSignal): Store {
  const [, Bucket, path] = /^s3:\/\/(\w[\w.-]*)((?:\/[\w.=-]+)*)\/?$/.exec(location) ?? [];
  if (Bucket === undefined || /\/\.\.?(\/|$)/.test(path))
    throw new UsageError(
      'expected s3://bucket/prefix, in letters, digits and . _ - (the prefix also =); keys go into the environment',
    );
  const prefix = `${path}/`.slice(1);
  const encryption = encryptionOf(env);
  let opened: Promise<S3Client> | undefined;
  const send = async <T>(key: string, operation: Operation<T>): Promise<T> => {
    const client = await (opened ??= openClient(env));
    const abortSignal = AbortSignal.any([timeLimit(operationMsMax), ...(interrupted ? [interrupted] : [])]);
    try {
      await authenticate(client, abortSignal);
      return await operation(client, { abortSignal });
    } catch (error) {
      throw explained((abortSignal.aborted ? abortSignal.reason : error) as SdkError, Bucket, prefix + key);
    }
  };
  let sizes: Sizes = new Map();
  return {
    async list() {
      sizes = await send('', listing(Bucket, prefix));
      return [...sizes.keys()];
    },
    listedBytes: (key) => sizes.get(key),
    get: (key) =>
      send(key, async (client, options) => {
        const object = await client
          .send(new GetObjectCommand({ Bucket, Key: prefix + key }), options)
          .catch(unlessMissing);
        return await object?.Body?.transformToByteArray();
      }),
    put: (key, Body) =>
      send(key, async (client, options) => {
        const ContentMD5 = createHash('md5').update(Body).digest('base64');
        await client.send(
          new PutObjectCommand({ Bucket, Key: prefix + key, Body, ContentMD5, ...encryption }),
          options,
        );
      }),
    remove: (key) =>
      send(key, async (client, options) => {
        await client.send(new DeleteObjectCommand({ Bucket, Key: prefix + key }), options).catch(unlessMissing);
      }),
  };
}

async function openClient(env: Context['env']): Promise<S3Client> {
  // On Node 20 the SDK warns about its future releases, and cron would mail that after every run.
  // oxlint-disable-next-line no-restricted-properties -- the SDK has no option for it
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const client = new S3Client(await s3Config(env));
  // Buffer S3 response bodies in a middleware, to limit their size and let the SDK retry a broken download.
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const result = await next(args);
        const response = result.response as { readonly statusCode: number; body: Readable };
        const bytes = await bounded(response.body);
        if (bytes === undefined) throw new Damaged('the S3 response is too large for a backup object');
        // Check that the body is an object listing: the SDK would parse any other response as an empty bucket.
        if (
          commandName === 'ListObjectsV2Command' &&
          response.statusCode < 300 &&
          !bytes.includes('</ListBucketResult>')
        )
          throw new Error('the response is not a list of objects; check that the endpoint is an S3 service');
        response.body = Readable.from([bytes]);
        return result;
      },
    { step: 'deserialize', priority: 'low' },
  );
  return client;
}

/**
 * Resolves credentials separately, so that an STS failure is not reported as a bucket error. The SDK caches and renews
 * them.
 */
async function authenticate(client: S3Client, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  let forget = (): void => undefined;
  const aborted = new Promise<void>((resolve) => (forget = onAbort(signal, resolve)));
  try {
    await Promise.race([client.config.credentials(), aborted]);
  } catch (error) {
    const advice = 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or role';
    const message = `no credentials for S3: ${described(error as SdkError)}; ${advice}`;
    throw (error as SdkError).$metadata === undefined ? new UsageError(message) : new CodedError('NoAuth', message);
  } finally {
    forget();
  }
  signal.throwIfAborted();
}

const listing =
  (Bucket: string, prefix: string): Operation<Sizes> =>
  async (client, options) => {
    const sizes: Sizes = new Map();
    let listed = 0;
    for (let token: string | undefined; ;) {
      const command = new ListObjectsV2Command({ Bucket, Prefix: prefix + chainPrefix, ContinuationToken: token });
      const page = await client.send(command, options).catch(unlessMissing);
      if (page === undefined) throw noBucket(Bucket);
      for (const { Key, Size } of page.Contents ?? []) if (Key !== undefined) sizes.set(Key.slice(prefix.length), Size);
      listed += page.Contents?.length ?? 0;
      if (listed >= keysMax)
        throw new Damaged(`there are more than ${keysMax} objects in the S3 location: delete old backups`);
      if (page.IsTruncated !== true) return sizes;
      if ([undefined, '', token].includes(page.NextContinuationToken))
        throw new Error('the S3 object listing is truncated and has no new continuation token');
      token = page.NextContinuationToken;
    }
  };

const noBucket = (bucket: string): Error => new UsageError(`there is no S3 bucket ${bucket}: create it first`);

function unlessMissing(error: SdkError): undefined {
  if (error.$metadata?.httpStatusCode !== 404 || error.name === 'NoSuchBucket') throw error;
  return undefined;
}

/** Keeps the first line of the SDK's message; the rest is debugging advice. */
function described({ name, message, code, $metadata }: SdkError): string {
  const text = message === '' ? (code ?? name) : message.split('\n')[0].replace(/\.$/, '');
  return $metadata?.httpStatusCode === undefined ? text : `${$metadata.httpStatusCode} ${name}: ${text}`;
}

const adviceByMessage: readonly (readonly [RegExp, string])[] = [
  [/virtual.host|DomainForbidden/i, 'set AWS_S3_ADDRESSING_STYLE=virtual'],
  [/self.signed|unable to (get|verify)/, 'name the certificate authority in AWS_CA_BUNDLE'],
  [/ExpiredToken|InvalidToken/, 'renew the keys and AWS_SESSION_TOKEN'],
  [/^30\d |AuthorizationHeaderMalformed/, 'check AWS_REGION and AWS_ENDPOINT_URL'],
  [/^4\d\d .*(KMS|encryption)/i, 'check AWS_S3_SSE, AWS_S3_SSE_KMS_KEY_ID and the permissions for that key'],
  [/^403 AccessDenied/, 'check the keys, their permissions, and whether the bucket policy requires AWS_S3_SSE'],
  [/^403 /, 'check the keys, their permissions, and the clock of this machine'],
  [/^(?!\d{3} )/, 'check AWS_ENDPOINT_URL'],
];

function explained(error: SdkError, bucket: string, key: string): Error {
  if (error instanceof UsageError || error instanceof CodedError) return error;
  if (error.name === 'NoSuchBucket') return noBucket(bucket);
  const problem = described(error);
  const message = `s3://${bucket}/${key}: ${problem}`;
  if (error instanceof Damaged) return new Damaged(message);
  const advice = adviceByMessage.find(([pattern]) => pattern.test(problem))?.[1];
  const advised = advice === undefined ? message : `${message}; ${advice}`;
  const status = error.$metadata?.httpStatusCode;
  if (status === undefined) return new CodedError('ConnectFailed', advised);
  return status === 403 ? new CodedError('NoAuth', advised) : new Error(advised);
}
