import { constants } from 'node:os';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { identity } from '../../crypto/keys/identity.js';
import { expectKeystore, type UnlockOptions } from '../../node/keys/keystore.js';
import { readSetupFile } from '../../node/setup/bank-files.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import {
  type CeremonyStatus,
  contribute,
  finishPhase,
  startCeremony,
  verifyCeremony,
} from '../../zk/ceremony/ceremony.js';
import type { CeremonyOptions } from '../../zk/ceremony/ceremony-options.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { withJsonFailure } from '../output.js';
import { progressOn } from '../progress.js';
import { PASSWORD_HELP } from '../secret-input.js';

interface Flags {
  readonly json?: boolean;
}

const banksOf = (files: readonly string[]) => files.map((file) => readSetupFile(file, ['keys']).keys);

/** `concordat ceremony`: the keys of proofs, made by the banks in turn. */
export function define(command: Command): void {
  const part = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .argument('<folder>', 'the ceremony, which goes from bank to bank')
      .option('--json', 'print where it stands as JSON');

  part('start', 'Fix the banks, the circuit and the source of beacons.')
    .argument('<keys...>', 'the public keys of all banks')
    .requiredOption('--beacon-source <text>', 'which future public random values will close the two phases')
    .option('--practice', 'with a tiny circuit: takes seconds, and proves nothing')
    .action((folder: string, files: string[], flags: Flags & { beaconSource: string; practice?: boolean }) =>
      run(folder, flags, (options) => startCeremony(options, { ...flags, banks: banksOf(files) })),
    );

  part('contribute', 'Verify, and add this bank’s signed contribution.')
    .requiredOption('--keystore <file>', 'the bank’s keystore')
    .option('--password-file <file>', 'the password is in this file')
    .addOption(maxKdfCostOption())
    .addHelpText('after', PASSWORD_HELP)
    .action(async (folder: string, flags: Flags & UnlockOptions & { keystore: string }) => {
      expectKeystore(flags.keystore);
      const secrets = await openKeystore(flags.keystore, flags, await loadBls());
      const contributor = {
        identity: secrets.use('identity', (key) => identity.publicKey(key)),
        sign: (digest: Uint8Array) => secrets.use('identity', (key) => identity.sign(key, digest)),
      };
      await run(folder, flags, (options) => contribute(options, contributor)).finally(() => secrets.erase());
    });

  part('verify', 'Check all that was done so far.')
    .argument('<keys...>', 'the public keys of all banks, as you have them yourself')
    .action((folder: string, files: string[], flags: Flags) =>
      run(folder, flags, (options) => verifyCeremony(options, banksOf(files))),
    );

  part('finish', 'Verify, and close the open phase; after the second, write the keys.')
    .requiredOption('--beacon <hex>', 'the public random value that the terms describe')
    .action((folder: string, flags: Flags & { beacon: string }) =>
      run(folder, flags, (options) => finishPhase(options, flags.beacon.toLowerCase())),
    );
}

async function run(
  folder: string,
  { json }: Flags,
  action: (options: CeremonyOptions) => Promise<CeremonyStatus>,
): Promise<void> {
  const progress = progressOn(process.stderr);
  const ticking = setInterval(progress.tick, 1000);
  const stop = new AbortController();
  const onSignal = (name: NodeJS.Signals) => stop.abort(name);
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  try {
    await withJsonFailure(json, async () => {
      const status = await action({ folder, progress: progress.show, signal: stop.signal }).finally(
        progress.clear,
      );
      const key = status.key && toHex(status.key.digest);
      process.stdout.write(
        json ? jsonText({ valid: true, ...status, key }) : `\n${linesOf(status).join('\n')}\n\n`,
      );
    });
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    process.stderr.write(
      'concordat: stopped; the ceremony is as it was, and the same command goes on from there\n',
    );
    process.exitCode = 128 + constants.signals[stop.signal.reason as NodeJS.Signals];
  } finally {
    clearInterval(ticking);
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  }
}

function linesOf(status: CeremonyStatus): string[] {
  const paint = paintFor(process.stdout, process.env);
  const line = (name: string, text: string | null) => (text === null ? [] : label(name, text, paint));
  return [
    ...line('Ceremony', status.id),
    ...line('Circuit', status.practice ? 'for practice: its keys prove no statistics' : status.circuit),
    ...line('Banks', status.banks.join(', ')),
    ...line('Beacons', status.beaconSource),
    ...status.phases.flatMap(({ contributors, beacon }, i) =>
      line(
        `Phase ${i + 1}`,
        `${contributors.join(', ') || 'nobody yet'}${beacon === null ? '' : `; closed by ${beacon}`}`,
      ),
    ),
    ...line('Head', status.head),
    ...line('Key', status.key && toHex(status.key.digest)),
    ...line('Next', nextOf(status)),
  ];
}

function nextOf({ open, needed, phases }: CeremonyStatus): string {
  if (open === null)
    return 'every bank verifies, and compares the head with the others and the beacons with their source; the keys are in proving.zkey and verification-key.json';
  const missing = needed - phases[open - 1]!.contributors.length;
  return missing > 0
    ? `not finished: phase ${open} needs at least ${missing} more to run \`concordat ceremony contribute\``
    : `not finished: more banks may contribute; \`concordat ceremony finish\` closes phase ${open}`;
}
