// Plays the explorer's lessons, in the console or on the site.

import { expect } from 'vitest';
import type { Tab } from './tab.ts';

/** Presses the lesson's button until the conclusion, and skips each animation. `check` runs before and after each step. */
export async function finishLesson(tab: Tab, check?: (tab: Tab) => Promise<void>): Promise<void> {
  const { page } = tab;
  const steps = await page.locator('.progress i').count();
  await check?.(tab);
  for (let step = 0; step < steps; step++) {
    await page.locator('.proceed.primary').dispatchEvent('click');
    // A short step may be over before it can be skipped.
    await page
      .locator('.card.lesson')
      .evaluate((card) => card.querySelector<HTMLElement>('.proceed:not(.primary)')?.click());
    await page.locator(`.lesson[data-step="${step + 1}"]`).waitFor();
    await check?.(tab);
  }
  expect(await page.getByRole('alert').allInnerTexts()).toEqual([]);
}

/** Checks that the lesson's text, the servers, their logs and the packets are all within the window. */
export async function expectOneScreen({ page }: Tab): Promise<void> {
  const outside = await page.locator('.explorer').evaluate((explorer) =>
    ['.lesson', '.ring', '.logs', '.lanes'].filter((part) => {
      const { top, bottom, right } = explorer.querySelector(part)!.getBoundingClientRect();
      return top < 0 || bottom > innerHeight || right > innerWidth;
    }),
  );
  expect(outside, page.url()).toEqual([]);
}
