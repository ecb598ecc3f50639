// The settings of SASL, for clients and between members, and of session passwords.

import type { FlatSettings } from '@corral/config';
import { errorCodes } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { usersFileLine } from '@corral/security';
import { apachePassword } from '../../../../packages/core/src/sessions/session-id.ts';
import type { TestClient } from '../../../../packages/core/src/testing/test-client.ts';
import { fileWith, jaas, started } from '../security/fixtures.ts';
import { call, memberSasl } from '../security/peers.ts';
import { logIn } from '../security/sasl-login.ts';
import { WireClient } from '../wire.ts';
import { replicaOf } from './core.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

const { AuthFailed, NoAuth, InvalidAcl, SessionClosedRequireAuth } = errorCodes;
const users = jaas({ Server: 'user_bob="secret"', Other: 'user_bob="other"' });
const [jaasFile] = Object.values(users);
const usersFile = (password: string): string => fileWith(usersFileLine({ username: 'bob', password }));
const provider = (name: string): string => `org.apache.zookeeper.server.auth.${name}AuthenticationProvider`;

const asked = (look: (client: TestClient) => unknown) => (settings: FlatSettings) =>
  look(replicaOf(settings).connect());
const asBob = asked((client) => logIn(client, 'bob', 'secret'));
const anonymously = asked((client) => client.exists('/').err);
const createFor = (client: TestClient, scheme: string, id: string): number =>
  client.create(`/${scheme}`, { acl: [{ perms: 31, id: { scheme, id } }] }).err;

const readsNodeOfAnn = (user: string) =>
  asked((client) => {
    createFor(client, 'sasl', 'ann');
    return logIn(client, user, 'secret') || client.getData('/sasl').err;
  });

const sections = jaas({
  QuorumServer: 'user_zk="pw"',
  QuorumLearner: 'username="zk" password="pw"',
  Other: 'user_zk="other" username="zk" password="other"',
});
const optional = { ...memberSasl, ...sections, 'quorum.auth.serverRequireSasl': false };
const accepts = (caller: FlatSettings) => async (settings: FlatSettings) =>
  (await call(caller, settings)) === 'received';
const isReceived = async (settings: FlatSettings): Promise<boolean> =>
  (await call(settings, memberSasl)) === 'received';

/** Two results: a new session gets ZooKeeper's predictable password; that password resumes the session. */
async function usesApachePassword(settings: FlatSettings): Promise<boolean[]> {
  await using running = await started(settings);
  const { sessionId, password: given } = await running.client();
  const password = apachePassword(sessionId as SessionId);
  const resumes = await WireClient.resumes(running.server.port, { sessionId, password });
  return [Buffer.from(password).equals(given), resumes];
}

export const saslProofs: Proofs = {
  sessionPasswords: proof({ keyed: [false, false], either: [false, true], apache: [true, true] }, usesApachePassword),
  usersFile: proof({ [usersFile('secret')]: 0, [usersFile('other')]: AuthFailed }, asBob),
  jaasFile: proof({ [jaasFile]: 0, [fileWith('')]: 'declined' }, asBob),
  saslSection: proof({ Server: 0, Other: AuthFailed }, asBob, users),
  authProviders: proof(
    { [provider('SASL')]: [0, InvalidAcl], [provider('X509')]: [InvalidAcl, 0] },
    asked((client) => [createFor(client, 'sasl', 'ann'), createFor(client, 'x509', 'CN=ann')]),
  ),
  requiresSasl: proof({ true: SessionClosedRequireAuth, false: 0 }, anonymously, users),
  requiredScheme: proof({ sasl: SessionClosedRequireAuth, none: 0 }, anonymously, users),
  allowSaslFailedClients: proof(
    { true: ['declined', false], false: [AuthFailed, true] },
    asked((client) => [logIn(client, 'bob', 'guess'), client.isClosed]),
    users,
  ),
  saslSuperUsers: proof({ bob: 0, bo: NoAuth }, readsNodeOfAnn('bob'), users),
  saslSuperPassword: proof({ secret: 0, other: AuthFailed }, readsNodeOfAnn('super')),
  saslAnyUser: proof({ ann: 0, anyone: NoAuth }, readsNodeOfAnn('bob'), users),
  quorumSasl: proof({ true: true, false: false }, accepts(memberSasl), sections),
  quorumSaslDials: proof({ true: true, false: false }, isReceived, optional),
  quorumSaslRequired: proof({ true: false, false: true }, accepts({}), optional),
  quorumLearnerSection: proof({ QuorumLearner: true, Other: false }, isReceived, optional),
  quorumServerSection: proof({ QuorumServer: true, Other: false }, accepts(memberSasl), optional),
};
