import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { systemReason, throwInputError, throwUsageError } from '../../system/errors.js';
import { printableJson } from '../../system/json-file.js';
import { wholeNumber } from '../options.js';

const HELP = `
The page runs the real protocol, under the profile shared or guarded. It also
shows PBFT and Raft, which do another job, so their bytes are not comparable.
To share a run, copy the page's address. It is tested in Chromium and Firefox.`;

/** `concordat playground`: serves the page that runs the simulator in a browser. */
export function define(command: Command): void {
  command
    .option('--port <n>', 'port on 127.0.0.1; 0 picks a free one', wholeNumber(0, 65_535), 0)
    .option('--json', 'print the address and the file as JSON')
    .addHelpText('after', HELP)
    .action(async ({ port, json }: { port: number; json?: boolean }) => {
      const file = fileURLToPath(new URL('../../../dist/playground/index.html', import.meta.url));
      const { url } = await servePage(file, port);
      process.stdout.write(
        json
          ? `${printableJson(JSON.stringify({ url, file }))}\n`
          : `The playground is at ${url} until you press Ctrl-C.\nIt is a single file, which also opens without a server:\n${file}\n`,
      );
    });
}

/**
 * Serves one page on loopback. No request can choose another file.
 * @throws `INPUT_UNREADABLE` if the page is missing; `USAGE_INVALID` if the port cannot be listened on
 */
export async function servePage(file: string, port: number): Promise<{ url: string; server: Server }> {
  const page = await readFile(file).catch((cause) =>
    throwInputError(file, `${systemReason(cause)}; \`npm run build\` makes it`, {}, { cause }),
  );
  const server = createServer(({ method, url = '' }, response) => {
    if (method !== 'GET' && method !== 'HEAD') response.writeHead(405, { allow: 'GET, HEAD' }).end();
    else if (!/^\/(index\.html)?(\?|$)/.test(url)) response.writeHead(404).end();
    else {
      response
        .writeHead(200, { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache' })
        .end(page);
    }
  });
  await once(server.listen(port, '127.0.0.1'), 'listening').catch((cause) =>
    throwUsageError(`cannot listen on 127.0.0.1:${port}: ${systemReason(cause)}`, { cause }),
  );
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, server };
}
