import { existsSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { type Browser, chromium, type Page } from 'playwright-core';

/** Debian's packages. The headless shell needs half of the CPU time of the whole browser. */
const HEADLESS_SHELL = '/usr/bin/chromium-headless-shell';
const CHROMIUM =
  process.env['CHROMIUM'] ?? [HEADLESS_SHELL, '/usr/bin/chromium'].find(existsSync) ?? HEADLESS_SHELL;

/** Null if a browser is installed; otherwise the reason to skip, with the fix. */
export const missingBrowser: string | null = existsSync(CHROMIUM)
  ? null
  : `there is no ${CHROMIUM}; on Debian, as root: apt-get install --no-install-recommends chromium-headless-shell fonts-inter fonts-dejavu-core`;

/** Launches Chromium with its background requests disabled. */
export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: CHROMIUM,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

const browsers = new WeakMap<TestContext, Promise<Browser>>();

/** Returns the one browser of a test, which ends with it. */
export const browserOf = (t: TestContext): Promise<Browser> =>
  browsers.getOrInsertComputed(t, async () => {
    const browser = await launchBrowser();
    t.after(() => browser.close());
    return browser;
  });

export interface Screen {
  readonly width: number;
  readonly height: number;
  readonly colorScheme?: 'light' | 'dark';
}

export const desktop: Screen = { width: 1440, height: 900 };
export const phone: Screen = { width: 390, height: 844 };

export const screens = Object.entries({ desktop, phone });

/** A page, and the errors in it so far. */
export interface OpenPage {
  readonly page: Page;
  /** Exceptions, blocked content and console errors. The browser also logs responses other than 200. */
  readonly errors: readonly string[];
  /** Requests to other origins. */
  readonly foreignRequests: readonly string[];
}

/** Opens `url` and waits for the first rows, or for whatever `ready` selects. */
export async function openPage(
  browser: Browser,
  url: string,
  { width, height, colorScheme = 'light' }: Screen = desktop,
  ready = '#caches-grid .rows .row:not([hidden])',
): Promise<OpenPage> {
  const page = await browser.newPage({ viewport: { width, height }, colorScheme });
  page.setDefaultTimeout(60_000);
  const errors: string[] = [];
  const foreignRequests: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => {
    if (message.type() === 'error') errors.push(`${message.text()} (${message.location().url})`);
  });
  const { origin } = new URL(url);
  page.on('request', (request) => {
    if (!request.url().startsWith(origin)) foreignRequests.push(request.url());
  });
  await page.goto(url);
  await page.locator(ready).first().waitFor();
  return { page, errors, foreignRequests };
}
