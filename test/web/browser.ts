/** Opens the console in a real Chromium. `npm run test:browser` builds the page first. */
import { resolve } from 'node:path';
import axe from 'axe-core';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import { findChromium } from '../../compat-tests/support/chromium';
import { ROOT } from '../support/root';
import { skipIf } from '../support/skip';
import { isSampling } from '../support/variants';

/** Only for tests that hang. */
const TIMEOUT_MS = Number(process.env.BROWSER_TIMEOUT_MS ?? 120_000);
const SIZES = { wide: { width: 1280, height: 800 }, narrow: { width: 400, height: 800 } };
const SCHEMES = ['light', 'dark'] as const;

/** Breaks a page that takes text for HTML, in an element or in an attribute. */
export const HOSTILE = `"'><script>alert(1)</script><img src=x onerror=alert(2)>`;

let browser: Browser;
let accessibilityChecks = 0;
const contexts: BrowserContext[] = [];
const problems: string[] = [];

/**
 * Like `describe`, with a browser for `openPage`. A test fails if a page throws, violates its
 * content security policy, opens a dialog, gets status 500, or sends a request to another host.
 * Without Chromium the tests are skipped, unless the variable CI is set.
 */
export function describeInBrowser(name: string, tests: () => void): void {
  const executablePath = findChromium();
  if (executablePath === undefined) {
    const remedy = 'Chromium was not found. Install it, or set CHROMIUM to its path.';
    if (process.env.CI) throw new Error(remedy);
    skipIf(true, remedy).describe(name, tests);
    return;
  }
  describe(name, () => {
    beforeAll(async () => {
      browser = await chromium.launch({ executablePath });
    });
    afterAll(() => browser.close());
    afterEach(async () => {
      await Promise.all(contexts.splice(0).map((context) => context.close()));
      expect(problems.splice(0)).toEqual([]);
    });
    tests();
  });
}

/** Opens a link in a browser profile of its own, and then a route such as `#/topics?topic=a`. */
export async function openPage(
  link: string | undefined,
  route?: string,
  timezoneId = 'UTC',
): Promise<Page> {
  if (link === undefined) throw new Error('Start the broker with `console: true`.');
  const context = await browser.newContext({
    viewport: SIZES.wide,
    timezoneId,
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  contexts.push(context);
  context.setDefaultTimeout(TIMEOUT_MS);
  context.on('weberror', (event) => problems.push(`error: ${event.error().stack}`));
  context.on('dialog', (dialog) => problems.push(`dialog: ${dialog.message()}`));
  context.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
  context.on('request', (request) => {
    const { origin } = new URL(request.url());
    if (origin !== new URL(link).origin) problems.push(`request to ${request.url()}`);
  });
  context.on('response', (response) => {
    if (response.status() === 500) problems.push(`status 500 from ${response.url()}`);
  });
  const page = await context.newPage();
  await page.goto(link);
  if (route !== undefined) await page.evaluate(`location.hash = ${JSON.stringify(route)}`);
  return page;
}

/** What a button has copied. */
export const clipboardOf = (page: Page): Promise<string> =>
  page.evaluate('navigator.clipboard.readText()');

/**
 * Runs axe-core on the page as it is now, in the light and the dark theme. That takes one to two
 * seconds of CPU time, so a sample has only every second of these checks, from the first on.
 */
export async function expectAccessible(page: Page): Promise<void> {
  if (isSampling() && accessibilityChecks++ % 2 === 1) return;
  if (!(await page.evaluate('"axe" in window'))) await page.evaluate(axe.source);
  for (const colorScheme of SCHEMES) {
    await page.emulateMedia({ colorScheme });
    // Only the colours differ between the themes.
    const only = colorScheme === 'dark' ? { runOnly: ['color-contrast'] } : {};
    const options = JSON.stringify({ ...only, preload: false, resultTypes: ['violations'] });
    const violations: axe.Result[] = await page.evaluate(
      `axe.run(${options}).then(({ violations }) => violations)`,
    );
    const found = violations.flatMap(({ id, nodes }) =>
      nodes.map(({ html, failureSummary }) => `${colorScheme} ${id}: ${html} ${failureSummary}`),
    );
    expect(found).toEqual([]);
  }
  await page.emulateMedia({ colorScheme: 'light' });
}

/**
 * Saves four screenshots, light and dark, wide and narrow, if the environment variable SCREENSHOTS
 * names a directory.
 */
export async function screenshots(page: Page, name: string): Promise<void> {
  const dir = process.env.SCREENSHOTS;
  if (dir === undefined) return;
  for (const [size, viewport] of Object.entries(SIZES)) {
    await page.setViewportSize(viewport);
    // Tables adapt to the new size in the next frame.
    await page.evaluate(
      'new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))',
    );
    for (const colorScheme of SCHEMES) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: resolve(ROOT, dir, `${name}-${colorScheme}-${size}.png`) });
    }
  }
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize(SIZES.wide);
}
