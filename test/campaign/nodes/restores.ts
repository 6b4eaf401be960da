/** A restore that follows a scenario's ordinary faults, and a Byzantine bank that wants the restored one to sign twice. */

import { consentFile, suspendedFile } from '../../../src/node/service/reconfiguration.js';
import { answerIn, askingNonce, isAsking, withAnswer } from '../../../src/protocol/bank/sync/untouched.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { rewriteMessages } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { rmSync } from '../../../src/system/files.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';
import { type DiskDirectory, findEntry } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import type { Deception } from './deceiver.js';
import { filesOf, loseFiles } from './files.js';
import type { NodeScenario } from './scenario.js';

/** The return of a bank to a backup. Without a deception, it is from before every change of manifest. */
export interface Restore {
  readonly bank: string;
  /** The number of signed messages after which the bank loses its disk, so that an epoch is under way unless it is 0. */
  readonly afterSignatures: number;
  /** The work of a thief of retired keys, which also chooses the manifest of the backup. */
  readonly deception?: Deception | undefined;
}

/** Returns an empty history that calls every epoch untouched, in place of any answer to that question. */
export function denyEverything(message: Message): Message {
  if (message.type !== 'history-response' && message.type !== 'pruned') return message;
  const question = askingNonce(message.incarnation);
  if (!isAsking(message.incarnation) && answerIn(message, question) === null) return message;
  const echo = withAnswer({ epoch: message.epoch, incarnation: question }, 0);
  return { type: 'history-response', ...echo, epochs: [] };
}

/** Tells a bank that has lost its log that nothing more is sealed, and that no epoch is touched. It is otherwise honest. */
export const falseUntouched = defineAdversary({
  name: 'false-untouched',
  attack: (outgoing, context) => rewriteMessages(outgoing, context, denyEverything),
});

/** Tells a bank that has lost its log nothing about untouched epochs. Among four banks, that one then abstains for three. */
export const withheldUntouched = defineAdversary({
  name: 'withheld-untouched',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'history-response') return message;
      const question = askingNonce(message.incarnation);
      return answerIn(message, question) === null ? message : { ...message, incarnation: question };
    }),
});

/** Replaces a node's disk by a backup, which lacks the reconfigurations and consents that have come since. */
export function restoreBackup(node: SimulatedNode, backup: DiskDirectory): void {
  node.replaceDisk(backup);
  for (const path of filesOf(node, 'successors').keys()) {
    const isOfChange = /\/(\d+\.succession|after-\d+\.manifest)\.json$/.test(path);
    if (isOfChange && !findEntry(backup, `/${path}`)) loseFiles(node, RegExp(`^${path}$`));
  }
}

/** Consents again, as an operator does who still wants the change, once a node runs after the loss of its log. */
export function repeatSuspendedConsent(node: SimulatedNode, firstEpochs: readonly number[]): void {
  if (node.handle?.status().state !== 'open') return;
  for (const epoch of firstEpochs) {
    const file = consentFile('successors', { chain: { epoch } });
    const suspended = node.read(suspendedFile(file));
    if (suspended === null) continue;
    node.write(file, suspended);
    node.computer.operate(() => rmSync(node.path(suspendedFile(file))));
  }
}

/**
 * Adds a restore to the scenarios in which a bank loses its log. It strikes another bank, and takes fewer epochs than
 * the first loss saves. Many of those scenarios also get a Byzantine bank, which otherwise follows the protocol.
 */
export function withRestore(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, deadEnd } = scenario;
  const loss = faults.find(({ type }) => type === 'lost-disk' || type === 'restored-backup');
  if (!loss || banks.length > 7) return scenario;
  const random = new Random(seed).fork('restore');
  const others = random.shuffle(banks.filter((bank) => bank !== loss.bank));
  // A backup from before a rotation lacks the bank's present keys.
  const unfit = changes.flatMap(({ rotate = [], remove = [] }) => [...rotate, ...remove]);
  const bank = others.find((each) => !unfit.includes(each))!;
  const restore = { bank, afterSignatures: random.pick([0, 1, 1, 2, 4, 7]) };

  // A dead end has chosen its own faulty bank.
  if (deadEnd || !random.chance(0.7)) return { ...scenario, restore };
  const attacker = others.find((each) => each !== bank)!;
  return { ...scenario, restore, byzantine: { bank: attacker, strategy: 'false-untouched' } };
}
