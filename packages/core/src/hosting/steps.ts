// Asynchronous work without promises, because the core has none. Such work is a generator: each `yield` hands out a
// task, and the work continues when the task calls back. The caller decides when to run the steps: a server at once, a
// simulation at any moment.

/** An asynchronous operation. It starts when called, and calls back exactly once. */
export type Task<T = void> = (done: (error: Error | undefined, value?: T) => void) => void;

/** Runs tasks one after the other. Other inputs are handled between two of them. */
export type Steps<T = void> = Generator<Task<unknown>, T, unknown>;

/** Waits for the result of a task. */
export function* wait<T>(task: Task<T>): Steps<T> {
  return (yield task) as T;
}

interface Answer {
  readonly error: Error | undefined;
  readonly value?: unknown;
}

/** Runs a generator of tasks. `done` gets its result or its uncaught error. `stepped` is called after each task. */
export function run<T>(
  steps: Steps<T>,
  done: (error: Error | undefined, value?: T) => void,
  stepped?: () => void,
): void {
  const asked: { isBusy: boolean; answer: Answer | undefined } = { isBusy: false, answer: { error: undefined } };
  // A loop instead of recursion, because many tasks in a row may complete synchronously.
  const goOn = (): void => {
    while (asked.answer !== undefined) {
      const { error, value } = asked.answer;
      let step: IteratorResult<Task<unknown>, T>;
      try {
        step = error === undefined ? steps.next(value) : steps.throw(error);
      } catch (thrown) {
        return done(thrown instanceof Error ? thrown : new Error(String(thrown)));
      }
      if (step.done === true) return done(undefined, step.value);
      asked.answer = undefined;
      asked.isBusy = true;
      step.value((failure, result) => {
        stepped?.();
        asked.answer = { error: failure, value: result };
        if (!asked.isBusy) goOn();
      });
      asked.isBusy = false;
    }
  };
  goOn();
}
