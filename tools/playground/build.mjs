// The last step of `npm run build`. Bundles the playground into dist/playground/index.html, which needs no other file.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { html } from '../../dist/report/html/html.js';
import { BASE_STYLE } from '../../dist/report/html/style.js';
import { bundle } from '../bundle.mjs';
import { importTypeScript } from '../import-typescript.mjs';
import { licenceOf } from '../licences.mjs';

const ROOT = resolve(import.meta.dirname, '../..');
const { BODY } = await importTypeScript(join(ROOT, 'tools/playground/page/markup.ts'));
const MAX_COMPRESSED_BYTES = 1_500_000;

const preformatted = (text) =>
  `<pre>${text
    .split('\n')
    .map((line) => html`${line}`.markup)
    .join('\n')}</pre>`;

const parts = await Promise.all(
  ['main.js', 'worker.js', 'style.css'].map((name) => bundle(`tools/playground/page/${name}`)),
);
const [main, worker, sheet] = parts.map(({ text }) => text);
const packages = new Set(parts.flatMap((part) => part.packages));
assert(
  ![...packages].some((folder) => folder.includes('libsodium')),
  'the playground must not include libsodium',
);
const style = `${BASE_STYLE.markup}${sheet}`;
const allowed = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
const page = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src ${allowed(main)}; style-src ${allowed(style)}; worker-src blob:; img-src data:; base-uri 'none'; form-action 'none'">
<title>Concordat playground</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body>${BODY.markup}
<footer><details><summary>Software in this page, and its licences</summary>${[ROOT, ...[...packages].sort()].map(licenceOf).map(preformatted).join('')}</details></footer>
<script type="text/plain" id="simulator">${gzipSync(worker, { level: 9 }).toString('base64')}</script>
<script>${main}</script>
</body>
</html>
`;
const compressed = gzipSync(page).length;
assert(compressed < MAX_COMPRESSED_BYTES, `the playground has ${compressed} bytes compressed`);
mkdirSync(join(ROOT, 'dist/playground'), { recursive: true });
writeFileSync(join(ROOT, 'dist/playground/index.html'), page);
