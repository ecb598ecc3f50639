// Node 20 has neither of these built in.

export function deferred<T>(): { promise: Promise<T>; resolve: (value: T | PromiseLike<T>) => void } {
  let resolve!: (value: T | PromiseLike<T>) => void;
  return { promise: new Promise<T>((settle) => (resolve = settle)), resolve };
}

export async function collect<T>(values: AsyncIterable<T>, map = (value: T): unknown => value): Promise<unknown[]> {
  const all: unknown[] = [];
  for await (const value of values) all.push(await map(value));
  return all;
}
