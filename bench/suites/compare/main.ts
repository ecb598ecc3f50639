// `npm run bench`: measures Corral and Apache ZooKeeper in turns on this machine and writes the comparison down.
// Servers alternate on fresh instances; who goes first changes from round to round.

import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asset, store } from '../../../tests/harness/places.ts';
import type { LoadResult } from '../../generator/run.ts';
import { Samples, inTurn } from '../common/samples.ts';
import { whole } from '../common/table.ts';
import { compare, publishedRatios, ratiosOf } from './baseline.ts';
import type { Ratios } from './baseline.ts';
import type { BenchCase } from './cases.ts';
import { buildEtcd } from './etcd.ts';
import { checkOpenFiles, machineFacts, machineWarnings } from './machine.ts';
import { measureCase, measureFailOver, measureLife, warmUp } from './measure.ts';
import type { LifeRun } from './measure.ts';
import { planOf, usage } from './plan.ts';
import type { Plan } from './plan.ts';
import { pairedIn, render, renderBesideEtcd, renderPairs, runKey, withFigures } from './report.ts';
import type { ServerKind, Servers } from './servers.ts';
import { withServers } from './servers.ts';
import { isWarm } from './stats.ts';

const log = (line: string): void => void process.stderr.write(`${line}\n`);

function logRun(kind: ServerKind, one: BenchCase, run: LoadResult): void {
  const rate = whole(run.ops / run.seconds);
  const cpu = ((run.serverCpuSeconds / run.ops) * 1e6).toFixed(1);
  const share = (run.generatorCpuSeconds / run.seconds).toFixed(2);
  const others = (run.otherCores + run.stealCores).toFixed(2);
  const compiler = isWarm(run) ? '' : `  still compiling: ${(run.compilerCpuSeconds / run.seconds).toFixed(2)} cores`;
  const latency = `p50 ${run.p50Ms.toFixed(2)} ms  p99 ${run.p99Ms.toFixed(2)} ms`;
  log(
    `  ${kind.padEnd(6)}  ${one.name.padEnd(28)} ${rate.padStart(10)}/s  ${latency}  server ${cpu} us/op  ` +
      `generator ${share} cores  others ${others}${compiler}`,
  );
}

const runs = new Samples<LoadResult>();
const lives = new Samples<LifeRun, ServerKind>();

async function measureRound(plan: Plan, index: number): Promise<void> {
  const { kinds, cases, timing, tls } = plan;
  const real = inTurn(index, kinds).filter((kind) => kind !== 'canned');
  const phase = async (title: string, order: typeof kinds, work: (servers: Servers) => Promise<void>) => {
    log(`round ${index + 1}: ${title}`);
    for (const kind of order) {
      const checkout = kind === 'before' ? plan.before : undefined;
      const settings = kind === 'corral' ? plan.settings : [];
      await withServers({ kind, size: plan.suite.servers, tls, checkout, settings }, work);
    }
  };
  const measureCases = async (servers: Servers): Promise<void> => {
    await warmUp(servers, timing);
    for (const one of cases) {
      const run = await measureCase(servers, one, timing);
      runs.add(runKey(servers.subject.kind, one), run);
      logRun(servers.subject.kind, one, run);
    }
  };
  const recorded = (measure: typeof measureLife, count: number) => async (servers: Servers) => {
    const life = await measure(servers, count);
    lives.add(servers.subject.kind, life);
    const text = Object.entries(life).map(([key, value]) => `${key} ${value.toFixed(2)}`);
    log(`  ${servers.subject.kind.padEnd(6)}  ${text.join('  ')}`);
  };
  // The canned-reply server only measures the load generator's limit, so it runs in the first round only.
  if (cases.length > 0) await phase('cases', index === 0 ? kinds : real, measureCases);
  if (plan.life) await phase('start, memory, recovery', real, recorded(measureLife, plan.znodes));
  if (plan.kills > 0) await phase('fail-over', real, recorded(measureFailOver, plan.kills));
}

function planOrExit(args: string[]): Plan | undefined {
  try {
    return planOf(args);
  } catch (error) {
    log(`${(error as Error).message}\nnpm run bench -- --help lists the options.`);
    process.exit(2);
  }
}

async function main(): Promise<void> {
  const args = process.argv.slice(2);
  const plan = planOrExit(args);
  if (plan === undefined) return void process.stdout.write(`${usage}\n`);
  checkOpenFiles(Math.max(0, ...plan.cases.map(({ load }) => load.connections)));
  const warnings = await machineWarnings();
  for (const warning of warnings) log(`warning: ${warning}`);
  const { suite } = plan;
  const { seconds, warmupSeconds } = plan.timing;
  const facts = [
    ...(await machineFacts(plan.kinds)),
    `\`npm run bench${args.length > 0 ? ` -- ${args.join(' ')}` : ''}\`: ${plan.rounds} rounds, ${seconds} s a case ` +
      `after ${warmupSeconds} s of warm-up`,
    ...warnings.map((warning) => `**warning:** ${warning}`),
  ];
  if (plan.kinds.includes('etcd')) {
    log('building etcd; the first time takes minutes');
    await buildEtcd();
  }
  for (let round = 0; round < plan.rounds; round++) await measureRound(plan, round);
  const hasThreads = plan.settings.some((setting) => /^threads=(?!0$)/.test(setting));
  const measured = { suite, cases: plan.cases, runs, lives, hasThreads, znodes: plan.life ? plan.znodes : 0 };
  const renderSuite = suite.variant === '-etcd' ? renderBesideEtcd : render;
  const section = (plan.before === undefined ? renderSuite : renderPairs)(measured, facts);
  process.stdout.write(`${section}\n`);
  if (plan.json !== undefined) {
    await writeFile(plan.json, JSON.stringify({ facts, runs: [...runs], lives: [...lives] }, undefined, 2));
  }
  if (plan.out !== undefined) await writeFile(plan.out, withFigures(await readFile(plan.out, 'utf8'), suite, section));
  if (plan.before === undefined) await compareWithBaseline(plan, ratiosOf(plan.cases, runs));
  else if (plan.cases.some((one) => pairedIn(measured, one).verdict === 'slower')) process.exitCode = 1;
}

async function compareWithBaseline({ suite, savesBaseline }: Plan, ratios: Ratios): Promise<void> {
  const file = join(store, `baseline-${suite.servers}${suite.variant}.json`);
  const saved = existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as Ratios) : {};
  if (existsSync(file)) log(`the ratios saved in ${file} replace the published ones`);
  const published = publishedRatios(await readFile(asset('docs/benchmarks.md'), 'utf8'), suite);
  const verdicts = compare({ ...published, ...saved }, ratios);
  for (const { line } of verdicts) log(line);
  if (savesBaseline) await writeFile(file, `${JSON.stringify({ ...saved, ...ratios }, undefined, 2)}\n`);
  else if (verdicts.some(({ isSlower }) => isSlower)) process.exitCode = 1;
}

await main();
