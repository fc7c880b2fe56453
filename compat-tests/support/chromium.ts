/** Finds a browser for the tests of the console, its suite and its screenshots. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type * as Playwright from 'playwright-core';

/** Playwright loads slowly, and most runs of the suites do not need it. */
export const loadPlaywright = (): typeof Playwright => require('playwright-core');

/** Returns the variable CHROMIUM, or else a browser on the PATH or the one of Playwright. */
export function findChromium(): string | undefined {
  const names = ['chromium', 'chromium-browser', 'google-chrome'];
  const dirs = process.env.PATH?.split(delimiter) ?? [];
  const candidates = dirs.flatMap((dir) => names.map((name) => join(dir, name)));
  candidates.push(loadPlaywright().chromium.executablePath());
  return process.env.CHROMIUM ?? candidates.find(existsSync);
}
