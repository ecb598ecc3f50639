// The result of an action whose dialog has closed.

import { signal } from '@preact/signals';
import { common } from '../strings/common.ts';
import { Notice } from './layout.tsx';

export const outcome = signal<string | undefined>(undefined);

export const OutcomeNotice = () =>
  outcome.value === undefined ? null : (
    <Notice>
      {outcome.value}{' '}
      <button class="small" onClick={() => (outcome.value = undefined)}>
        {common.close}
      </button>
    </Notice>
  );
