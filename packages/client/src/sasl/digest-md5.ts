// Adapts the DIGEST-MD5 exchange of @corral/protocol to the client's SaslMechanism interface.

import { digestInitiator, saslServices } from '@corral/protocol';
import type { SaslMechanism } from './mechanism.ts';

/** Credentials for DIGEST-MD5. */
export interface DigestMd5Options {
  /** User name. */
  readonly username: string;
  /** Password. It is not sent to the server. */
  readonly password: string;
  /**
   * Name of the service that the digest covers.
   * @default 'zookeeper/zk-sasl-md5'
   */
  readonly digestUri?: string;
  /** Generates the client nonce of each exchange. Override it in tests. */
  readonly clientNonce?: () => string;
}

/** SASL mechanism DIGEST-MD5, for the client option `sasl`. */
export function digestMd5(options: DigestMd5Options): SaslMechanism {
  const { digestUri = saslServices.clients.uri, clientNonce = randomNonce } = options;
  return { start: () => ({ step: digestInitiator(options, digestUri, clientNonce()) }) };
}

function randomNonce(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
