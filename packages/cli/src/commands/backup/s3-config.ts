// The configuration of the S3 client, from the standard AWS variables and the profile.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { S3Client } from '@aws-sdk/client-s3';
import type { PutObjectRequest, S3ClientConfig } from '@aws-sdk/client-s3';
import { loadConfig } from '@smithy/core/config';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { decodePem } from '../../lib/user-input.ts';

type Env = Context['env'];

/** Reads an environment variable and trims it, because secrets created from files often end in a newline. */
const given = (env: Env, name: string): string | undefined =>
  env[name]?.trim() === '' ? undefined : env[name]?.trim();

/** Reads an AWS setting: the first of the environment `variables` that is set, or else `key` in the AWS profile. */
const setting = (env: Env, variables: readonly string[], key: string): Promise<string | undefined> =>
  loadConfig<string | undefined>({
    environmentVariableSelector: () => variables.map((name) => given(env, name)).find((value) => value !== undefined),
    configFileSelector: (profile) => profile[key],
    default: undefined,
  })();

/** Throws UsageError when a variable is invalid. No message repeats a value that may hold a secret. */
export async function s3Config(env: Env): Promise<S3ClientConfig> {
  const region = (await setting(env, ['AWS_REGION', 'AWS_DEFAULT_REGION'], 'region')) ?? 'us-east-1';
  if (!/^[\w-]+$/.test(region))
    throw new UsageError('AWS_REGION or AWS_DEFAULT_REGION is not a region such as eu-west-1');
  const style = (await setting(env, ['AWS_S3_ADDRESSING_STYLE'], 's3.addressing_style')) ?? 'auto';
  if (!['auto', 'path', 'virtual'].includes(style))
    throw new UsageError(`AWS_S3_ADDRESSING_STYLE must be auto, path or virtual, not "${style}"`);
  const [endpoint, credentials] = [endpointOf(env), keysOf(env)];
  // Alibaba OSS and Tencent COS reject path-style S3 URLs; the bucket must be part of the host name.
  const needsVirtual = endpoint !== undefined && /\.(aliyuncs|myqcloud)\.com$/.test(new URL(endpoint).hostname);
  const ca = await authorities(await setting(env, ['AWS_CA_BUNDLE'], 'ca_bundle'));
  const agent = given(env, 'NODE_USE_ENV_PROXY') === '1' ? { proxyEnv: env } : {};
  return {
    ...(endpoint !== undefined && region.includes('_') ? signingOnly(region) : { region }),
    ...(endpoint !== undefined && { endpoint }),
    ...(credentials !== undefined && { credentials }),
    forcePathStyle: style === 'auto' ? !needsVirtual : style === 'path',
    followRegionRedirects: true,
    // Many S3-compatible stores lack the SDK's default checksums. Uploads carry Content-MD5 instead.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
    requestHandler: {
      connectionTimeout: 10_000,
      socketTimeout: 60_000,
      httpAgent: agent,
      httpsAgent: { ...agent, ca },
    },
  };
}

/** The server-side encryption that uploads ask for. Without any, the bucket's default applies. */
export function encryptionOf(env: Env): Pick<PutObjectRequest, 'ServerSideEncryption' | 'SSEKMSKeyId'> {
  const key = given(env, 'AWS_S3_SSE_KMS_KEY_ID');
  const asked = given(env, 'AWS_S3_SSE') ?? (key && 'aws:kms');
  if (asked === undefined) return {};
  const method = (['AES256', 'aws:kms', 'aws:kms:dsse'] as const).find(
    (one) => one.toLowerCase() === asked.toLowerCase(),
  );
  if (method === undefined) throw new UsageError('AWS_S3_SSE must be AES256, aws:kms or aws:kms:dsse');
  if (key === undefined) return { ServerSideEncryption: method };
  if (method === 'AES256')
    throw new UsageError('AWS_S3_SSE_KMS_KEY_ID needs AWS_S3_SSE=aws:kms or aws:kms:dsse, not AES256');
  if (!/^[!-~]+$/.test(key))
    throw new UsageError('AWS_S3_SSE_KMS_KEY_ID contains white space or a character beyond ASCII');
  return { ServerSideEncryption: method, SSEKMSKeyId: key };
}

/** Uses a region only for signing: a private store may have one, such as my_region, that the SDK rejects. */
function signingOnly(signingRegion: string): S3ClientConfig {
  const { config } = new S3Client({ region: 'us-east-1' });
  const authSchemes = [
    { name: 'sigv4', signingName: 's3', signingRegion, disableDoubleEncoding: true, properties: {} },
  ];
  return {
    region: 'us-east-1',
    endpointProvider: (parameters) => ({ ...config.endpointProvider(parameters), properties: { authSchemes } }),
  };
}

function endpointOf(env: Env): string | undefined {
  if (given(env, 'AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') === 'true') return undefined;
  const name = given(env, 'AWS_ENDPOINT_URL_S3') === undefined ? 'AWS_ENDPOINT_URL' : 'AWS_ENDPOINT_URL_S3';
  const url = given(env, name);
  if (url === undefined || (/^https?:\/\/[^/@?#]+(\/[\w.~%=/-]*)?$/.test(url) && URL.canParse(url))) return url;
  throw new UsageError(`${name} must be https://host[:port][/path] or http://host[:port][/path], and nothing more`);
}

/**
 * Static AWS keys from the environment. If unset, the SDK tries a profile, a web identity, and the container or
 * instance role.
 */
function keysOf(env: Env): S3ClientConfig['credentials'] {
  const [accessKeyId, secretAccessKey] = [given(env, 'AWS_ACCESS_KEY_ID'), given(env, 'AWS_SECRET_ACCESS_KEY')];
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw new UsageError('only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set');
  const sessionToken = given(env, 'AWS_SESSION_TOKEN');
  if (!/^[!-~]+$/.test(accessKeyId + (sessionToken ?? '')))
    throw new UsageError('AWS_ACCESS_KEY_ID or AWS_SESSION_TOKEN contains white space or a character beyond ASCII');
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

async function authorities(file: string | undefined): Promise<string | undefined> {
  if (file === undefined) return undefined;
  if (!existsSync(file)) throw new UsageError(`AWS_CA_BUNDLE: there is no file ${file}`);
  const pem = decodePem(await readFile(file));
  if (!pem.includes('-----BEGIN CERTIFICATE'))
    throw new UsageError(`AWS_CA_BUNDLE: ${file} holds no certificate in PEM`);
  return pem;
}
