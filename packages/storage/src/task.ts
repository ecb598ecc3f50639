// Converts between promises and the core's callback-based tasks.

import type { Task } from '@corral/core';

export const task =
  <T>(work: () => Promise<T>): Task<T> =>
  (done) =>
    void work().then(
      (value) => done(undefined, value),
      (error: unknown) => done(error instanceof Error ? error : new Error(String(error))),
    );

export const promised = <T>(begin: Task<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    begin((error, value) => {
      if (error === undefined) resolve(value as T);
      else reject(error);
    });
  });
