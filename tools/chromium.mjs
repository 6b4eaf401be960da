import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** The browser to use: the one named, else one of the system, else one that playwright installed; null for none. */
export function findBrowser() {
  const system = ['chromium', 'chromium-browser', 'google-chrome'].map((name) => `/usr/bin/${name}`);
  const candidates = process.env.CHROMIUM ? [process.env.CHROMIUM] : [...system, chromium.executablePath()];
  return candidates.find((path) => path && existsSync(path)) ?? null;
}
