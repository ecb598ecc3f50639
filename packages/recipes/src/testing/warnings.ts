// Collects the warnings of this process until the test ends, instead of printing them.

import { onTestFinished, vi } from 'vitest';

export function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(String(warning)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}
