import type { Command } from 'commander';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { formatProblem } from '../../node/service/config.js';
import { loadTransport } from '../../node/service/connected-bank.js';
import { inspectNode } from '../../node/service/inspect.js';
import { messageTypeOf } from '../../protocol/wire/message-codec.js';
import type { MessageType } from '../../protocol/wire/messages.js';
import { jsonText } from '../../report/files/formats.js';
import { createTrackedAdversary } from '../../sim/adversaries/tracking.js';
import { usageError } from '../../system/errors.js';
import { expectFile, replaceFile } from '../../system/output.js';
import { STOP_SIGNALS } from '../../system/signals.js';
import { AttackRun } from '../attack-run.js';
import { wholeNumber } from '../options.js';
import { linePrinter } from '../output.js';
import { keystoreTerminal } from '../secret-input.js';

const HELP = `
The command runs in place of this bank's node, with its real keys. Whatever it
signs remains evidence against the bank, and some strategies make other banks
disclose records. \`concordat simulate --list-adversaries\` lists the strategies.
The exit code is 1 if a guarantee was violated or no epoch was sealed.

Triggers:
  {"kind":"always"}
  {"kind":"between","fromMs":0,"untilMs":5000}
  {"kind":"chance","share":0.5}
  {"kind":"after","received":"vote"}`;

/**
 * `concordat attack`: acts as a Byzantine member of a staging consortium, and reports whether the others
 * withstood it.
 */
export function define(command: Command): void {
  command
    .argument('<strategy...>', 'adversary strategies of the simulator; several are combined')
    .option('--config <file>', 'the configuration of this bank’s node', 'node.json')
    .option('--staging <id>', 'the consortium’s id, to confirm that it is only for tests')
    .option('--epochs <n>', 'stop after this many epochs (default: run until stopped)', wholeNumber(1))
    .option('--patience <seconds>', 'fail if an epoch takes longer (default: 2,000 Δ)', wholeNumber(1))
    .option('--seed <n>', 'seed of the attacker’s random choices', wholeNumber(0), 1)
    .option('--accomplices <bank...>', 'other banks that attack, with the same seed')
    .option('--trigger <json>', 'when to attack, as one of the triggers below (default: always)')
    .option('--report <file>', 'where to write the report', 'attack.json')
    .option('--json', 'also print the report as JSON')
    .addHelpText('after', HELP)
    .action(run);
}

interface AttackFlags {
  readonly config: string;
  readonly staging?: string;
  readonly epochs?: number;
  readonly patience?: number;
  readonly seed: number;
  readonly accomplices?: readonly string[];
  readonly trigger?: string;
  readonly report: string;
  readonly json?: boolean;
}

const isMessageType = (name: unknown): boolean =>
  name !== 'unknown' &&
  Array.from({ length: 256 }, (_, byte) => messageTypeOf(Uint8Array.of(byte))).some((type) => type === name);

const triggerSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.variant('kind', [
    v.strictObject({ kind: v.literal('always') }),
    v.strictObject({ kind: v.literal('between'), fromMs: v.number(), untilMs: v.number() }),
    v.strictObject({ kind: v.literal('chance'), share: v.pipe(v.number(), v.minValue(0), v.maxValue(1)) }),
    v.strictObject({
      kind: v.literal('after'),
      received: v.custom<MessageType>(isMessageType, 'received is not a message type'),
    }),
  ]),
);

async function run(strategies: readonly string[], flags: AttackFlags): Promise<void> {
  const trigger = v.safeParse(triggerSchema, flags.trigger ?? '{"kind":"always"}');
  if (!trigger.success) usageError(`--trigger: ${trigger.issues[0].message}`);
  const print = linePrinter(flags);
  const acted = new Set<string>();
  const adversary = createTrackedAdversary({ strategies, trigger: trigger.output }, acted);
  expectFile(flags.report);
  // The attacker needs no store. With `log: 'init'`, `inspectNode` does not require one, and nothing opens
  // it.
  const { setup, problems: mistakes } = await inspectNode(flags.config, { log: 'init' }, keystoreTerminal);
  if (!setup) usageError(mistakes.map(formatProblem).join('; '));
  const stopping = new AbortController();
  const stop = (): void => stopping.abort();
  try {
    const { manifest } = setup.consortium;
    const { bank, transport } = setup.config;
    const consortiumId = toHex(manifest.consortiumId);
    if (flags.staging !== consortiumId)
      usageError(
        `an attack may leave permanent evidence against ${bank}; if "${manifest.body.name}" is a consortium for tests, pass the consortiumId of its manifest as --staging`,
      );
    if (manifest.schema.matching !== undefined)
      usageError(
        'attack takes part in epochs, and this consortium matches; try `concordat match --adversary`',
      );
    if (manifest.oprf)
      usageError(
        'attack keeps nothing on disk, so it would grant OPRF evaluations without counting them; use a consortium with the `shared` profile, and try OPRF attacks with `concordat simulate`',
      );
    const accomplices = [...new Set([bank, ...(flags.accomplices ?? [])])]
      .map((id) => manifest.indexOf(id))
      .sort((a, b) => a - b);
    if (accomplices.includes(-1)) usageError('--accomplices names a bank that is not in the manifest');
    for (const [signal] of STOP_SIGNALS) process.on(signal, stop);
    const { seed, epochs = Infinity, patience = 2 * manifest.parameters.delta } = flags;
    const plan = { adversary, accomplices, seed, epochs, patienceMs: 1000 * patience, print };
    const attack = new AttackRun(
      setup,
      await setup.keyring.secretsOf(setup.consortium),
      await loadTransport(transport),
      plan,
    );
    const findings = await attack.run(stopping.signal);
    const held = findings.violations.length === 0 && findings.epochs.length > 0;
    const report = {
      format: 'concordat-attack',
      version: 1,
      consortiumId,
      bank,
      transport,
      strategies,
      seed,
      acted: [...acted],
      held,
      ...findings,
    };
    const text = jsonText(report);
    replaceFile(flags.report, text);
    if (flags.json) process.stdout.write(text);
    for (const name of strategies)
      if (!acted.has(name)) print(`${name} had no opportunity to act, so this run says nothing about it`);
    for (const violation of findings.violations) print(`violated: ${violation}`);
    print(
      `${held ? 'The others held' : 'Not shown to hold'}; epochs sealed: ${findings.epochs.length}; report: ${flags.report}`,
    );
    if (!held) process.exitCode = 1;
  } finally {
    for (const [signal] of STOP_SIGNALS) process.off(signal, stop);
    setup.keyring.erase();
  }
}
