import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** Returns the path of Chromium: `CHROMIUM` if set, otherwise the system's or Playwright's. Returns null if there is none. */
export function findBrowser() {
  // The headless shell is preferred, because it opens a page without building a browser window around it.
  const system = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'].map(
    (name) => `/usr/bin/${name}`,
  );
  const candidates = process.env.CHROMIUM ? [process.env.CHROMIUM] : [...system, chromium.executablePath()];
  return candidates.find((path) => path && existsSync(path)) ?? null;
}
