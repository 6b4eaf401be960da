// `node tools/readme-images.mjs [sweep|playground|report]` redraws the pictures in docs/images. `sweep` runs the commands above the
// tutorial's table of profiles, rewrites that table, and plots the first command. The other two are screenshots, which need Chromium
// and pngquant.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { cumulative, runsOf } from '../dist/report/model/sweep.js';
import { byteSize, grouped } from '../dist/report/text/numbers.js';
import { launchChromium } from './chromium.mjs';

const TUTORIAL = 'docs/guides/simulator.md';
/** Matches the tutorial's block of sweeps, and the table that follows it. */
const SWEEPS_AND_TABLE = /```sh\n((?:npx concordat sweep .+\n)+)```\n\n((?:\|.+\n)+)/;
const MAX_SCREENSHOT_BYTES = 120_000;
/** The share of its run after which the playground is photographed. */
const PLAYGROUND_MOMENT = 0.5;

/** The lines of the plot, with their colours on a light and on a dark background. */
const LINES = [
  { key: 'naiveBytes', name: 'Naive broadcast', light: '#bd2f2f', dark: '#f07c7c' },
  { key: 'naiveCompressedChangesBytes', name: 'Compressed changes', light: '#965b00', dark: '#e3a743' },
  { key: 'private', name: 'Concordat, private', light: '#7a49bd', dark: '#b190ee' },
  { key: 'guarded', name: 'Concordat, guarded', light: '#b8417f', dark: '#ee86b8' },
  { key: 'shared', name: 'Concordat, shared', light: '#2563b8', dark: '#6ea8f5' },
];

/** The picture is narrow and its text large, so that it stays legible on a phone. */
const SIZE = { width: 600, height: 500 };
const PLOT = { left: 88, right: 392, top: 96, bottom: 406 };
/** The height of a line's label, which has its name and its last value. */
const LABEL_HEIGHT = 42;

