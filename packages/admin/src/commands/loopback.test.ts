import type { FastifyRequest } from 'fastify';
import { expect, it } from 'vitest';
import { answerFourLetterWord } from '@corral/member';
import { channelOf } from '../api/web/channel.ts';
import { buildAdminApp } from './admin-server.ts';
import { fakeStatus } from '../../../member/src/status/testing/fake-status.ts';

async function statusOf(argv: string[], remoteAddress: string, headers = {}): Promise<number> {
  await using app = await buildAdminApp(fakeStatus(argv), {});
  return (await app.inject({ url: '/commands/connections', remoteAddress, headers })).statusCode;
}

it.each([
  ['127.0.0.1', [], true],
  ['127.0.0.6', [], false],
  ['::ffff:127.0.0.6', [], false],
  ['::6', [], false],
  ['127.0.0.1', ['-Dadmin.trustLoopback=false'], false],
  ['::1', ['-Dadmin.trustLoopback=false'], false],
])('commands, words and the API agree whether %s is local with %j', async (remoteAddress, argv, isLocal) => {
  expect(await statusOf(argv, remoteAddress)).toBe(isLocal ? 200 : 401);
  const facts = fakeStatus(argv);
  const callerAddress = remoteAddress.includes(':') ? `[${remoteAddress}]:1` : `${remoteAddress}:1`;
  expect([...answerFourLetterWord('crst', facts, { callerAddress })].join()).toContain(isLocal ? 'reset' : 'whitelist');
  const channel = () =>
    channelOf({ socket: { remoteAddress }, headers: {} } as unknown as FastifyRequest, facts.config);
  if (isLocal) expect(channel().isLocal).toBe(true);
  else expect(channel).toThrow('only over HTTPS');
});

it.each([
  ['192.0.2.1', { 'x-forwarded-for': '127.0.0.1' }],
  ['127.0.0.6', { 'x-forwarded-for': '127.0.0.1' }],
  ['127.0.0.1', { 'x-forwarded-for': '127.0.0.6' }],
  ['127.0.0.1', { 'x-forwarded-for': '192.0.2.1:4711' }],
  ['127.0.0.1', { 'x-real-ip': '192.0.2.1' }],
])('a trusted proxy at %s makes no caller local with %j', async (peer, headers) => {
  expect(await statusOf(['-DIPAuthenticationProvider.usexforwardedfor=true'], peer, headers)).toBe(401);
});
