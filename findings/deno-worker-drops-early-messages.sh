#!/usr/bin/env bash
# In Deno, a worker of node:worker_threads loses the messages that arrive while its module awaits something at the top level,
# before it has added its listener. Node.js queues them until then. Add the listener first, and await inside it.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{ "allowScripts": { "deno": true } }' >package.json
npm install --no-audit --no-fund --silent deno@2.8.0
cat > worker.mjs <<'JS'
import { setTimeout } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';

await setTimeout(1000);
parentPort.on('message', (text) => parentPort.postMessage(text));
parentPort.postMessage('listening');
JS
cat > main.mjs <<'JS'
import { Worker } from 'node:worker_threads';

const worker = new Worker(new URL('worker.mjs', import.meta.url));
worker.postMessage('early');
worker.on('message', (text) => {
  if (text === 'listening') return worker.postMessage('late');
  console.log(text);
  process.exit();
});
JS
in_node="$(node main.mjs)"
in_deno="$(node_modules/.bin/deno run --allow-all main.mjs)"
echo "the first message that the worker receives is the $in_node one in Node.js, and the $in_deno one in Deno"
[ "$in_node $in_deno" = 'early late' ] || { echo 'this has changed' >&2; exit 1; }
