// Polyfills setImmediate and the dispose symbols for the test servers. The worker imports this file first.

const tasks: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => tasks.shift()?.();

// Avoids setTimeout: browsers delay nested timers by 4 ms, and virtual time needs thousands of event loop turns.
Object.assign(globalThis, {
  setImmediate(task: () => void): void {
    tasks.push(task);
    port2.postMessage(null);
  },
});

for (const name of ['dispose', 'asyncDispose']) {
  if (!Object.hasOwn(Symbol, name)) Object.assign(Symbol, { [name]: Symbol.for(`Symbol.${name}`) });
}
