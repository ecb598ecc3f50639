// The settings of Kerberos.

import { lookupService } from 'node:dns/promises';
import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { Kerberos } from '@corral/security';
import { userMapper } from '../../../../packages/security/src/kerberos/principals.ts';
import { fileWith } from '../security/fixtures.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

const load = (settings: FlatSettings) => loadSettings({ dataDir: '/d', clientPort: 1, ...settings });
const saslId = (settings: FlatSettings): string =>
  userMapper(load(settings).config)({ principal: 'a/h@R', authorizationId: '', defaultRealm: 'R' });

const asked = (look: (kerberos: Kerberos) => Promise<unknown>) => (settings: FlatSettings) => {
  const kerberos = new Kerberos(load(settings));
  return look(kerberos).finally(() => kerberos.close());
};
const memberPrincipal = asked((kerberos) => kerberos.memberPrincipal('127.0.0.1'));

const emptyKeytab = fileWith('\x05\x02');
const realmInError = asked((kerberos) =>
  kerberos.check({ principal: 'a', keytab: emptyKeytab }).catch((error: unknown) => /a@(\w+)/.exec(String(error))?.[1]),
);
const withRealm = (realm: string): string => fileWith(`[libdefaults]\ndefault_realm = ${realm}\n`);
const { hostname } = await lookupService('127.0.0.1', 0);

export const kerberosProofs: Proofs = {
  krb5File: proof({ [withRealm('A')]: 'A', [withRealm('B')]: 'B' }, realmInError),
  krb5Realm: proof({ R: 'a/h', OTHER: 'a/h@R' }, saslId, { 'kerberos.removeRealmFromPrincipal': true }),
  authToLocal: proof({ DEFAULT: 'a/h@R', 'RULE:[2:$2]': 'h/h@R' }, saslId),
  kerberosRemovesHost: proof({ true: 'a@R', false: 'a/h@R', TRUE: 'a/h@R' }, saslId),
  kerberosRemovesRealm: proof({ true: 'a/h', false: 'a/h@R', TRUE: 'a/h@R' }, saslId),
  kerberosCanonicalizes: proof({ true: `zk/${hostname}`, false: 'zk/127.0.0.1' }, memberPrincipal, {
    'quorum.auth.kerberos.servicePrincipal': 'zk/_HOST',
  }),
  quorumServicePrincipal: proof({ 'zk/_HOST@R': 'zk/127.0.0.1@R', 'zk/all': 'zk/all' }, memberPrincipal),
};
