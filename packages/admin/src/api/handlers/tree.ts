// Handlers that scan many nodes.

import type { TreeHandlers } from '../context/call.ts';

export const scanHandlers = {
  'GET /tree': ({ query }, { tree }) => tree.children(query),
  'GET /search': ({ query }, { tree }) => tree.search(query),
  'GET /space': ({ query }, { tree }) => tree.space(query),
} satisfies Partial<TreeHandlers>;
