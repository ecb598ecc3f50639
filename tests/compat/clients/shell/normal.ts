// Removes the parts of a shell's output that depend on the moment or on Java, before two outputs are compared.

/** Lines of libraries that zkCli runs on: the logger's and the line editor's. */
const libraryLines = [
  /^SLF4J\(.*\n/gm,
  /^.* org\.jline\.utils\.Log logr\nWARNING: Unable to create a system terminal.*\n/gm,
  /^JLine support is (en|dis)abled\n/gm,
];

const eventLine = /(WatchedEvent state:\S+ type:\S+ path:.* zxid: -?\d+)\n|WATCHER::\n/g;

/** Output of a shell, and its exit code. */
export interface Printed {
  out: string;
  err: string;
  code: number | null;
}

export interface Normal extends Printed {
  readonly events: string;
}

export function normal({ out, err, code }: Printed, server: string): Normal {
  const events: string[] = [];
  // zkCli prints events on another thread, so only their relative order is compared. Empty lines are ignored.
  const rest = withoutLibraries(out).replace(eventLine, (_, event: string | undefined) => {
    if (event !== undefined) events.push(event);
    return '';
  });
  return { out: stable(rest, server), err: stable(withoutLibraries(err), server), events: events.join('\n'), code };
}

const closedEvent = 'WatchedEvent state:Closed type:None path:null zxid: -1';

/** For input that ends by closing the session. zkCli may exit before its other thread has printed that event. */
export const withClosedEvent = (output: Normal): Normal =>
  output.events.endsWith(closedEvent) ? output : { ...output, events: `${output.events}\n${closedEvent}` };

const withoutLibraries = (text: string) => libraryLines.reduce((left, pattern) => left.replace(pattern, ''), text);

/** Masks times, session ids, ports, and the connection state in the prompt, which all vary between runs. */
const stable = (text: string, server: string) =>
  text
    .replaceAll(server, 'SERVER')
    .replace(/\w{3} \w{3} \d\d \d\d:\d\d:\d\d \S+ \d{4}/g, 'DATE')
    .replace(/ephemeralOwner = 0x[0-9a-f]{8,}/g, 'ephemeralOwner = SESSION')
    // An event can split the prompt, and leaves its empty lines there.
    .replace(
      /\[zk: \n*SERVER\n*\(\n*(\w+)\n*\) \n*(\d+)\n*\] /g,
      (_, state: string, count: string) => `\n[zk: SERVER(${stableState(state)}) ${count}] \n`,
    )
    .replace(/\n\s*\n/g, '\n')
    .trim();

const stableState = (state: string) => (state === 'CONNECTED' || state === 'CONNECTING' ? 'STATE' : state);
