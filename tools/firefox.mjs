import { existsSync } from 'node:fs';
import { firefox } from 'playwright-core';

/**
 * These preferences keep Firefox from contacting any host on its own account. Playwright already switches off
 * telemetry, updates and safe browsing.
 */
const PREFERENCES = {
  // Tests use files and numeric loopback addresses, so no name needs to be resolved.
  'network.dns.disabled': true,
  'network.captive-portal-service.enabled': false,
  'network.proxy.type': 0,
  'browser.region.network.url': '',
  'dom.push.connection.enabled': false,
  'extensions.systemAddon.update.enabled': false,
  'services.settings.server': 'data:,#remote-settings-dummy/v1',
  // Further processes, preloaded tabs and an orderly shutdown would only cost time in a short run.
  'fission.autostart': false,
  'dom.ipc.processCount': 1,
  'dom.ipc.keepProcessesAlive.web': 1,
  'extensions.webextensions.remote': false,
  'network.process.enabled': false,
  'browser.newtab.preload': false,
  'browser.tabs.remote.separatePrivilegedContentProcess': false,
  'toolkit.shutdown.fastShutdownStage': 3,
  'dom.ipc.processPrelaunch.enabled': false,
};

/** The path of Firefox: `FIREFOX` if set, otherwise the system's. It is undefined if there is none. */
export const FIREFOX =
  process.env.FIREFOX ?? ['/usr/bin/firefox-esr', '/usr/bin/firefox'].find((path) => existsSync(path));

/** Starts an ordinary Firefox, headless and with an empty profile, and drives it over WebDriver BiDi. */
export function launchFirefox() {
  if (!FIREFOX) {
    throw new Error(
      'No Firefox was found. Install one (Debian: `apt-get install firefox-esr`) or name one in the environment variable FIREFOX.',
    );
  }
  return firefox.launch({
    channel: 'moz-firefox',
    executablePath: FIREFOX,
    firefoxUserPrefs: PREFERENCES,
    // With this variable, Firefox refuses connections beyond this machine, and accepts the settings server above.
    env: { ...process.env, MOZ_DISABLE_NONLOCAL_CONNECTIONS: '1' },
  });
}
