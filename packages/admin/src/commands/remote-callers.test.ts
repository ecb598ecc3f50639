import { expect, test } from 'vitest';
import { fakeStatus } from '../../../member/src/status/testing/fake-status.ts';
import { buildAdminApp } from './admin-server.ts';

function statusWith(adminCertificates: 'members' | 'clients') {
  const facts = fakeStatus();
  const security = { ...facts.security, servesClientsAs: (host: string) => host === 'balancer.example' };
  return { ...facts, security, config: { ...facts.config, adminAddress: '::', adminCertificates } };
}

test.each([
  ['members', 200],
  ['clients', 403],
] as const)('with the certificates of %s, a new route answers another machine with %i', async (setting, status) => {
  await using app = await buildAdminApp(statusWith(setting), { extend: (own) => void own.get('/new', () => 'data') });
  expect((await app.inject({ url: '/new', remoteAddress: '192.0.2.1' })).statusCode).toBe(status);
  expect((await app.inject({ url: '/new' })).statusCode).toBe(200);
});

test.each([
  ['members', 'balancer.example', true],
  ['clients', 'balancer.example', false],
  ['clients', 'rebound.example', true],
] as const)('with the certificates of %s, the host %s is unknown: %s', async (setting, host, isUnknown) => {
  await using app = await buildAdminApp(statusWith(setting));
  const { body } = await app.inject({ url: '/commands/cons', headers: { host } });
  expect(body.includes('Unknown host')).toBe(isUnknown);
});
