// `corral sim --play`: an interactive simulator that runs each typed statement and prints the resulting events.

import { createInterface } from 'node:readline';
import { Lab, ScenarioError } from '@corral/sim';
import type { Context } from '../../lib/context.ts';
import { linesOf } from '../../lib/lines.ts';
import { tableText } from '../../lib/text-table.ts';

/** After this many events without output, the ensemble is idle except for heartbeats. */
const quietEventsMax = 5000;

const help = `Enter     run until the next event
back      undo the last line; back 3 undoes three
state     show the state of every server
quit
Everything else is a statement of the scenario language:
${Lab.statements.map((usage) => `  ${usage}`).join('\n')}`;

/** Reads statements until the input ends. @throws ScenarioError when `boot` names no servers */
export async function playLab(boot: string, context: Context): Promise<void> {
  const { stdout, terminal } = context;
  const lab = new Lab(boot);
  const checkpoints: number[] = [];
  const print = (lines: readonly string[]): void => lines.forEach((line) => stdout.write(`    ${line}\n`));
  const execute = (line: string): void => {
    const [, word, count = '1'] = /^(back|state|help)(?: (\d+))?$/.exec(line) ?? [];
    if (word === 'help') stdout.write(`${help}\n`);
    else if (word === 'state') stdout.write(`${describe(lab)}\n`);
    else if (word === 'back') {
      const [checkpoint = 0] = checkpoints.splice(-Number(count));
      lab.back(checkpoint);
      stdout.write(`${describe(lab)}\n`);
    } else {
      checkpoints.push(lab.checkpoint);
      print(line === '' ? next(lab) : lab.do(line));
    }
    const { violation } = lab.state;
    if (violation !== undefined) stdout.write(`The simulation stopped on an invariant violation: ${violation}\n`);
  };
  const input = terminal === undefined ? undefined : createInterface({ ...terminal, terminal: true, prompt: '> ' });
  if (input !== undefined)
    stdout.write(`${describe(lab)}\nType help for the commands, or press Enter for the next event.\n`);
  input?.prompt();
  for await (const line of input ?? linesOf(context.stdin)) {
    if (input === undefined) stdout.write(`> ${line}\n`);
    if (line.trim() === 'quit') break;
    try {
      execute(line.trim());
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      context.stderr.write(`${error.message}\n`);
    }
    input?.prompt();
  }
  input?.close();
}

/** Advances the simulation until an event produces output. */
function next(lab: Lab): readonly string[] {
  for (let events = 0; events < quietEventsMax; events++) {
    const output = lab.step();
    if (output.length > 0) return output;
  }
  return ['nothing new: only heartbeats'];
}

function describe({ state }: Lab): string {
  const rows = state.servers.map(({ name, role, epoch, isServing, applied, durable }) => {
    if (role === undefined) return [name, 'down', '', '', '', durable];
    return [name, role, `${epoch}`, isServing ? 'yes' : 'no', applied, durable];
  });
  const text = tableText([['server', 'role', 'epoch', 'serves', 'in memory to', 'on disk to'], ...rows]);
  return `${text}committed to ${state.decided}, after ${state.now} ms`;
}
