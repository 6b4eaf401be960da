// An oracle for whether an attack happened. The page compares a run with an honest one. This file instead watches what
// a strategy's hooks do in that one run, and knows which deeds each description promises.
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import type { AdversarialSend, Adversary } from '../../../src/sim/adversaries/adversary.js';
import { wasSilent } from '../../../src/virtual/epoch-record.js';
import { prepare } from '../../../tools/playground/play/prepare.js';
import { recordEpoch } from '../../../tools/playground/play/record-epoch.js';
import type { Scenario } from '../../../tools/playground/play/scenario.js';

/** The deeds without which a strategy's description would be untrue of a run. They are model-labelled. */
export const PROMISED_DEEDS: Readonly<Record<string, readonly string[]>> = {
  amnesia: ['creates another core'],
  'bad-encoding': ['adds a message'],
  'bad-opening': ['alters commitment', 'alters inclusion-request'],
  'bad-shares': ['alters slices'],
  'base-beggar': ['adds base-request'],
  beggar: ['adds want', 'adds release-request', 'adds history-request'],
  'cancelling-openings': ['alters commitment'],
  censor: ['ignores a message', 'drops draft'],
  'certificate-echo': ['adds certificate'],
  claimant: ['alters draft'],
  collude: ['falsifies records'],
  'commit-after-draft': ['drops commitment', 'causes an inclusion request'],
  'compression-bomb': ['alters records'],
  confide: ['adds evidence'],
  copycat: ['alters draft'],
  'corrupt-slices': ['alters slices'],
  crash: ['stops'],
  delay: ['delays draft', 'delays vote'],
  'dispute-storm': ['falsifies records'],
  'double-vote': ['adds vote'],
  drip: ['drops records'],
  'early-release-request': ['deals slices', 'adds release-request'],
  'early-slices-flood': ['adds slices'],
  equivocate: ['alters draft', 'adds vote'],
  'evidence-bomb': ['alters slices'],
  'false-abridgement': ['alters draft'],
  'false-attestation': ['falsifies records'],
  'false-placeholders': ['falsifies records'],
  'false-reveal': ['alters release'],
  'false-sum': ['alters draft'],
  falsify: ['falsifies records'],
  'feigned-lack': ['falsifies records', 'adds fetch'],
  flood: ['adds a message'],
  'forge-stats': ['alters slices'],
  'forge-vrf': ['alters new-view'],
  'fork-schedule': ['alters draft'],
  'frame-dealer': ['adds slices', 'adds release'],
  'garbage-sketch': ['alters commitment'],
  'greedy-leader': ['adds sketch-request'],
  'grind-schedule': ['alters draft', 'is left out'],
  'heavy-proof': ['adds evidence'],
  'heavy-slices': ['alters slices'],
  'key-lister': ['falsifies records'],
  'key-splitter': ['alters draft'],
  'late-claimant': ['drops commitment', 'alters inclusion-request'],
  'late-inclusion': ['drops commitment', 'delays inclusion-request'],
  'long-sketch': ['alters commitment'],
  'lying-leader': ['alters draft'],
  'misquoted-commitment': ['alters draft'],
  'misquoted-non-attester': ['alters draft'],
  'omit-vouchers': ['ignores a message', 'causes an inclusion request'],
  'open-selectively': ['deals slices', 'drops release'],
  'other-base': ['alters commitment'],
  'overlong-opening': ['alters commitment'],
  'padded-inclusion-request': ['drops commitment', 'alters inclusion-request'],
  'private-vote': ['drops vote', 'drops certificate'],
  'reorder-slots': ['ignores a message', 'adds draft'],
  replay: ['adds a message'],
  reticent: ['deals slices', 'drops vote', 'delays acknowledgement'],
  'selective-send': ['drops a message'],
  'serve-nothing': ['deals slices', 'drops release'],
  silent: ['is silent'],
  'silent-asker': ['adds forward-request', 'is left out'],
  'slandered-opening': ['ignores a message', 'adds inclusion-request'],
  'slow-leader': ['stalls the epoch'],
  'split-brain': ['creates another core'],
  'split-slices': ['alters slices'],
  'split-vote': ['alters vote'],
  'stale-certificate': ['adds certificate'],
  'stale-run': ['adds commitment'],
  straggler: ['is left out', 'adds fetch', 'adds common-sketch-request'],
  'swap-justification': ['drops certificate', 'adds forward'],
  'swapped-sum': ['alters draft'],
  'two-faced': ['delays draft'],
  'two-new-views': ['drops new-view', 'alters draft'],
  withdraw: ['deals slices', 'drops release'],
  'withheld-commitment': ['alters draft'],
  'withheld-result': ['drops draft', 'drops seal'],
  'withhold-slices': ['drops slices'],
  'wrong-key': ['deals slices', 'alters release'],
  'wrong-rank': ['alters draft'],
};

