import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** These flags keep Chromium from using a GPU, and from contacting any host on its own account. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** Returns the path of Chromium: `CHROMIUM` if set, otherwise the system's or Playwright's. Throws if there is none. */
function findBrowser() {
  // The headless shell is preferred, because it opens a page without building a browser window around it.
  const system = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'].map(
    (name) => `/usr/bin/${name}`,
  );
  const candidates = process.env.CHROMIUM ? [process.env.CHROMIUM] : [...system, chromium.executablePath()];
  const found = candidates.find((path) => path && existsSync(path));
  if (found) return found;
  throw new Error(
    'No Chromium was found. Install one (Debian, Ubuntu: `apt-get install chromium`; elsewhere: ' +
      '`npx playwright-core install chromium-headless-shell`) or name one in the environment variable CHROMIUM.',
  );
}

/**
 * Starts Chromium, headless and with an empty profile.
 * @param {string[]} flags further command-line flags
 */
export function launchChromium(flags = []) {
  return chromium.launch({
    executablePath: findBrowser(),
    // Chromium's sandbox does not work as root, which is the usual user in containers.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [...FLAGS, ...flags],
  });
}
