import { mkdirSync } from 'node:fs';
import { toHex } from '../../crypto/encoding/bytes.js';
import { readToken } from '../../node/operator/access.js';
import { type OperatorServer, serveOperator } from '../../node/operator/server.js';
import { type Mistake, mistakeLine } from '../../node/service/config.js';
import { addressOf } from '../../node/service/config-schema.js';
import { inspect } from '../../node/service/inspect.js';
import { factsOf, Log, openLogger } from '../../node/service/logger.js';
import { ledgerOf } from '../../node/service/results.js';
import { Schedule } from '../../node/service/schedule.js';
import { type RunOptions, Service } from '../../node/service/service.js';
import { jsonText } from '../../report/artifacts.js';
import { printable } from '../../report/terminal/printable.js';
import { STOP_SIGNALS } from '../../system/signals.js';

interface NodeFlags extends RunOptions {
  readonly config: string;
  readonly json?: boolean;
}

function tell(mistakes: readonly Mistake[], { json }: NodeFlags): void {
  if (json) process.stdout.write(jsonText({ valid: false, mistakes }));
  for (const mistake of mistakes) process.stderr.write(`concordat: ${mistakeLine(mistake)}\n`);
  process.exitCode = 2;
}

/** `concordat node check`. */
export async function checkNode(flags: NodeFlags): Promise<void> {
  const { setup, mistakes } = await inspect(flags.config, { ...flags, thorough: true });
  if (!setup) return tell(mistakes, flags);
  setup.keyring.erase();
  const { bank, epochs } = setup.config;
  const consortiumId = toHex(setup.era.manifest.consortiumId);
  const next: string | null = new Date(new Schedule(epochs, Date.now()).next).toJSON();
  const line = `${flags.config} is in order: ${bank} of ${consortiumId}; ${next ? `next scheduled for ${next}` : 'no schedule'}`;
  process.stdout.write(
    flags.json ? jsonText({ valid: true, mistakes, bank, consortiumId, next }) : `${printable(line)}\n`,
  );
}

/** `concordat node`: until a signal asks it to stop, or it fails for good. */
export async function runNode(flags: NodeFlags): Promise<void> {
  // Results have the bank's records in them.
  process.umask(process.umask(0o027) | 0o027);
  const { setup, mistakes } = await inspect(flags.config, flags);
  if (!setup) return tell(mistakes, flags);
  const { http, results, directory } = setup.config;
  const log = new Log(openLogger(setup.config, flags.json ? 2 : 1));
  let server: OperatorServer | undefined;
  let service: Service | undefined;
  const stop = (): void => service?.stop();
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    service = new Service(setup, log, flags);
    for (const [signal] of STOP_SIGNALS) process.on(signal, stop);
    const { monitor } = service;
    if (http) {
      const token = readToken(http.tokenFile);
      server = await serveOperator({
        ...addressOf(http.listen)!,
        token,
        monitor,
        results,
        ledger: ledgerOf(setup.config, setup.era, setup.suite),
        transcript: (keyDigest) => service!.transcript(keyDigest),
        requestEpoch: () => service!.request(),
      });
      log.say('info', 'page served', { url: server.url, tokenFile: http.tokenFile });
    }
    const done = await service.run();
    if (flags.json) process.stdout.write(jsonText({ done, nextEpoch: monitor.status().epoch }));
    if (!done) process.exitCode = 1;
  } catch (error) {
    log.say('error', 'failed', factsOf(error));
    throw error;
  } finally {
    setup.keyring.erase();
    for (const [signal] of STOP_SIGNALS) process.off(signal, stop);
    await server?.close();
  }
}
