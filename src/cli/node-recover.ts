/** `concordat node recover`: the three steps that take a consortium out of a dead end. */

import { type Command, Option } from 'commander';
import { MAX_RECOVERY_GAP } from '../consortium/reconfiguration/recovery.js';
import { toHex } from '../crypto/encoding/bytes.js';
import { readNode } from '../node/jobs/read-node.js';
import { shortId } from '../node/service/config.js';
import { Keyring } from '../node/service/keyring.js';
import type { SetupReporter } from '../node/setup/exchange.js';
import { addPeers, reviewChange } from '../node/setup/manifest-change.js';
import { prepareNextDialect } from '../node/setup/next-dialect.js';
import {
  confirmRecovery,
  expectPreparable,
  prepareRecovery,
  type RecoveringNode,
  startingPosition,
} from '../node/setup/recovery.js';
import { consortiumLines } from '../report/text/consortium-lines.js';
import { type Fact, labelledLines } from '../report/text/facts.js';
import { grouped } from '../report/text/numbers.js';
import { partitionFact } from '../report/text/partition.js';
import { throwUsageError } from '../system/errors.js';
import { shellQuoted } from '../system/shell.js';
import { deferSignals } from '../system/signals.js';
import {
  type ChangeFlags,
  changeOf,
  exchanging,
  interrupted,
  NEXT_DIALECT_HELP,
  printConsortium,
  terminalReporter,
} from './node-setup.js';
import { typedDigest, wholeNumber } from './options.js';
import { printFacts, printPage } from './output.js';
import { keystoreTerminal, NODE_PASSWORD_HELP } from './secret-input.js';
import { SETTINGS } from './settings.js';

const HELP = `
A quorum of the banks stop their nodes, and each runs three commands:

1. Without options, it prints the first epoch that this bank proposes.
2. With --from and the greatest of those epochs, it makes a new manifest with
   the other banks, and prints a code. This step binds nobody. It takes the
   options for members and terms, which all banks must give alike.
3. With --confirm, after all banks have compared the code by phone, it retires
   the old manifest for good, and signs the change to the new one.

You can stop each step and run it again. See docs/guides/recovery.md.
${NODE_PASSWORD_HELP}`;

interface RecoverFlags extends ChangeFlags {
  readonly from?: number;
  readonly confirm?: string;
  readonly endLog?: boolean;
}

/** The options that do not need `--from`. */
const GENERAL_OPTIONS = ['config', 'exchange', 'json', 'confirm'];

/** Adds `recover` to `concordat node`. */
export function defineRecover(node: Command): void {
  const command = exchanging(node.command('recover'))
    .description('Restart a consortium that can no longer seal, and keep its history.')
    .option('--config <file>', 'the node’s configuration', 'node.json')
    .option(
      '--from <epoch>',
      'step 2: prepare a new manifest with this first epoch',
      wholeNumber(1, 2 ** 31 - 1),
    )
    .addOption(new Option('--confirm <code>', 'step 3: retire the old manifest for good').conflicts('from'))
    .option('--end-log', 'accept that the replicated log ends, and an empty one begins')
    .option('--remove <bank...>', 'go on without these banks')
    .option('--add <bank...>', 'admit these banks, which run `concordat node join`')
    .option('--fingerprint <hex...>', 'the fingerprints of the added banks, in the same order')
    .option('--address <host:port...>', 'the addresses of the added banks (only for the transport tls)')
    .option('--role <name...>', 'roles from the manifest to give to the added banks')
    .option('--schema <schema.json>', 'a new schema')
    .option('--dialect <file>', NEXT_DIALECT_HELP)
    .addHelpText('after', HELP)
    .action(recover);
  for (const option of Object.values(SETTINGS)) command.addOption(option());
}

async function recover(flags: RecoverFlags): Promise<void> {
  if (flags.from === undefined && Object.keys(flags).some((name) => !GENERAL_OPTIONS.includes(name))) {
    throwUsageError(
      'these options need --from. First run `concordat node recover` without them, which proposes an epoch. Then give them with --from',
    );
  }
  const read = await readNode(flags.config);
  const keyring = new Keyring(read.config, read.suite, keystoreTerminal);
  const node = {
    ...read,
    keyring,
    exchange: flags.exchange,
    ...terminalReporter(),
  };
  deferSignals(interrupted);
  try {
    if (flags.confirm !== undefined) {
      await confirm(node, typedDigest(flags.confirm, '--confirm', 'node recover --from'), flags);
    } else if (flags.from !== undefined) await prepare(node, flags.from, flags);
    else await printPosition(node, flags);
  } finally {
    keyring.erase();
  }
}

