/** Maps NoNode to null. */
export const ifThere = <T>(answer: Promise<T>): Promise<T | null> =>
  answer.catch((error: unknown) =>
    error instanceof Error && 'code' in error && error.code === 'NoNode' ? null : Promise.reject(error),
  );
