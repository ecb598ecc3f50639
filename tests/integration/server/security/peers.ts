// The network of a member without its core: a test sees exactly the bytes that a core would.

import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import type { PeerPort } from '@corral/core';
import { memberParts } from '@corral/member';
import { JuteWriter, writeInitialMessage } from '@corral/protocol';
import { Security } from '@corral/security';
import type { PeerConnection } from '../../../../packages/member/src/net/peer-connection.ts';
import { PeerNetwork } from '../../../../packages/member/src/net/peer-network.ts';
import { until } from '../../../harness/wait.ts';
import { freePorts } from '../../../harness/ports.ts';
import { jaas, keptLog, stores } from './fixtures.ts';

const out = new JuteWriter();
writeInitialMessage(out, { form: 'v1', sid: 2, addresses: [{ host: 'h', port: 1 }] });
export const greeting = Buffer.from(out.toBytes());
const question = Buffer.from('a message of the caller');

export const memberTls = { sslQuorum: true, ...stores('ssl.quorum') };
export const memberLogin = (username = 'zk', password = 'pw'): FlatSettings =>
  jaas({ QuorumServer: 'user_zk="pw"', QuorumLearner: `username="${username}" password="${password}"` });
export const memberSasl = {
  ...memberLogin(),
  'quorum.auth.enableSasl': true,
  'quorum.auth.learnerRequireSasl': true,
  'quorum.auth.serverRequireSasl': true,
};

export class Peer implements Disposable {
  readonly network: PeerNetwork;
  readonly #security: Security;
  #stopWatching: (() => void) | undefined;
  readonly failures: string[] = [];
  received = Buffer.alloc(0);
  opened = 0;
  ended = 0;

  /** `speak` is called for every new connection. */
  constructor(settings: FlatSettings, speak: (connection: PeerConnection) => void = () => undefined) {
    const member = { standaloneEnabled: false, 'server.1': '127.0.0.1:1:2', 'quorum.allowedAddresses': 'any' };
    const loaded = loadSettings(
      { dataDir: '/d', clientPort: 3, cnxTimeout: 300_000, ...member, ...settings },
      () => '1',
    );
    this.#security = new Security(loaded);
    const { network } = memberParts(loaded, loaded.ensemble!, new Map(), this.#security);
    network.known.setMembers(['127.0.0.1']);
    this.network = new PeerNetwork(network, {
      opened: (connection) => {
        this.opened++;
        speak(connection);
      },
      received: (_, bytes) => (this.received = Buffer.concat([this.received, bytes])),
      drained: () => undefined,
      closed: () => this.ended++,
      dialFailed: () => this.ended++,
      refused: (_, reason) => this.failures.push(reason),
      handshakeFailed: (_, reason) => this.failures.push(reason),
    });
  }

  async listen(port: PeerPort): Promise<number> {
    const [number] = await freePorts(1);
    await this.network.listen(port, '127.0.0.1', number);
    return number;
  }

  async watchFiles(): Promise<void> {
    this.#stopWatching = this.#security.start((await keptLog()).logger);
  }

  [Symbol.dispose](): void {
    this.#stopWatching?.();
    this.network.close();
    this.#security.close();
  }
}

/** One member calls another: `received` if the message arrives as it was sent, otherwise the reasons that they log. */
export async function call(from: FlatSettings, to: FlatSettings, port: PeerPort = 'quorum'): Promise<string> {
  const messages = port === 'election' ? [greeting, question] : [question];
  using caller = new Peer(from, (connection) => messages.forEach((message) => connection.send(message)));
  using listener = new Peer(to);
  caller.network.dial(1, port, [{ host: '127.0.0.1', port: await listener.listen(port) }]);
  const isReceived = (): boolean => listener.received.equals(Buffer.concat(messages));
  await until(() => isReceived() || listener.failures.length > 0);
  if (isReceived()) return 'received';
  if (listener.opened === 0) await until(() => caller.ended > 0);
  return [...listener.failures, ...caller.failures].join('; ');
}
