// An OpenID provider on loopback, in the role that Kubernetes has for the token of a service account.

import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { freePort } from '../../harness/ports.ts';

export async function startIdentityProvider() {
  const [port, audience] = [await freePort(), 'backup'];
  const issuer = `http://127.0.0.1:${port}`;
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: '1', alg: 'RS256', use: 'sig' }];
  const server = createServer(({ url }, response) => {
    response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` }));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const claims = { iss: issuer, aud: audience, sub: 'corral', exp: Math.floor(Date.now() / 1000) + 7200 };
  const signed = [{ alg: 'RS256', typ: 'JWT', kid: '1' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return {
    token: `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`,
    /** MinIO derives the name of the role from the client id. */
    role: `arn:minio:iam:::role/${createHash('sha1').update(audience).digest('base64url')}`,
    minioEnv: {
      MINIO_IDENTITY_OPENID_CONFIG_URL: `${issuer}/.well-known/openid-configuration`,
      MINIO_IDENTITY_OPENID_CLIENT_ID: audience,
      MINIO_IDENTITY_OPENID_ROLE_POLICY: 'readwrite',
    },
    close: () => server.close().closeAllConnections(),
  };
}
