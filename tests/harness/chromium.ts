// The browser of the tests and measurements of the console.

import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';
import type { Browser } from 'playwright-core';
import { aptInstall } from './install.ts';

/** Starts Debian's Chromium, after installing it and a font for Chinese where they are missing. */
export async function launch(): Promise<Browser> {
  const executablePath = '/usr/bin/chromium';
  if (!existsSync(executablePath)) await aptInstall(['chromium', 'chromium-sandbox', 'fonts-noto-cjk']);
  // Playwright turns the sandbox off by default. Only root needs that: Chromium refuses to start otherwise.
  const chromiumSandbox = process.getuid?.() !== 0;
  return chromium.launch({ executablePath, chromiumSandbox, args: ['--disable-gpu'], timeout: 180_000 });
}
