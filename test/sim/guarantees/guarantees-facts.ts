import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { encodeConflictTable } from '../../../src/data/conflict/conflict.js';
import { entryOf } from '../../../src/data/records/dataset.js';
import { claimsOf } from '../../../src/protocol/proposal/decoded-draft.js';
import { classRule } from '../../../src/protocol/proposal/draft.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { decodeDraft, ownData } from '../../../src/sim/adversaries/toolkit/drafts.js';
import type { Attacker, Seen } from './guarantees-run.js';

/** What a strategy may be proven to have done, and whether in a given run it must be, by what it did in it. */
export interface Provable {
  readonly kinds: readonly string[];
  readonly must: (attacker: Attacker, seen: Seen) => boolean;
}

/** What honest banks sealed: the same for all, as the invariant checker has checked. */
export const sealedBy = ({ record, honest }: Seen) => record.sealed[honest[0]!]!;

/** What it dealt to honest banks under the draft that was agreed. */
function dealtInAgreed({ sent }: Attacker, seen: Seen): MessageOf<'slices'>[] {
  const { slot } = sealedBy(seen).seal.header;
  return sent.flatMap(({ to, message }) => {
    if (message.type !== 'slices' || !seen.honest.includes(to)) return [];
    return message.slot.view === slot.view && message.slot.index === slot.index ? [message] : [];
  });
}

/** Whether it dealt a payload that was agreed to be put together. */
function wasOpened(attacker: Attacker, seen: Seen): boolean {
  const { holdings } = sealedBy(seen).seal.agreed;
  const dealt = dealtInAgreed(attacker, seen).some(({ envelope }) => envelope.slice !== null);
  return dealt && holdings.some(({ dealer }) => dealer === attacker.bank);
}

/** Whether one of the versions that it had to open is not the one under its data root. */
function misclaims({ context, bank, sent, received }: Attacker, seen: Seen): boolean {
  const { seal, table } = sealedBy(seen);
  const { saltProof } = [...sent, ...received].flatMap(({ message }) =>
    message.type === 'new-view' && message.view === seal.header.slot.view ? [message] : [],
  )[0]!;
  const encoded = encodeConflictTable(table!, classRule(seen.manifest));
  const draft = {
    header: seal.header,
    saltProof,
    commitments: [],
    table: encoded,
    symbols: new Uint8Array(0),
  };
  const read = decodeDraft(context!, draft)!;
  const own = ownData(context!).keyed(read.newView.sketchKey);
  return claimsOf(read, bank).items.some((item) => {
    const { entry } = own.find(toHex(item.subarray(0, 8)))!;
    return !equalBytes(entry.digest, entryOf(seen.manifest.schema, entry.bytes).digest);
  });
}

const always = (): boolean => true;

/** By strategy. Of one that is not here nothing can be proven. */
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
  'bad-shares': { kinds: ['bad-shares'], must: (attacker, seen) => dealtInAgreed(attacker, seen).length > 0 },
  'false-attestation': {
    kinds: ['false-attestation'],
    must: (attacker, seen) => wasOpened(attacker, seen) && misclaims(attacker, seen),
  },
  'forge-stats': {
    kinds: ['bad-shares', 'bad-slices'],
    must: (attacker, seen) => {
      if (!attacker.context?.memory.get('deals falsely')) return false;
      const { statistics } = seen.cell;
      if (statistics === 'open') return wasOpened(attacker, seen);
      return statistics === 'aggregate' && dealtInAgreed(attacker, seen).length > 0;
    },
  },
};
