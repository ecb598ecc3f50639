// Definitions for running examples, shared by builder, page and worker.

/** Modules that an example may import in a page. */
export const pageModules = ['@corral/client', '@corral/recipes', '@corral/testing'] as const;

/** Messages of the worker. Text may follow `finished`: a timer of the example can still be running. */
export type RunEvent =
  | { readonly kind: 'printed'; readonly text: string }
  | { readonly kind: 'failed'; readonly text: string }
  | { readonly kind: 'finished' | 'tooMuch' };
