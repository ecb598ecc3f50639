import { mkdirSync, writeFileSync } from 'node:fs';
import { createAuthority, issue, keyStoreOf, revocationList } from '@corral/server/authority';
import { linkOf } from '@corral/sim';

// As `corral certs init` and `issue`, but valid from 2020 for longer than the 9,999 days that they allow.
const [days, from] = [2_000_000, Date.UTC(2020, 0)];
const authority = await createAuthority(days, from);
const server = await issue(authority, { name: 'server', hosts: ['127.0.0.1'], days }, from);
mkdirSync('certs');
writeFileSync('certs/ca.key', authority.key);
writeFileSync('certs/ca.pem', authority.cert);
writeFileSync('certs/crl.pem', await revocationList(authority, []));
writeFileSync('certs/issued.pem', server.cert);
writeFileSync('certs/server.pem', keyStoreOf(server));

const scenario = '# A failover\nboot A B C\nsettle\nputs 2\nkill C\nelect B\nsettle\nexpect one leader within 20s\n';
writeFileSync('failover.scenario', scenario);
writeFileSync('failover.link', linkOf(scenario.split('\n').slice(1, -1)));
