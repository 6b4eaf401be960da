import type { Command } from 'commander';
import { wholeNumber } from '../terminal/options.js';

/** `concordat playground`: the simulator as a page. */
export function addPlayground(program: Command): void {
  program
    .command('playground')
    .description('Watch banks agree, and liars try to stop them, in a browser.')
    .option('--port <n>', 'port on 127.0.0.1; 0 for any free one', wholeNumber(0, 65_535), 0)
    .option('--json', 'print the address and the file as JSON')
    .action(async ({ port, json }: { port: number; json?: boolean }) => {
      const { PAGE: file, servePage } = await import('./server.js');
      const { url } = await servePage(file, port);
      process.stdout.write(
        json
          ? `${JSON.stringify({ url, file })}\n`
          : `The playground is at ${url} until Ctrl-C.\nIt is one file, which also opens without a server:\n${file}\n`,
      );
    });
}
