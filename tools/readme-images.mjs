// `npm run images [-- sweep|report]` writes the two pictures of the README into docs/images: the plot of a real
// sweep, and a screenshot of the report that `npm start` writes. The screenshot needs Chromium.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import { byteSize, grouped } from '../dist/report/text/numbers.js';
import { findBrowser } from './chromium.mjs';

const SWEEP = ['sweep', '--banks', '7', '--records', '10,100,1000,10000,100000', '--divergence', '0.01'];
const MAX_SCREENSHOT_BYTES = 120_000;

/** The lines of the plot, with their colours on a light and on a dark background. */
const LINES = [
  { key: 'naiveBytes', name: 'Naive broadcast', light: '#bd2f2f', dark: '#f07c7c' },
  { key: 'naiveCompressedBytes', name: 'Compressed', light: '#965b00', dark: '#e3a743' },
  { key: 'hubBytes', name: 'Trusted hub', light: '#19794b', dark: '#4fc08a' },
  { key: 'bytes', name: 'Concordat', light: '#2563b8', dark: '#6ea8f5' },
  { key: 'lowerBoundBytes', name: 'Lower bound', light: '#5b5a53', dark: '#aeada3' },
];

/** The picture is narrow and its text large, so that it stays legible on a phone. */
const SIZE = { width: 584, height: 470 };
const PLOT = { left: 88, right: 408, top: 96, bottom: 406 };
/** The height of a line's label, which has its name and its last value. */
const LABEL_HEIGHT = 42;

/** Renders rows that differ only in their records as an SVG plot with two logarithmic axes. */
function sweepSvg(rows) {
  const last = rows.at(-1);
  const exponents = rows
    .flatMap((row) => LINES.map(({ key }) => Math.log10(row[key])))
    .filter(Number.isFinite);
  const low = Math.floor(Math.min(...exponents));
  const high = Math.ceil(Math.max(...exponents));
  const between = (from, to, share) => Math.round(10 * (from + (to - from) * share)) / 10;
  const x = (records) =>
    between(
      PLOT.left,
      PLOT.right,
      Math.log(records / rows[0].records) / Math.log(last.records / rows[0].records),
    );
  const y = (bytes) => between(PLOT.bottom, PLOT.top, (Math.log10(bytes) - low) / (high - low));

  const grid = Array.from({ length: high - low + 1 }, (_, i) => 10 ** (low + i)).flatMap((bytes) => [
    `<path class="grid" d="M${PLOT.left} ${y(bytes)}H${PLOT.right}"/>`,
    `<text x="${PLOT.left - 10}" y="${y(bytes) + 5}" text-anchor="end">${byteSize(bytes).replace(/\.0+/, '')}</text>`,
  ]);
  const ticks = rows.map(
    ({ records }) =>
      `<text x="${x(records)}" y="${PLOT.bottom + 24}" text-anchor="middle">${grouped(records)}</text>`,
  );
  // Labels are placed from the bottom up, and move up where they would overlap.
  let labelY = Number.POSITIVE_INFINITY;
  const lines = LINES.toSorted((a, b) => last[a.key] - last[b.key]).flatMap(({ key, name }) => {
    const points = rows.filter((row) => row[key] > 0).map((row) => [x(row.records), y(row[key])]);
    labelY = Math.min(y(last[key]), labelY - LABEL_HEIGHT);
    return [
      `<g class="${key}">`,
      `<polyline points="${points.join(' ')}"/>`,
      ...points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="4"/>`),
      `<text class="name" x="${PLOT.right + 12}" y="${labelY}">${name}</text>`,
      `<text x="${PLOT.right + 12}" y="${labelY + 18}">${byteSize(last[key])}</text>`,
      '</g>',
    ];
  });
  const colours = (mode) => LINES.map((line) => `.${line.key} { color: ${line[mode]} }`).join(' ');
  const values = LINES.map(({ key, name }) => `${name} ${byteSize(last[key])}`).join(', ');
  // The picture has its own background, because a page's theme may differ from the browser's.
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${SIZE.width}" height="${SIZE.height}" viewBox="0 0 ${SIZE.width} ${SIZE.height}" role="img">
<title>Bytes sent by ${last.banks} banks. At ${grouped(last.records)} records: ${values}.</title>
<desc>Written by npm run images, from: npx concordat ${SWEEP.join(' ')}</desc>
<style>
svg { font: 17px system-ui, "Segoe UI", Roboto, Helvetica, Arial, sans-serif; color: #45443e }
text, circle { fill: currentColor } rect { fill: #fff } rect, .grid { stroke: #dedcd4 }
polyline { fill: none; stroke: currentColor; stroke-width: 2 }
.bytes polyline { stroke-width: 4.5 } .lowerBoundBytes polyline { stroke-dasharray: 6 5 }
.name { font-weight: 600; font-size: 16px } .title { font-weight: 600; font-size: 21px }
${colours('light')}
@media (prefers-color-scheme: dark) {
svg { color: #d6d5cc } rect { fill: #1b1b19 } rect, .grid { stroke: #383731 }
${colours('dark')}
}
</style>
<rect x="0.5" y="0.5" width="${SIZE.width - 1}" height="${SIZE.height - 1}" rx="10"/>
<text class="title" x="16" y="34">Bytes sent to reconcile one table</text>
<text x="16" y="58">${last.banks} banks, ${100 * last.divergence}% of keys differ, logarithmic scales</text>
${[...grid, ...ticks, ...lines].join('\n')}
<text x="${(PLOT.left + PLOT.right) / 2}" y="${PLOT.bottom + 49}" text-anchor="middle">records at each bank</text>
</svg>
`;
}

const node = (...args) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

function writePlot() {
  const { rows } = JSON.parse(node('dist/cli/main.js', ...SWEEP, '--json'));
  writeFileSync('docs/images/sweep.svg', sweepSvg(rows));
}

async function writeScreenshot() {
  const executablePath = findBrowser();
  if (executablePath === null) throw new Error('no Chromium was found; set CHROMIUM to the path of one');
  node('tools/start.mjs');
  // Chromium refuses to run as root with its sandbox. Text in shades of grey makes a smaller file.
  const chromiumSandbox = process.getuid?.() !== 0;
  const browser = await chromium.launch({ executablePath, chromiumSandbox, args: ['--disable-lcd-text'] });
  try {
    const page = await browser.newPage({ viewport: { width: 1200, height: 800 }, colorScheme: 'light' });
    await page.goto(pathToFileURL('out/report.html').href);
    // The picture ends below the verdict and the note that this is a dry run.
    const { y, height } = await page.locator('.origin').boundingBox();
    const png = await page.screenshot({ clip: { x: 0, y: 0, width: 1200, height: y + height + 12 } });
    if (png.length > MAX_SCREENSHOT_BYTES)
      throw new Error(`the screenshot is too large: ${byteSize(png.length)}`);
    writeFileSync('docs/images/report.png', png);
  } finally {
    await browser.close();
  }
}

const IMAGES = { sweep: writePlot, report: writeScreenshot };

process.chdir(resolve(import.meta.dirname, '..'));
mkdirSync('docs/images', { recursive: true });
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(IMAGES)) {
  if (!Object.hasOwn(IMAGES, name)) throw new Error(`there is no image "${name}"; choose sweep or report`);
  await IMAGES[name]();
  console.log(`wrote the ${name} image to docs/images`);
}
