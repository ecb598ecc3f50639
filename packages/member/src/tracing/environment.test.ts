import { expect, it } from 'vitest';
import { LiveSettings, loadSettings } from '@corral/config';
import { traceExportOf } from './environment.ts';

function resolve(variables: Record<string, string>, settings: Record<string, string> = {}) {
  const warnings: string[] = [];
  const live = new LiveSettings(loadSettings({ dataDir: '/d', clientPort: 1, ...settings }));
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://a.test/otlp/', ...variables };
  return { ...traceExportOf(live, env, (message) => warnings.push(message)), warnings };
}

const standard = {
  OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Bearer%20x',
  OTEL_EXPORTER_OTLP_TRACES_HEADERS: '',
  OTEL_SERVICE_NAME: 'zk',
  OTEL_RESOURCE_ATTRIBUTES: 'service.name=other, Team=a%2Cb',
  OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
  OTEL_TRACES_SAMPLER_ARG: '0.5',
};

it('the standard variables configure tracing', () => {
  expect(resolve(standard)).toEqual({
    url: 'http://a.test/otlp/v1/traces',
    headers: { authorization: 'Bearer x' },
    resource: { 'service.name': 'zk', Team: 'a,b' },
    sampleRate: 0.5,
    warnings: [],
  });
  expect(resolve({ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://b.test/in' }).url).toBe('http://b.test/in');
});

it('settings win, even with their default values, and get no credentials of another collector', () => {
  const settings = { 'otel.endpoint': 'http://b.test', 'otel.serviceName': 'corral', 'otel.sampleRate': '0.01' };
  expect(resolve(standard, settings)).toEqual({
    url: 'http://b.test/v1/traces',
    headers: {},
    resource: { 'service.name': 'corral', Team: 'a,b' },
    sampleRate: 0.01,
    warnings: [],
  });
  expect(resolve({ OTEL_SDK_DISABLED: 'TRUE' }, settings).url).toBeUndefined();
});

it.each([
  ['OTEL_TRACES_EXPORTER', 'none', false],
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc', false],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'http://user:SENTINEL@a.test', false],
  ['OTEL_EXPORTER_OTLP_HEADERS', 'SENTINEL', true],
  ['OTEL_RESOURCE_ATTRIBUTES', 'a=%SENTINEL', true],
  ['OTEL_TRACES_SAMPLER', 'xray', true],
  ['OTEL_BSP_MAX_QUEUE_SIZE', '1', true],
])('%s=%s is named in a warning', (name, value, isOn) => {
  const { url, warnings } = resolve({ [name]: value });
  expect([url !== undefined, warnings]).toEqual([isOn, [expect.stringContaining(name)]]);
  expect(warnings[0]).not.toContain('SENTINEL');
});
