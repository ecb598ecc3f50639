// The Overview page: members, alerts and load.

import type { RouteOutput, Samples } from '@corral/api';
import { api } from '../api/client.ts';
import { useRefresh } from '../api/events.ts';
import { formatBytes, formatCount, formatDuration } from '../format.ts';
import { link, linkWith, route } from '../router.ts';
import { titles } from '../strings/frame.ts';
import { checks, levels, t } from '../strings/overview.ts';
import { Chart } from '../ui/chart.tsx';
import type { ChartProps } from '../ui/chart.tsx';
import { Badge, Card, Facts, Page } from '../ui/layout.tsx';
import { useLoad } from '../ui/load.ts';
import { Safe } from '../ui/safe.tsx';
import { Loaded } from '../ui/states.tsx';
import { MemberRing, quorumText } from './members.tsx';
import './page.css';
import { RangeSwitch, useSamples } from './samples.tsx';
import { Sparkline } from './sparkline.tsx';
import { alertText } from './wording.ts';

type Overview = RouteOutput<'GET /overview'>;

const isDetailed = (): boolean => route.value.params['charts'] === 'full';

export function OverviewPage() {
  const overview = useLoad((signal) => api('GET /overview', {}, signal), []);
  const samples = useSamples();
  useRefresh(overview.reload);
  return (
    <Page title={titles.overview}>
      <Loaded of={overview}>{(value) => <State {...value} />}</Loaded>
      <div class="heading">
        <h2 class="grow">{t.load}</h2>
        <a href={linkWith({ charts: isDetailed() ? undefined : 'full' })}>
          {isDetailed() ? t.plainCharts : t.fullCharts}
        </a>
        <RangeSwitch />
      </div>
      <Loaded of={samples}>{(value) => <Charts samples={value} />}</Loaded>
    </Page>
  );
}

function State({ ensemble, alerts, ...state }: Overview) {
  const epoch = ensemble.members.find(({ isSelf }) => isSelf)?.epoch ?? null;
  return (
    <>
      <Facts
        large
        rows={[
          [t.nodes, formatCount(state.nodes)],
          [t.data, formatBytes(state.dataBytes)],
          [t.sessions, formatCount(state.sessions)],
          [t.watches, formatCount(state.watches)],
          [t.uptime, formatDuration(state.uptimeMs)],
        ]}
      />
      <div class="grid">
        <Card title={t.ensemble} hint={quorumText(ensemble)} actions={<a href={link('cluster')}>{titles.cluster}</a>}>
          <MemberRing ensemble={ensemble} />
          <p class="muted">
            {epoch === null ? t.positionWithoutEpoch(state.zxid) : t.position(String(epoch), state.zxid)}
          </p>
        </Card>
        <Card title={t.alerts} hint={t.alertsHint}>
          <Alerts alerts={alerts} />
        </Card>
      </div>
    </>
  );
}

const tones = { problem: 'bad', warning: 'warn', ok: 'good' } as const;

function Alerts({ alerts }: Pick<Overview, 'alerts'>) {
  const worstFirst = Object.keys(tones).flatMap((level) => alerts.filter((alert) => alert.level === level));
  return (
    <ul class="alerts scroll" tabIndex={0} aria-label={t.alerts}>
      {worstFirst.map((alert) => {
        const [text, advice] = alertText(alert);
        return (
          <li>
            <Badge tone={tones[alert.level]}>{levels[alert.level]}</Badge>
            <div>
              <strong>{t.check(checks[alert.check])}</strong>
              <Safe text={text} max={2000} />
              {advice && <p class="muted">{advice}</p>}
            </div>
          </li>
        );
      })}
    </ul>
  );
}

function Charts({ samples }: { readonly samples: Samples }) {
  const one = (label: string, values: number[]) => ({ label, series: [{ label, values }] });
  const percentiles = [
    { label: 'p50', values: samples.p50Ms },
    { label: 'p99', values: samples.p99Ms },
  ];
  const charts: Omit<ChartProps, 'times'>[] = [
    one(t.ops, samples.opsPerSecond),
    { label: t.latency, series: percentiles, format: formatDuration },
    one(t.outstanding, samples.outstanding),
    one(t.connections, samples.connections),
  ];
  // Chart needs uPlot, which doubles this page's download, so use Sparkline until the user asks for detail.
  const Lines = isDetailed() ? Chart : Sparkline;
  return (
    <div class="grid charts">
      {charts.map((chart) => (
        <Card title={chart.label}>
          <Lines {...chart} times={samples.time} height={140} />
        </Card>
      ))}
    </div>
  );
}
