// `npm run bench`: measures Corral and Apache ZooKeeper in turns on this machine and writes the comparison down.
// Servers alternate on fresh instances; who goes first changes from round to round.

import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { compare, ratiosOf } from './baseline.ts';
import type { Ratios } from './baseline.ts';
import type { BenchCase } from './cases.ts';
import { buildEtcd } from './etcd.ts';
import { checkOpenFiles, machineFacts, machineWarnings } from './machine.ts';
import { measureCase, measureFailOver, measureLife, withFreshServers } from './measure.ts';
import type { LifeRun } from './measure.ts';
import { planOf, usage } from './plan.ts';
import type { Plan } from './plan.ts';
import { pairedIn, render, renderBesideEtcd, renderPairs, runKey, withFigures } from './report.ts';
import type { LoadResult } from './run.ts';
import type { ServerKind, Subject } from './server-process.ts';
import { isWarm } from './stats.ts';

const tell = (line: string): void => void process.stderr.write(`${line}\n`);

function tellRun(kind: ServerKind, one: BenchCase, run: LoadResult): void {
  const rate = Math.round(run.ops / run.seconds).toLocaleString('en-US');
  const cpu = ((run.serverCpuSeconds / run.ops) * 1e6).toFixed(1);
  const share = (run.generatorCpuSeconds / run.seconds).toFixed(2);
  const others = (run.otherCores + run.stealCores).toFixed(2);
  const compiler = isWarm(run) ? '' : `  still compiling: ${(run.compilerCpuSeconds / run.seconds).toFixed(2)} cores`;
  const latency = `p50 ${run.p50Ms.toFixed(2)} ms  p99 ${run.p99Ms.toFixed(2)} ms`;
  tell(
    `  ${kind.padEnd(6)}  ${one.name.padEnd(28)} ${rate.padStart(10)}/s  ${latency}  server ${cpu} us/op  ` +
      `generator ${share} cores  others ${others}${compiler}`,
  );
}

class Benchmark {
  readonly #plan: Plan;
  readonly runs = new Map<string, LoadResult[]>();
  readonly lives = new Map<ServerKind, LifeRun[]>();

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  async round(index: number): Promise<void> {
    const { kinds, life, kills, cases: chosen } = this.#plan;
    const real = (index % 2 === 0 ? kinds : kinds.toReversed()).filter((kind) => kind !== 'canned');
    // The ceiling is no party to the comparison, so one round of it is enough.
    const order = index === 0 ? kinds : real;
    if (chosen.length > 0) tell(`round ${index + 1}: cases`);
    if (chosen.length > 0) for (const kind of order) await this.#cases(kind);
    if (life) tell(`round ${index + 1}: start, memory, recovery`);
    if (life) for (const kind of real) this.#lived(kind, await measureLife(this.#subject(kind), this.#plan.znodes));
    if (kills > 0) tell(`round ${index + 1}: fail-over`);
    if (kills > 0) for (const kind of real) this.#lived(kind, await measureFailOver(this.#subject(kind), kills));
  }

  async #cases(kind: ServerKind): Promise<void> {
    const { timing, cases } = this.#plan;
    await withFreshServers(this.#subject(kind), timing, async (servers) => {
      for (const one of cases) {
        const run = await measureCase(servers, one, timing);
        const key = runKey(kind, one);
        this.runs.set(key, [...(this.runs.get(key) ?? []), run]);
        tellRun(kind, one, run);
      }
    });
  }

  #subject(kind: ServerKind): Subject {
    const { suite, tls, before, settings } = this.#plan;
    const checkout = kind === 'before' ? before : undefined;
    return { kind, size: suite.servers, tls, checkout, settings: kind === 'corral' ? settings : [] };
  }

  #lived(kind: ServerKind, life: LifeRun): void {
    this.lives.set(kind, [...(this.lives.get(kind) ?? []), life]);
    const text = Object.entries(life).map(([key, value]) => `${key} ${value.toFixed(2)}`);
    tell(`  ${kind.padEnd(6)}  ${text.join('  ')}`);
  }
}

function planOrExit(args: string[]): Plan | undefined {
  try {
    return planOf(args);
  } catch (error) {
    tell(`${(error as Error).message}\nnpm run bench -- --help lists the options.`);
    process.exit(2);
  }
}

async function main(): Promise<void> {
  const args = process.argv.slice(2);
  const plan = planOrExit(args);
  if (plan === undefined) return void process.stdout.write(`${usage}\n`);
  checkOpenFiles(Math.max(0, ...plan.cases.map(({ load }) => load.connections)));
  const warnings = await machineWarnings();
  for (const warning of warnings) tell(`warning: ${warning}`);
  const { suite } = plan;
  const { seconds, warmupSeconds } = plan.timing;
  const facts = [
    ...(await machineFacts(plan.kinds)),
    `\`npm run bench${args.length > 0 ? ` -- ${args.join(' ')}` : ''}\`: ${plan.rounds} rounds, ${seconds} s a case ` +
      `after ${warmupSeconds} s of warm-up`,
    ...warnings.map((warning) => `**warning:** ${warning}`),
  ];
  if (plan.kinds.includes('etcd')) {
    tell('building etcd; the first time takes minutes');
    await buildEtcd();
  }
  const benchmark = new Benchmark(plan);
  for (let round = 0; round < plan.rounds; round++) await benchmark.round(round);
  const { runs, lives } = benchmark;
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
  const file = new URL(`../baselines/servers-${suite.servers}${suite.variant}.json`, import.meta.url);
  const baseline = existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as Ratios) : {};
  const verdicts = compare(baseline, ratios);
  for (const { line } of verdicts) tell(line);
  if (savesBaseline) await writeFile(file, `${JSON.stringify({ ...baseline, ...ratios }, undefined, 2)}\n`);
  else if (verdicts.some(({ isSlower }) => isSlower)) process.exitCode = 1;
}

main().then(
  () => process.exit(),
  (error: unknown) => {
    tell(error instanceof Error ? (error.stack ?? error.message) : String(error));
    process.exit(1);
  },
);
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
