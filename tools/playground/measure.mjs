// Measures the built playground in headless Chromium without a GPU. Arguments choose the parts: `frames`,
// `blocking`. Wall-clock times depend on the machine's load; processor times far less.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { gzipSync } from 'node:zlib';
import { launchChromium } from '../chromium.mjs';

const PAGE = new URL('../../dist/playground/index.html', import.meta.url);
const PARTS = { frames, blocking };
const asked = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS);
assert(
  asked.every((part) => Object.hasOwn(PARTS, part)),
  'the parts are frames and blocking',
);
const browser = await launchChromium();
const report = (what, value) => console.log(`${value.toFixed(1).padStart(9)}  ${what}`);
const sum = (values) => values.reduce((a, b) => a + b, 0);
const most = (values) => values.reduce((a, b) => Math.max(a, b));

try {
  console.log(`Chromium ${browser.version()}, ${availableParallelism()} cores, load ${loadavg()[0]}`);
  report('kB by gzip', gzipSync(readFileSync(PAGE)).length / 1000);
  for (const part of asked) {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    page.setDefaultTimeout(1_800_000);
    // This link is refused, so the page loads and nothing runs yet.
    await page.goto(`${PAGE}#banks=0`);
    await PARTS[part](page);
    await page.close();
  }
} finally {
  await browser.close();
}

/** Waits until all four protocols have run. */
async function compute(page, fragment) {
  await page.evaluate(
    (hash) =>
      new Promise((resolve) => {
        addEventListener('hashchange', () => resolve());
        location.hash = hash;
      }),
    fragment,
  );
  await page.waitForFunction(() => document.querySelector('#stop').hidden, null, { polling: 500 });
  assert.equal(await page.evaluate(() => document.querySelector('#problem').textContent), '');
}

/** Returns the processor time of all the browser's processes, in milliseconds. */
async function processorTime() {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo');
  return 1000 * sum(processInfo.map(({ cpuTime }) => cpuTime));
}

/** Collects the times of the frames until playback ends. */
function framesToEnd(page) {
  return page.evaluate(async () => {
    const times = [];
    while (document.querySelector('#play').textContent === 'Pause')
      times.push(await new Promise(requestAnimationFrame));
    return times;
  });
}

/**
 * Returns Chromium's trace of the tasks on the page's main thread. `dur` is wall-clock and `tdur` processor
 * time, in microseconds.
 */
async function tasksDuring(page, action) {
  await browser.startTracing(page, {
    categories: ['disabled-by-default-devtools.timeline', 'blink.user_timing'],
  });
  await page.evaluate(() => void performance.mark('begin'));
  await action();
  await page.evaluate(() => void performance.mark('end'));
  const { traceEvents } = JSON.parse(await browser.stopTracing());
  const [begin, end] = ['begin', 'end'].map((mark) => traceEvents.find(({ name }) => name === mark));
  assert(begin && end, 'the trace is incomplete');
  return traceEvents.filter(
    ({ name, pid, tid, tdur }) => name === 'RunTask' && pid === begin.pid && tid === begin.tid && tdur,
  );
}

async function frames(page) {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await compute(page, 'banks=10&byzantine=3&strategy=collude');
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable');
  const threadTime = async () =>
    1000 *
    (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ThreadTime').value;
  await page.click('#play');
  const [thread, all] = [await threadTime(), await processorTime()];
  const times = await framesToEnd(page);
  console.log(`10 banks, played to the end in ${times.length} frames`);
  report('frames a second', (1000 * (times.length - 1)) / (times.at(-1) - times[0]));
  report('ms of processor a frame, main thread', ((await threadTime()) - thread) / times.length);
  report('ms of processor a frame, whole browser', ((await processorTime()) - all) / times.length);
}

async function blocking(page) {
  const [began, used] = [performance.now(), await processorTime()];
  const tasks = await tasksDuring(page, async () => {
    await compute(page, 'banks=31&records=1000');
    await framesToEnd(page);
    assert.match(await page.textContent('#chapter'), /The end/);
  });
  console.log(
    `31 banks × 1,000 records, four protocols computed and one played: ${await page.textContent('#verdict')}`,
  );
  report('s by the clock', (performance.now() - began) / 1000);
  report('s of processor, whole browser', ((await processorTime()) - used) / 1000);
  report(
    `ms of processor, longest of ${tasks.length} main-thread tasks`,
    most(tasks.map(({ tdur }) => tdur)) / 1000,
  );
  report('ms by the clock, longest task', most(tasks.map(({ dur }) => dur)) / 1000);
}
