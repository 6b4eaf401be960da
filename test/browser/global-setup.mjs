import { findBrowser } from '../../tools/chromium.mjs';

/** Gives the tests the path of Chromium in `CHROMIUM`. Fails if there is none. */
export default function setup() {
  const path = findBrowser();
  if (path === null)
    throw new Error(
      'No Chromium was found. Install one (Debian, Ubuntu: `apt-get install chromium`; elsewhere: ' +
        '`npx playwright-core install chromium-headless-shell`) or name one in the environment variable CHROMIUM.',
    );
  process.env.CHROMIUM = path;
}
