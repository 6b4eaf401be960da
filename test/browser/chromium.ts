import { type Browser, chromium } from 'playwright-core';

/** These flags keep Chromium from using a GPU, and from contacting any host on its own account. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** Starts the browser that the environment variable `CHROMIUM` names, headless and with an empty profile. */
export function launchChromium(): Promise<Browser> {
  return chromium.launch({
    executablePath: process.env.CHROMIUM!,
    // Chromium's sandbox does not work as root, which is the usual user in containers.
    chromiumSandbox: process.getuid?.() !== 0,
    args: FLAGS,
  });
}
