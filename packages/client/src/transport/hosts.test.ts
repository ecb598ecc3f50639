import { expect, it, vi } from 'vitest';
import { FakeEnsemble } from '../testing/fake-ensemble.ts';
import { rejection, start } from '../testing/setup.ts';

function withSlowNames() {
  const ensemble = new FakeEnsemble();
  const answers: (() => void)[] = [];
  const resolve = vi
    .spyOn(ensemble, 'resolve')
    .mockImplementation((host) =>
      host.startsWith('slow') ? new Promise((done) => answers.push(() => done([host]))) : Promise.resolve([host]),
    );
  return { ensemble, answers, resolve };
}

it.each(['good,slow1,slow2', 'slow1,good,slow2', 'slow1,slow2,good'])(
  'slow names delay no other: %s',
  async (hosts) => {
    const { ensemble, resolve } = withSlowNames();
    const { client, clock } = start(ensemble, hosts);
    await clock.advance(150);
    expect(client.state).toBe('connected');
    expect(resolve).toHaveBeenCalledTimes(3);
  },
);

it.each(['server', 'name'])('a refusing server and a slow name: connects when the %s is back', async (what) => {
  const { ensemble, answers } = withSlowNames();
  ensemble.behaviors.set('good', 'refuses');
  const { client, clock } = start(ensemble, 'slow,good', { attemptTimeout: 10_000 });
  const connected = client.connect({ failFast: true });
  await clock.advance(2000);
  if (what === 'server') ensemble.behaviors.clear();
  else answers[0]();
  await clock.advance(700);
  expect(client.state).toBe('connected');
  await connected;
});

it.each(['slow', 'slow,slow2,good'])('a round ends although a lookup hangs: %s', async (hosts) => {
  const { ensemble } = withSlowNames();
  ensemble.behaviors.set('good', 'refuses');
  const { client, clock } = start(ensemble, hosts, { attemptTimeout: 1000, retry: () => null });
  const error = rejection(client.connect());
  await clock.advance(2000);
  expect((await error).message).toContain('slow:2181: the host name did not resolve within 1000 ms');
});