/** Renders the cumulative bytes of a sweep with one run for each profile as an SVG plot. */
function sweepSvg(result, command) {
  const sumsOf = (profile) => cumulative(result.rows.filter((row) => row.profile === profile));
  const guardedSums = sumsOf('guarded');
  const privateSums = sumsOf('private');
  const rows = sumsOf('shared').map((row, i) => ({
    ...row,
    shared: row.bytes,
    guarded: guardedSums[i].bytes,
    private: privateSums[i].bytes,
  }));
  const last = rows.at(-1);
  const exponents = rows
    .flatMap((row) => LINES.map(({ key }) => Math.log10(row[key])))
    .filter(Number.isFinite);
  const low = Math.floor(Math.min(...exponents));
  const high = Math.max(...exponents);
  const between = (from, to, share) => Math.round(10 * (from + (to - from) * share)) / 10;
  const x = (epoch) => between(PLOT.left, PLOT.right, (epoch - 1) / (last.epoch - 1));
  const y = (bytes) => between(PLOT.bottom, PLOT.top, (Math.log10(bytes) - low) / (high - low));

  const grid = Array.from({ length: Math.floor(high) - low + 1 }, (_, i) => 10 ** (low + i)).flatMap(
    (bytes) => [
      `<path class="grid" d="M${PLOT.left} ${y(bytes)}H${PLOT.right}"/>`,
      `<text x="${PLOT.left - 10}" y="${y(bytes) + 5}" text-anchor="end">${byteSize(bytes).replace(/\.0+/, '')}</text>`,
    ],
  );
  const ticks = rows.map(
    ({ epoch }) => `<text x="${x(epoch)}" y="${PLOT.bottom + 24}" text-anchor="middle">${epoch}</text>`,
  );
  // Labels are placed from the bottom up, and move up where they would overlap.
  let labelY = Number.POSITIVE_INFINITY;
  const lines = LINES.toSorted((a, b) => last[a.key] - last[b.key]).flatMap(({ key, name }) => {
    const points = rows.filter((row) => row[key] > 0).map((row) => [x(row.epoch), y(row[key])]);
    labelY = Math.min(y(last[key]), labelY - LABEL_HEIGHT);
    return [
      `<g class="${key}">`,
      `<polyline points="${points.join(' ')}"/>`,
      ...points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3"/>`),
      `<text class="name" x="${PLOT.right + 12}" y="${labelY}">${name}</text>`,
      `<text x="${PLOT.right + 12}" y="${labelY + 18}">${byteSize(last[key])}</text>`,
      '</g>',
    ];
  });
  const colours = (mode) => LINES.map((line) => `.${line.key} { color: ${line[mode]} }`).join(' ');
  const values = LINES.map(({ key, name }) => `${name} ${byteSize(last[key])}`).join(', ');
  // The picture has its own background, because a page's theme may differ from the browser's.
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${SIZE.width}" height="${SIZE.height}" viewBox="0 0 ${SIZE.width} ${SIZE.height}" role="img">
<title>Bytes sent by ${last.banks} banks. After ${last.epoch} epochs: ${values}.</title>
<desc>Written by node tools/readme-images.mjs, from: ${command}</desc>
<style>
svg { font: 17px system-ui, "Segoe UI", Roboto, Helvetica, Arial, sans-serif; color: #45443e }
text, circle { fill: currentColor } rect { fill: #fff } rect, .grid { stroke: #dedcd4 }
polyline { fill: none; stroke: currentColor; stroke-width: 2 }
.shared polyline, .private polyline { stroke-width: 3.5 } .guarded polyline { stroke-width: 11; opacity: .35 } .guarded circle { display: none }
.naiveBytes polyline, .naiveCompressedChangesBytes polyline { stroke-dasharray: 6 5 }
.name { font-weight: 600; font-size: 16px } .title { font-weight: 600; font-size: 21px }
${colours('light')}
@media (prefers-color-scheme: dark) {
svg { color: #d6d5cc } rect { fill: #1b1b19 } rect, .grid { stroke: #383731 }
${colours('dark')}
}
</style>
<rect x="0.5" y="0.5" width="${SIZE.width - 1}" height="${SIZE.height - 1}" rx="10"/>
<text class="title" x="16" y="34">Cumulative bytes, on a logarithmic scale</text>
<text x="16" y="58">${last.banks} banks, ${grouped(last.records)} records; ${100 * last.divergence}% differ, ${100 * result.churn}% change per epoch</text>
${[...grid, ...ticks, ...lines].join('\n')}
<text x="${(PLOT.left + PLOT.right) / 2}" y="${PLOT.bottom + 49}" text-anchor="middle">epoch</text>
<text x="16" y="${SIZE.height - 16}">Guarded only limits theft, and does not stop guessing.</text>
</svg>
`;
}

const node = (...args) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

/** Renders the first and the last epoch of each run as a Markdown table. Five columns still fit a phone. */
function sweepTable(rows) {
  const lines = runsOf(rows)
    .flatMap((run) => [run[0], run.at(-1)])
    .map((row) => {
      const sizes = [
        row.bytes,
        row.naiveBytes,
        row.naiveCompressedBytes,
        row.naiveCompressedChangesBytes,
      ].map((bytes) => byteSize(bytes));
      const run = `${row.banks} banks, ${grouped(row.records)} records, ${row.profile}, epoch ${row.epoch}`;
      return `| ${[run, ...sizes].join(' | ')} |`;
    });
  return [
    '| run | Concordat | naive | compressed | compressed changes |',
    '|---|--:|--:|--:|--:|',
    ...lines,
    '',
  ].join('\n');
}

function writeSweep() {
  const tutorial = readFileSync(TUTORIAL, 'utf8');
  const [, block, table] = SWEEPS_AND_TABLE.exec(tutorial);
  const commands = block.trim().split('\n');
  const results = commands.map((command) =>
    JSON.parse(node('dist/cli/main.js', ...command.split(' ').slice(2), '--json')),
  );
  writeFileSync(TUTORIAL, tutorial.replace(table, sweepTable(results.flatMap(({ rows }) => rows))));
  writeFileSync('docs/images/sweep.svg', sweepSvg(results[0], commands[0]));
}

/** Opens `url`, and saves the picture that `capture` takes of that page. */
async function writeScreenshot(name, url, capture) {
  // Text in shades of grey makes a smaller file.
  const browser = await launchChromium(['--disable-lcd-text']);
  try {
    // With reduced motion, the playground does not start to play by itself.
    const page = await browser.newPage({
      viewport: { width: 1200, height: 800 },
      colorScheme: 'light',
      reducedMotion: 'reduce',
    });
    page.setDefaultTimeout(120_000);
    await page.goto(url);
    const png = await capture(page);
    if (png.length > MAX_SCREENSHOT_BYTES)
      throw new Error(`the screenshot is too large: ${byteSize(png.length)}`);
    writeFileSync(`docs/images/${name}.png`, execFileSync('pngquant', ['--strip', '-'], { input: png }));
  } finally {
    await browser.close();
  }
}

/** Photographs the report of `npm start`, down to the note that this is a dry run. */
function writeReport() {
  node('tools/start.mjs');
  return writeScreenshot('report', pathToFileURL('out/report.html').href, async (page) => {
    const { y, height } = await page.locator('.origin').boundingBox();
    return page.screenshot({ clip: { x: 0, y: 0, width: 1200, height: y + height + 12 } });
  });
}

/** Photographs the attack with which the playground opens, while messages are in flight. */
function writePlayground() {
  return writeScreenshot('playground', pathToFileURL('dist/playground/index.html').href, async (page) => {
    await page.setViewportSize({ width: 1000, height: 1200 });
    await page.locator('#status', { hasText: 'All four' }).waitFor();
    // The time that this machine took is no fact about the attack, and neither are the controls beside it.
    await page.locator('.bar:has(#status), #share').evaluateAll((parts) => {
      for (const part of parts) part.remove();
    });
    const end = Number(await page.getAttribute('#position', 'max'));
    await page.fill('#position', String(Math.round(PLAYGROUND_MOMENT * end)));
    await page.locator('#position').blur();
    const theatre = await page.locator('#theatre').boundingBox();
    const outcome = await page.locator('.outcome').boundingBox();
    return page.screenshot({ clip: { ...theatre, height: outcome.y - theatre.y - 2 } });
  });
}

const IMAGES = { sweep: writeSweep, playground: writePlayground, report: writeReport };

process.chdir(resolve(import.meta.dirname, '..'));
mkdirSync('docs/images', { recursive: true });
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(IMAGES)) {
  if (!Object.hasOwn(IMAGES, name))
    throw new Error(`there is no image "${name}"; choose sweep, playground or report`);
  await IMAGES[name]();
  console.log(`wrote the ${name} image to docs/images`);
}
