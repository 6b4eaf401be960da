import { launchChromium } from '../../tools/chromium.mjs';
import { FIREFOX, launchFirefox } from '../../tools/firefox.mjs';

const CHROMIUM = { name: 'Chromium', launch: () => launchChromium() };

/**
 * The browsers in which a page's main tests run, for `describe.each`. Firefox is left out if it is missing,
 * except under `CONCORDAT_TEST_STRICT`. It takes seconds to start, and cannot emulate print, a colour scheme
 * or reduced motion.
 */
export const BROWSERS =
  FIREFOX || process.env.CONCORDAT_TEST_STRICT
    ? [CHROMIUM, { name: 'Firefox', launch: launchFirefox }]
    : [CHROMIUM];
