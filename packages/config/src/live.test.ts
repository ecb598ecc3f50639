import { expect, it, vi } from 'vitest';
import { tuningOf } from './replica-options.ts';
import { loadSettings } from './flat-settings.ts';
import { LiveSettings } from './live.ts';

const live = (more = {}): LiveSettings =>
  new LiveSettings(loadSettings({ dataDir: '/d', clientPort: 2181, tickTime: 1000, ...more }, () => undefined));

it('reports the change and how to persist it, and adjusts values as at startup', () => {
  const settings = live();
  expect(settings.change({ logLevel: 'DEBUG', snapCount: ' 1 ', maxSessionTimeout: '-1' })).toEqual({
    changes: [
      { key: 'logLevel', before: 'info', value: 'debug', keep: 'start the server with --log-level debug' },
      { key: 'snapCount', before: null, value: '2', keep: 'write snapCount=2 into the configuration file' },
      expect.objectContaining({ key: 'maxSessionTimeout', value: '20000' }),
    ],
    notices: ['new value: snapCount=1: 1 is too small, 2 is used'],
  });
  expect(settings.list().find(({ key }) => key === 'snapCount')).toMatchObject({
    value: '2',
    started: null,
    hot: true,
  });
});

it('unsets snapCount for an empty value, so that the size of the tree decides again', () => {
  const settings = live({ snapCount: 500 });
  expect(settings.change({ snapCount: '' }).changes).toEqual([
    { key: 'snapCount', before: '500', value: null, keep: 'remove snapCount from the configuration' },
  ]);
  expect(tuningOf(settings.config)).toHaveProperty('snapCount', undefined);
});

it('says when a value has no effect because another setting switches it off', () => {
  const settings = live();
  expect(settings.change({ 'otel.sampleRate': '1', connection_throttle_fill_count: '5' }).notices).toEqual([
    'otel.sampleRate has no effect until otel.endpoint switches it on',
    'connection_throttle_fill_count has no effect until connection_throttle_tokens switches it on',
  ]);
  expect(settings.change({ largeRequestMaxBytes: '9', largeRequestThreshold: '0' }).notices).toEqual([]);
});

it.each([
  [{ minSessionTimeout: '0', maxSessionTimeout: '0' }, 'maxSessionTimeout=0: every session would expire at once'],
  [{ tickTime: '5' }, 'tickTime: needs a restart; write tickTime=VALUE into the configuration file'],
  [{ 'jute.maxbuffer': '5000' }, 'needs a restart; start the server with -Djute.maxbuffer=VALUE'],
  [{ snapcount: '5' }, 'snapcount: unknown setting; did you mean snapCount?'],
  [{ constructor: '5' }, 'constructor: unknown setting'],
  [{ 'a\u001b[2J': '5' }, /^a\\[^\n]+: unknown setting$/],
  [{ request_throttle_stall_time: '5' }, 'has no effect in this version'],
  [{ maxCnxns: 'many' }, 'maxCnxns=many: expected a whole number'],
  [{ maxCnxns: '' }, 'maxCnxns=: expected a whole number'],
  [{ globalOutstandingLimit: '0' }, 'at least 1'],
  [{ minSessionTimeout: '20001' }, 'expected at most maxSessionTimeout=20000'],
])('%j is refused, and a valid value in the same request is not applied', (bad, message) => {
  const settings = live();
  const { config } = settings;
  const follower = vi.fn();
  settings.follow('all', follower);
  expect(() => settings.change({ maxClientCnxns: '7', ...bad })).toThrow(message);
  expect(settings.config).toBe(config);
  expect(follower).not.toHaveBeenCalled();
});

it('never shows a secret, neither its own nor one that it is sent', () => {
  const settings = live({ 'DigestAuthenticationProvider.superDigest': 'root:hidden' });
  expect(JSON.stringify(settings.list())).not.toContain('root:hidden');
  expect(settings.list().find(({ key }) => key.endsWith('superDigest'))?.value).toBe('[secret]');
  for (const key of ['ssl.keyStore.password', 'ssl.keyStore.pasword'])
    expect(() => settings.change({ [key]: 'hidden' })).toThrow(/^(?!.*hidden)/);
});

it('notifies a subscriber only of its settings', () => {
  const settings = live();
  const follower = vi.fn();
  settings.follow(['snapCount'], follower);
  settings.change({ logLevel: 'warn' });
  settings.change({ snapCount: '9' });
  expect(follower.mock.calls).toMatchObject([[{ snapCount: 9, logLevel: 'warn' }, [{ key: 'snapCount' }]]]);
});