async function printPosition(node: RecoveringNode, flags: RecoverFlags): Promise<void> {
  const { config, consortium } = node;
  const { seal, isLogLost, least, proposed } = await startingPosition(node);
  const consortiumId = toHex(consortium.manifest.consortiumId);
  const highestSeal = seal?.epoch ?? null;
  const { partition } = consortium.manifest.schema;
  const warning = [
    `This bank’s log is lost or missing, so it proposes to skip ${grouped(MAX_RECOVERY_GAP)} epochs, the most that is allowed.`,
    'The recovery keeps every seal before the epoch that you give as --from, and invalidates any from that epoch on.',
    'Ask all banks and auditors for their latest seal.',
    'If all answer, the banks may agree on less than this proposal, but at least two above the highest of those seals.',
  ].join(' ');
  printFacts(
    flags,
    { bank: config.bank, consortiumId, highestSeal, from: proposed, leastFrom: least, isLogLost, partition },
    [
      partitionFact(partition),
      ['Manifest', `${consortiumId}, in force from epoch ${consortium.chain.epoch}`],
      ['Last seal', highestSeal === null ? 'none under this manifest' : `epoch ${highestSeal}`],
      ['First epoch', `${least} or later; this bank proposes ${proposed}`],
      ['Warning', isLogLost ? warning : null],
      [
        'Next',
        [
          'check that all banks have this manifest, and take the greatest of their proposals;',
          `then each runs \`concordat node recover --config ${shellQuoted(flags.config)} --from EPOCH\``,
        ].join(' '),
      ],
    ],
  );
}

async function prepare(
  node: RecoveringNode & SetupReporter,
  recoverFrom: number,
  flags: RecoverFlags,
): Promise<void> {
  const { bank, replication } = node.config;
  expectPreparable(node, flags);
  const change = { ...changeOf(flags), recoverFrom, endLog: flags.endLog };
  const { addresses } = await reviewChange(node, change, flags);
  const storeDialect = await prepareNextDialect(node, flags);
  const { link, code, indispensable } = await prepareRecovery(node, change, addresses, storeDialect);
  const { successor, epoch, recovery } = link;
  const highestSeal = recovery!.lastSeal?.epoch ?? null;
  const voided = [...new Set(recovery!.voided.map((each) => shortId(each.successor)))];
  const { partition } = successor.schema;
  const facts: Fact[] = [
    partitionFact(partition),
    [
      'First epoch',
      `${epoch}, after ${highestSeal === null ? 'no seal under the old manifest' : `the seal of epoch ${highestSeal}`}`,
    ],
    ['Void', voided.join(', ') || null],
    ['Kept', 'seals, results, receipts and the break ledger; the first changes.csv may list every row'],
    [
      'Cleared',
      `disclosure penalties and proven faults${successor.oprf ? '; OPRF budgets refill, so every member can test more guesses' : ''}`,
    ],
    ['Log', replication?.machine && 'the replicated log ends, and its file is kept; a new one begins empty'],
    [
      'Order',
      indispensable.length > 0 ? `${indispensable.join(', ')} must confirm before any other bank does` : null,
    ],
    ['Code', code],
    [
      'Next',
      [
        'compare the code with every bank by phone;',
        `only if all have the same, run \`concordat node recover --config ${shellQuoted(flags.config)} --exchange ${shellQuoted(flags.exchange)} --confirm CODE\`,`,
        'which cannot be undone',
      ].join(' '),
    ],
  ];
  const json = {
    bank,
    consortiumId: toHex(successor.consortiumId),
    epoch,
    highestSeal,
    voided,
    indispensable,
    code,
    partition,
  };
  printPage(flags, json, (paint) => [
    '',
    ...consortiumLines(successor.body, paint),
    ...labelledLines(facts, paint),
  ]);
}

async function confirm(node: RecoveringNode, code: string, flags: RecoverFlags): Promise<void> {
  const { bank } = node.config;
  const { inForce, addresses, mustStateLoss } = await confirmRecovery(node, code);
  addPeers(flags.config, addresses);
  const start = mustStateLoss
    ? 'the new store is gone, so start the node once with --log lost'
    : 'start the node, without --log lost unless you have put back a copy of its state folder since the second step';
  const advice =
    inForce.manifest.indexOf(bank) < 0
      ? 'this bank is no longer a member'
      : `back up the folder of successors; ${start}`;
  const { partition } = inForce.manifest.schema;
  printConsortium(flags, inForce, { bank, config: flags.config, partition }, advice);
}
