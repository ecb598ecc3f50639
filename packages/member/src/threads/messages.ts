// Messages between the main thread and a client thread, apart from the batches of the core, which travel as plain bytes.

import type { SecureContextOptions } from 'node:tls';
import type { Tls } from '@corral/security';
import type { TlsMode, TlsInfo } from '../net/tls.ts';

export interface ThreadData {
  readonly versions: SharedArrayBuffer;
  readonly transit: SharedArrayBuffer;
  readonly tickMs: number;
}

export type ToThread =
  | Uint8Array
  /** Hands a socket to the client thread, which replies with the outcome of the TLS handshake, if there is one. */
  | { readonly kind: 'take'; readonly serial: number; readonly fd: number; readonly tlsMode: TlsMode | 'plain' }
  /** Aborts a pending handshake. */
  | { readonly kind: 'abort'; readonly serial: number }
  /** The TLS settings for subsequent handshakes. */
  | {
      readonly kind: 'tls';
      readonly tls: Omit<Tls, 'context' | 'contextOptions' | 'revokes'>;
      readonly options: SecureContextOptions;
    }
  | { readonly kind: 'stop' };

/** A cached read that stands for `weight` reads. */
export interface SampledRead {
  readonly serial: number;
  readonly opcode: number;
  readonly path: string;
  readonly weight: number;
}

export type ToMain =
  | Uint8Array
  | { readonly kind: 'sampled'; readonly reads: readonly SampledRead[] }
  | { readonly kind: 'ready' }
  | Outcome;

export type Outcome =
  | { readonly kind: 'opened'; readonly serial: number; readonly tlsInfo: TlsInfo }
  /** The handshake failed and the socket is closed. `reason` is undefined if the client sent nothing. */
  | { readonly kind: 'failed'; readonly serial: number; readonly reason: string | undefined };