/** Returns how an `attack` hook changed the messages of one step. */
function changesTo(owed: readonly AdversarialSend[], sent: readonly AdversarialSend[]): string[] {
  const dropped = [...owed];
  const added: AdversarialSend[] = [];
  for (const send of sent) {
    const index = dropped.findIndex(({ to, bytes }) => to === send.to && equalBytes(bytes, send.bytes));
    if (index >= 0) dropped.splice(index, 1);
    else added.push(send);
  }
  const delayed = sent.filter(({ after }) => after);
  const typeOf = ({ bytes }: AdversarialSend) => messageTypeOf(bytes);
  const altered = added.filter((send) => dropped.map(typeOf).includes(typeOf(send)));
  return Object.entries({ drops: dropped, adds: added, delays: delayed, alters: altered }).flatMap(
    ([verb, sends]) => sends.flatMap((send) => [`${verb} ${typeOf(send)}`, `${verb} a message`]),
  );
}

/** Returns an adversary that acts as the given one does, and reports each deed of its hooks. */
function watched(adversary: Adversary, report: (deed: string) => void): Adversary {
  // The simulator recognises this strategy by its hook.
  if (adversary.name === 'silent') return adversary;
  const { attack, accepts, records, claims, core } = adversary;
  const noting =
    <A extends unknown[], T>(deed: string, act: (...args: A) => T) =>
    (...args: A): T => {
      report(deed);
      return act(...args);
    };
  return {
    ...adversary,
    ...(attack && {
      attack: (owed, context) => {
        const { stop } = context;
        const sent = attack(owed, Object.assign(context, { stop: noting('stops', stop) }));
        for (const deed of changesTo(owed, sent)) report(deed);
        return sent;
      },
    }),
    ...(accepts && {
      accepts: (context) => {
        const isAccepted = accepts(context);
        if (!isAccepted) report('ignores a message');
        return isAccepted;
      },
    }),
    ...(records && {
      records: (own, context) => {
        const used = records(own, context);
        const isKept = used.entries.every(
          ({ bytes }, i) => own.entries[i] && equalBytes(bytes, own.entries[i].bytes),
        );
        if (used.size !== own.size || !isKept) report('falsifies records');
        return used;
      },
    }),
    ...(claims && { claims: noting('makes false claims', claims) }),
    ...(core && {
      core: (context) => core({ ...context, create: noting('creates another core', context.create) }),
    }),
  };
}

/** The time in Δ beyond which an epoch on reliable links has been stalled. */
const STALLED_DELTAS = 5;

/** Runs a scenario with one strategy as the page does, and returns the page's trace and the deeds that were seen. */
export function observeDeeds(scenario: Scenario, bls: Bls) {
  const prepared = prepare(scenario, bls, () => {});
  const deeds = new Set<string>();
  const [adversary] = prepared.adversaries.values();
  const spy = watched(adversary!, (deed) => deeds.add(deed));
  const byzantine = [...prepared.adversaries.keys()];
  const adversaries = new Map(byzantine.map((bank) => [bank, spy]));
  const { trace, record } = recordEpoch({ ...prepared, adversaries }, () => {});

  const { inputs } = record.sealed[prepared.honest[0]!]!.seal.header;
  const { from, kind } = trace.flights;
  const sendersOf = (type: string) => [...from].filter((_, i) => trace.kinds[kind[i]!]!.name === type);
  const outcomes = {
    'is silent': byzantine.every((bank) => wasSilent(record, bank)),
    'is left out': byzantine.some((bank) => !inputs.includes(bank)),
    'deals slices': sendersOf('slices').some((bank) => byzantine.includes(bank)) && record.hasOpenedSlices,
    'causes an inclusion request': sendersOf('inclusion-request').length > 0,
    'stalls the epoch': record.tookMs > STALLED_DELTAS * prepared.network.deltaMs,
  };
  for (const [deed, isSeen] of Object.entries(outcomes)) if (isSeen) deeds.add(deed);
  return { trace, deeds: [...deeds] };
}
