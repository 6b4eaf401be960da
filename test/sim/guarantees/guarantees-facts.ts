import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { entryOf } from '../../../src/data/records/dataset.js';
import { encodeConflictTable } from '../../../src/protocol/model/conflict/conflict.js';
import { dealerVersions } from '../../../src/protocol/model/draft/decoded-draft.js';
import { classRule } from '../../../src/protocol/model/draft/draft.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { decodeDraft, ownData } from '../../../src/sim/adversaries/toolkit/drafts.js';
import type { Attacker, ObservedSimulation } from './observed-simulation.js';

/**
 * The kinds of evidence that a strategy can leave, and whether its actions in a given run must leave some.
 */
export interface Provable {
  readonly kinds: readonly string[];
  readonly must: (attacker: Attacker, seen: ObservedSimulation) => boolean;
}

/**
 * Returns the epoch that the honest banks sealed. The invariant checker has verified that they all sealed the
 * same.
 */
export const sealedBy = ({ record, honest }: ObservedSimulation) => record.sealed[honest[0]!]!;

/** Returns the slices that the attacker dealt to honest banks under the agreed draft. */
function dealtInAgreed({ sent }: Attacker, seen: ObservedSimulation): MessageOf<'slices'>[] {
  const { slot } = sealedBy(seen).seal.header;
  return sent.flatMap(({ to, message }) => {
    if (message.type !== 'slices' || !seen.honest.includes(to)) return [];
    return message.slot.view === slot.view && message.slot.index === slot.index ? [message] : [];
  });
}

/**
 * Returns whether the attacker dealt a payload that is among the agreed slices, and is therefore
 * reconstructed.
 */
function wasOpened(attacker: Attacker, seen: ObservedSimulation): boolean {
  const { holdings } = sealedBy(seen).seal.agreed;
  const dealt = dealtInAgreed(attacker, seen).some(({ envelope }) => envelope.slice !== null);
  return dealt && holdings.some(({ dealer }) => dealer === attacker.bank);
}

/** Returns whether a version that the attacker had to open differs from the one under its data root. */
function misclaims({ context, bank, sent, received }: Attacker, seen: ObservedSimulation): boolean {
  const { seal, table } = sealedBy(seen);
  const { saltProof } = [...sent, ...received].flatMap(({ message }) =>
    message.type === 'new-view' && message.view === seal.header.slot.view ? [message] : [],
  )[0]!;
  const encoded = encodeConflictTable(table!, classRule(seen.manifest));
  const draft = {
    header: seal.header,
    saltProof,
    commitments: [],
    openingSum: [],
    table: encoded,
    symbols: new Uint8Array(0),
  };
  const decoded = decodeDraft(context!, draft)!;
  const own = ownData(context!).keyed(decoded.newView.sketchKey);
  return dealerVersions(decoded, bank).items.some((item) => {
    const { entry } = own.find(toHex(item.subarray(0, 8)))!;
    return !equalBytes(entry.digest, entryOf(seen.manifest.schema, entry.bytes).digest);
  });
}

const always = (): boolean => true;

/** The evidence that each strategy can leave. A strategy that is not listed leaves none. */
export const PROVABLE: Readonly<Record<string, Provable>> = {
  equivocate: { kinds: ['two-commitments', 'two-proposals', 'two-prepares', 'two-commits'], must: always },
  'double-vote': { kinds: ['two-prepares', 'two-commits'], must: always },
  'corrupt-slices': { kinds: ['bad-slices'], must: wasOpened },
  'split-slices': {
    kinds: ['two-slices'],
    must: (attacker, seen) =>
      new Set(dealtInAgreed(attacker, seen).map(({ dispersal: dealing }) => toHex(dealing.signature))).size >
      1,
  },
  'bad-shares': {
    kinds: ['bad-shares'],
    must: (attacker, seen) => dealtInAgreed(attacker, seen).some(({ envelope }) => envelope.share !== null),
  },
  'false-attestation': {
    kinds: ['false-attestation'],
    must: (attacker, seen) => wasOpened(attacker, seen) && misclaims(attacker, seen),
  },
  'forge-stats': {
    kinds: ['bad-shares'],
    must: (attacker, seen) => {
      if (!attacker.context?.memory.get('deals falsely')) return false;
      const { statistics } = seen.cell;
      return statistics === 'sharing' && dealtInAgreed(attacker, seen).length > 0;
    },
  },
};
