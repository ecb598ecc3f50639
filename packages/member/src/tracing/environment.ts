// Combines the `otel.*` settings with the standard OTEL_* variables. A setting wins over a variable. An invalid variable
// gets a warning and is ignored, as OpenTelemetry specifies. Its value is never logged: it may hold a secret.

import { parseHeaders } from '@corral/config';
import type { LiveSettings } from '@corral/config';

export interface TraceExport {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly resource: Readonly<Record<string, string>>;
  readonly sampleRate: number;
}

type Environment = Readonly<Record<string, string | undefined>>;
type Warn = (message: string) => void;

const supported =
  /^OTEL_(SDK_DISABLED|SERVICE_NAME|RESOURCE_ATTRIBUTES|TRACES_(EXPORTER|SAMPLER(_ARG)?)|EXPORTER_OTLP_(TRACES_)?(ENDPOINT|HEADERS|PROTOCOL))$/;

class Variables {
  /** Environment variables by name. An empty variable counts as unset. */
  readonly values: ReadonlyMap<string, string>;
  readonly warn: Warn;

  constructor(env: Environment, warn: Warn) {
    const names = Object.keys(env).filter((name) => name.startsWith('OTEL_') && (env[name] ?? '').trim() !== '');
    this.values = new Map(names.map((name) => [name, env[name]!.trim()]));
    this.warn = warn;
  }

  /** The name of an exporter option: the one for traces if it is set, or else the general one. */
  option(suffix: string): string {
    const specific = `OTEL_EXPORTER_OTLP_TRACES_${suffix}`;
    return this.values.has(specific) ? specific : `OTEL_EXPORTER_OTLP_${suffix}`;
  }

  keyword(name: string): string | undefined {
    return this.values.get(name)?.toLowerCase();
  }

  parsed<T>(name: string, expected: string, parse: (text: string) => T | undefined): T | undefined {
    const text = this.values.get(name);
    if (text === undefined) return undefined;
    const value = parse(text);
    if (value === undefined) this.warn(`${name} is ignored: expected ${expected}`);
    return value;
  }
}

/** Reads the trace export options from the settings and OTEL_* variables. Undefined when tracing is off. */
export function traceExportOf(settings: LiveSettings, env: Environment, warn: Warn): TraceExport | undefined {
  const { otelEndpoint, otelHeaders, otelServiceName, otelSampleRate } = settings.config;
  const variables = new Variables(env, warn);
  const standardUrl = endpointOf(variables);
  const url = otelEndpoint ?? standardUrl;
  if (url === undefined) return undefined;
  const obstacle = obstacleOf(variables, otelEndpoint !== undefined);
  if (obstacle !== undefined) return void warn(`tracing is off: ${obstacle}`);
  const ignored = [...variables.values.keys()].filter((name) => !supported.test(name));
  if (ignored.length > 0) warn(`unsupported OpenTelemetry variables are ignored: ${ignored.join(', ')}`);

  const rows = settings.list();
  const isSet = (name: string): boolean => rows.some(({ key, source }) => key === name && source !== 'default');
  const pairs = 'name=value pairs separated by commas, with percent-encoded values';
  const resource = variables.parsed('OTEL_RESOURCE_ATTRIBUTES', pairs, parseAttributes);
  const standardName = variables.values.get('OTEL_SERVICE_NAME') ?? resource?.['service.name'] ?? otelServiceName;
  // Send the headers from OTEL_* variables only to the collector that they were set for: they may hold credentials.
  const isSameCollector = standardUrl === url || !variables.values.has(variables.option('ENDPOINT'));
  const headers = isSameCollector ? variables.parsed(variables.option('HEADERS'), pairs, parseHeaders) : undefined;
  return {
    url,
    headers: { ...headers, ...parseHeaders(otelHeaders?.reveal() ?? '') },
    resource: { ...resource, 'service.name': isSet('otel.serviceName') ? otelServiceName : standardName },
    sampleRate: isSet('otel.sampleRate') ? otelSampleRate : (sampleRateOf(variables) ?? otelSampleRate),
  };
}

function endpointOf(variables: Variables): string | undefined {
  const name = variables.option('ENDPOINT');
  return variables.parsed(name, 'an http or https URL without a user, a password or a query', (text) => {
    if (!/^https?:\/\/[^@?#]+$/i.test(text) || !URL.canParse(text)) return undefined;
    const { href } = new URL(text);
    return name.includes('_TRACES_') ? href : `${href.replace(/\/+$/, '')}/v1/traces`;
  });
}

function obstacleOf(variables: Variables, hasOwnEndpoint: boolean): string | undefined {
  if (variables.keyword('OTEL_SDK_DISABLED') === 'true') return 'OTEL_SDK_DISABLED is true';
  if (hasOwnEndpoint) return undefined;
  if (!/\botlp\b/.test(variables.keyword('OTEL_TRACES_EXPORTER') ?? 'otlp'))
    return 'OTEL_TRACES_EXPORTER does not list otlp';
  const protocol = variables.option('PROTOCOL');
  return variables.keyword(protocol) === 'grpc'
    ? `${protocol} is grpc, but only http/protobuf is supported`
    : undefined;
}

function sampleRateOf(variables: Variables): number | undefined {
  const ratioOf = (text: string): number | undefined =>
    Number(text) >= 0 && Number(text) <= 1 ? Number(text) : undefined;
  return variables.parsed('OTEL_TRACES_SAMPLER', 'always_on, always_off or traceidratio', (text) => {
    const sampler = text.toLowerCase().replace(/^parentbased_/, '');
    if (sampler === 'traceidratio')
      return variables.parsed('OTEL_TRACES_SAMPLER_ARG', 'a number from 0 to 1', ratioOf) ?? 1;
    return sampler === 'always_on' ? 1 : sampler === 'always_off' ? 0 : undefined;
  });
}

function parseAttributes(list: string): Record<string, string> | undefined {
  const attributes = new Map<string, string>();
  for (const pair of list.split(',').filter((one) => one.trim() !== '')) {
    const match = /^([^=]+)=(.*)$/.exec(pair.trim());
    if (match === null) return undefined;
    try {
      attributes.set(decodeURIComponent(match[1].trim()), decodeURIComponent(match[2].trim()));
    } catch {
      return undefined;
    }
  }
  return Object.fromEntries(attributes);
}
