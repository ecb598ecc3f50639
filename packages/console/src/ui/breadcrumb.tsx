// Breadcrumb navigation: a znode path in which every segment links to its node.

import { baseName } from '@corral/protocol';
import { lineage } from '../paths.ts';
import { linkWith } from '../router.ts';
import { common } from '../strings/common.ts';
import { NodeName } from './node-name.tsx';

/** Shows a znode path as links to its ancestors. Each link sets the current page's `path` URL parameter. */
export function Breadcrumb({ path }: { readonly path: string }) {
  return (
    <nav class="breadcrumb" aria-label={common.path}>
      {lineage(path).map((step, depth) => (
        <>
          {depth > 1 && '/'}
          <a href={linkWith({ path: step })} aria-current={step === path ? 'location' : undefined}>
            <NodeName text={depth === 0 ? '/' : baseName(step)} />
          </a>
        </>
      ))}
    </nav>
  );
}
