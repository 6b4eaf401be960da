import { constants } from 'node:os';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Command } from 'commander';
import { addUnlockOptions, withKeystore } from '../../../cli/keystore.js';
import { type JsonFlag, printFacts, printLines, warn, withJsonFailure } from '../../../cli/output.js';
import { progressOn } from '../../../cli/progress.js';
import { inputFiles } from '../../../cli/wildcard.js';
import { loadBls } from '../../../crypto/bls/load.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { expectKeystore, type UnlockOptions } from '../../../host/keys/keystore.js';
import { readSetupFile } from '../../../node/setup/bank-files.js';
import type { Fact } from '../../../report/text/facts.js';
import { STOP_SIGNALS, stoppedAfterWriting } from '../../../system/signals.js';
import {
  type CeremonyStatus,
  contribute,
  finishPhase,
  startCeremony,
  verifyCeremony,
} from '../ceremony/ceremony.js';
import type { CeremonyOptions } from '../ceremony/options.js';
import { cacheDevelopmentZkey } from '../prover/development-zkey.js';

const banksOf = (files: readonly string[]) => files.map((file) => readSetupFile(file, 'keys').keys);

/**
 * `concordat ceremony`: the trusted setup in which the banks, one after another, generate the keys for proofs
 * of statistics.
 */
export function define(command: Command): void {
  const subcommand = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .argument('<folder>', 'the ceremony’s folder, which is passed from bank to bank')
      .option('--json', 'print the state of the ceremony as JSON');

  subcommand('start', 'Start a ceremony for the given banks.')
    .argument('<keys...>', 'the public-key files of all banks', inputFiles)
    .requiredOption(
      '--beacon-source <text>',
      'describes the future public random values that will close the two phases',
    )
    .option('--practice', 'use a tiny circuit; takes seconds, but its keys prove nothing')
    .action(
      (folder: string, files: string[], flags: JsonFlag & { beaconSource: string; practice?: boolean }) =>
        run(folder, flags, (options) => startCeremony(options, { ...flags, banks: banksOf(files) })),
    );

  addUnlockOptions(
    subcommand('contribute', 'Verify, then add this bank’s signed contribution.').requiredOption(
      '--keystore <file>',
      'the bank’s keystore',
    ),
  ).action(async (folder: string, flags: JsonFlag & UnlockOptions & { keystore: string }) => {
    expectKeystore(flags.keystore);
    await withKeystore(flags.keystore, flags, await loadBls(), (secrets) => {
      const contributor = {
        identity: secrets.publicIdentity(),
        sign: (digest: Uint8Array) => secrets.sign(digest),
      };
      return run(folder, flags, (options) => contribute(options, contributor));
    });
  });

  subcommand('verify', 'Verify every step so far.')
    .argument('<keys...>', 'your own copies of all banks’ public-key files', inputFiles)
    .action((folder: string, files: string[], flags: JsonFlag) =>
      run(folder, flags, (options) => verifyCeremony(options, banksOf(files))),
    );

  subcommand('finish', 'Verify, then close the current phase. Closing the second phase writes the keys.')
    .requiredOption('--beacon <hex>', 'the public random value that --beacon-source described')
    .action((folder: string, flags: JsonFlag & { beacon: string }) =>
      run(folder, flags, (options) => finishPhase(options, flags.beacon.toLowerCase())),
    );

  command
    .command('development-key')
    .description('Generate the insecure proving key for simulations and dry runs, and cache it.')
    .option('--json', 'print the path of the key as JSON')
    .action((flags: JsonFlag) =>
      withJsonFailure(flags, async () => {
        const progress = progressOn(process.stderr);
        progress.show('generating the development proving key');
        const file = await cacheDevelopmentZkey().finally(progress.clear);
        printLines(flags, { file }, [
          `Wrote ${file}. Its trapdoor is public: anybody can prove anything under it.`,
        ]);
      }),
    );
}

async function run(
  folder: string,
  flags: JsonFlag,
  action: (options: CeremonyOptions) => Promise<CeremonyStatus>,
): Promise<void> {
  const progress = progressOn(process.stderr);
  const ticking = setInterval(progress.tick, 1000);
  const stop = new AbortController();
  const onSignal = (name: NodeJS.Signals) => stop.abort(name);
  for (const [signal] of STOP_SIGNALS) process.once(signal, onSignal);
  try {
    await withJsonFailure(flags, async () => {
      const status = await action({ folder, progress: progress.show, signal: stop.signal }).finally(
        progress.clear,
      );
      const key = status.key && toHex(status.key.digest);
      printFacts(flags, { valid: true, ...status, key }, statusFacts(status));
    });
    // A signal that arrived during the last write is delivered in the event loop's next full turn.
    await nextTurn();
    await nextTurn();
    if (stop.signal.aborted) process.stderr.write(stoppedAfterWriting(stop.signal.reason));
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    warn('stopped; the ceremony is unchanged, and the same command continues it');
  } finally {
    clearInterval(ticking);
    for (const [signal] of STOP_SIGNALS) process.off(signal, onSignal);
  }
  if (stop.signal.aborted) process.exitCode = 128 + constants.signals[stop.signal.reason as NodeJS.Signals];
}

const statusFacts = (status: CeremonyStatus): Fact[] => [
  ['Ceremony', status.id],
  ['Circuit', status.practice ? 'for practice: its keys prove no statistics' : status.circuit],
  ['Banks', status.banks.join(', ')],
  ['Beacons', status.beaconSource],
  ...status.phases.map(
    ({ contributors, beacon }, i): Fact => [
      `Phase ${i + 1}`,
      `${contributors.join(', ') || 'nobody yet'}${beacon === null ? '' : `; closed by ${beacon}`}`,
    ],
  ),
  ['Head', status.head],
  ['Key', status.key && toHex(status.key.digest)],
  ['Next', nextStep(status)],
];

function nextStep({ open, needed, phases }: CeremonyStatus): string {
  if (open === null) {
    return [
      'every bank verifies, and compares the head with the others and the beacons with their source;',
      'the keys are in proving.zkey and verification-key.json',
    ].join(' ');
  }
  const missing = needed - phases[open - 1]!.contributors.length;
  return missing > 0
    ? `not finished: phase ${open} needs at least ${missing} more to run \`concordat ceremony contribute\``
    : `not finished: more banks may contribute; \`concordat ceremony finish\` closes phase ${open}`;
}
