// Breadcrumb navigation: a znode path in which every segment links to its node.

import { baseName } from '@corral/protocol';
import { lineage } from '../paths.ts';
import { linkWith } from '../router.ts';
import { common } from '../strings/common.ts';
import { Safe } from './safe.tsx';

/** Shows a znode path as links to its ancestors. Each link sets the current page's `path` URL parameter. */
export function Breadcrumb({ path }: { readonly path: string }) {
  return (
    <nav class="breadcrumb" aria-label={common.path}>
      {lineage(path).map((step, depth) => (
        <>
          {depth > 1 && '/'}
          <a href={linkWith({ path: step })} aria-current={step === path ? 'location' : undefined}>
            <Safe text={depth === 0 ? '/' : baseName(step)} max={400} />
          </a>
        </>
      ))}
    </nav>
  );
}
