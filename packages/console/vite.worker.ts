// Leaves out of the explorer's worker what it never runs or shows. Both builds use this. tests/browser/explorer-worker
// checks that the result plays every scenario exactly as the simulator in Node does.

import { Visitor } from 'vite';
import type { ESTree, Plugin } from 'vite';

interface Omission {
  readonly files: RegExp;
  /** Whether to leave out a call, given the source text of its callee. */
  readonly callee: RegExp;
}

/** Each of these calls becomes `undefined`, and the bundler then drops the code that only they need. */
const omissions: readonly Omission[] = [
  // The servers' logs: a scenario has no reader for them.
  { files: /core\/src\//, callee: /(\.#?note|\.noteOnce|^logLearner|^logDisconnect)$/ },
  { files: /core\/src\/zab\//, callee: /^RepeatedNotes$|\brepeated\.(write|try)$/ },
  { files: /core\/src\/zab\/election\/port\/mesh\.ts$/, callee: /^LogThrottle$|^this\.#log\.\w+$/ },
  // What a server measures and records for its metrics and its console.
  { files: /core\/src\//, callee: /\bprobe\??\.measured$|^DecisionTrace$|^this\.trace\.add$/ },
  // The audit log: the simulator's host asks for none.
  { files: /core\/src\/pipeline\/context\/new-context\.ts$/, callee: /^Audit$/ },
  // The lines of the transcript, which only a terminal prints.
  { files: /sim\/src\/scenario\//, callee: /\btranscript\.(log|statement)$|^this\.#sent$/ },
  // ClickHouse Keeper's writes: no statement sends one.
  { files: /core\/src\/pipeline\/keeper\/prepare\.ts$/, callee: /^prepareAll$/ },
];

const omitCalls = ({ files, callee }: Omission): Plugin => ({
  name: 'omit-calls',
  transform: {
    filter: { id: files },
    handler(code) {
      let [kept, end] = ['', 0];
      const visit = (call: ESTree.CallExpression | ESTree.NewExpression): void => {
        if (call.start < end || !callee.test(code.slice(call.callee.start, call.callee.end))) return;
        kept += `${code.slice(end, call.start)}undefined`;
        end = call.end;
      };
      new Visitor({ CallExpression: visit, NewExpression: visit }).visit(this.parse(code));
      return kept + code.slice(end);
    },
  },
});

/** The explorer prints only the names of the simulator's rules and of error codes. Their sentences are for the docs. */
const omitSentences: Plugin = {
  name: 'omit-sentences',
  enforce: 'pre',
  transform: {
    filter: { id: /(ghost\/rules|protocol\/src\/base\/errors)\.ts$/ },
    handler: (code) => code.replaceAll(/\b(when|says|meaning):\s+(('[^']*'|"[^"]*")( \+\s+)?)+,?/g, ''),
  },
};

/** Only random runs report their coverage points. The calls stay, because some of their conditions have effects. */
const omitCoveragePoints: Plugin = {
  name: 'omit-coverage-points',
  enforce: 'pre',
  transform: {
    filter: { id: /sim\/src\// },
    handler: (code) => code.replaceAll(/\.mark\(\s*('[^']*'|"[^"]*")/g, ".mark(''"),
  },
};

export const workerPlugins = (): Plugin[] => [omitSentences, omitCoveragePoints, ...omissions.map(omitCalls)];
