import type { Command } from 'commander';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { formatProblem } from '../../node/service/config.js';
import { loadTransport } from '../../node/service/connected-bank.js';
import { inspectNode } from '../../node/service/inspect.js';
import { messageTypeOf } from '../../protocol/wire/message-codec.js';
import type { MessageType } from '../../protocol/wire/messages.js';
import { jsonText } from '../../report/artifacts.js';
import { createTrackedAdversary } from '../../sim/adversaries/tracking.js';
import { usageError } from '../../system/errors.js';
import { expectFile, replaceFile } from '../../system/output.js';
import { STOP_SIGNALS } from '../../system/signals.js';
import { AttackRun } from '../attack-run.js';
import { wholeNumber } from '../options.js';
import { linePrinter } from '../output.js';
import { keystoreTerminal } from '../secret-input.js';

const HELP = `
Runs in the place of that bank's node, with its keys. What it signs stays
evidence against the bank, and some strategies make others disclose records.
\`concordat simulate --help\` lists the strategies.`;

/** `concordat attack`: a hostile member of one's own staging consortium. */
export function define(command: Command): void {
  command
    .argument('<strategy...>', 'of the simulator; several act together')
    .option('--config <file>', 'the configuration of this member’s node', 'node.json')
    .option('--staging <id>', 'the consortium’s id, to say that it is one for tests')
    .option('--epochs <n>', 'end after so many (default: when stopped)', wholeNumber(1))
    .option('--patience <seconds>', 'an epoch that takes longer fails (default: 2,000 Δ)', wholeNumber(1))
    .option('--seed <n>', 'decides its choices', wholeNumber(0), 1)
    .option('--accomplices <bank...>', 'other members that spar, with the same seed')
    .option('--trigger <json>', 'when it attacks, as in a scenario of the campaign')
    .option('--report <file>', 'where the report goes', 'attack.json')
    .option('--json', 'print the report too')
    .addHelpText('after', HELP)
    .action(async (strategies, flags) => spar(strategies, flags));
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

const isType = (name: unknown): boolean =>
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
      received: v.custom<MessageType>(isType, 'received is not a message type'),
    }),
  ]),
);

/** `concordat attack`. The exit code is 1 when the others did not hold, or sealed no epoch against it. */
export async function spar(strategies: readonly string[], flags: AttackFlags): Promise<void> {
  const trigger = v.safeParse(triggerSchema, flags.trigger ?? '{"kind":"always"}');
  if (!trigger.success) usageError(`--trigger: ${trigger.issues[0].message}`);
  const say = linePrinter(flags);
  const acted = new Set<string>();
  const adversary = createTrackedAdversary({ strategies, trigger: trigger.output }, acted);
  expectFile(flags.report);
  // It needs no store, and touches none.
  const { setup, problems: mistakes } = await inspectNode(flags.config, { log: 'init' }, keystoreTerminal);
  if (!setup) usageError(mistakes.map(formatProblem).join('; '));
  const stopping = new AbortController();
  const stop = (): void => stopping.abort();
  try {
    const { manifest } = setup.consortium;
    const { bank, keys, transport } = setup.config;
    const consortiumId = toHex(manifest.consortiumId);
    if (flags.staging !== consortiumId)
      usageError(
        `this may prove ${bank} faulty for good; if "${manifest.body.name}" is a consortium for tests, give the consortiumId of its manifest as --staging`,
      );
    if (manifest.oprf)
      usageError(
        'it keeps nothing on disk, so it would grant tags uncounted: spar under the `shared` profile, and try liars about tags with `concordat simulate`',
      );
    if (keys.signer) usageError('it needs the keystore: a signer signs no lies');
    const accomplices = [...new Set([bank, ...(flags.accomplices ?? [])])]
      .map((id) => manifest.indexOf(id))
      .sort((a, b) => a - b);
    if (accomplices.includes(-1)) usageError('--accomplices names a bank that is not in the manifest');
    for (const [signal] of STOP_SIGNALS) process.on(signal, stop);
    const { seed, epochs = Infinity, patience = 2 * manifest.parameters.delta } = flags;
    const plan = { adversary, accomplices, seed, epochs, patienceMs: 1000 * patience, say };
    const bout = new AttackRun(
      setup,
      await setup.keyring.secretsOf(setup.consortium),
      await loadTransport(transport),
      plan,
    );
    const found = await bout.run(stopping.signal);
    const held = found.violations.length === 0 && found.epochs.length > 0;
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
      ...found,
    };
    const text = jsonText(report);
    replaceFile(flags.report, text);
    if (flags.json) process.stdout.write(text);
    for (const name of strategies)
      if (!acted.has(name)) say(`${name} found no occasion to act: nothing is shown of it`);
    for (const violation of found.violations) say(`violated: ${violation}`);
    say(
      `${held ? 'The others held' : 'Not shown to hold'}; epochs sealed: ${found.epochs.length}; report: ${flags.report}`,
    );
    if (!held) process.exitCode = 1;
  } finally {
    for (const [signal] of STOP_SIGNALS) process.off(signal, stop);
    setup.keyring.erase();
  }
}
