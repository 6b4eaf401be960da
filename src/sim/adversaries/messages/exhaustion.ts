import { leaderOf } from '../../../protocol/config/chain.js';
import { maxFragment } from '../../../protocol/dispersal/slice-header.js';
import { lastSlotIndex } from '../../../protocol/signing/slot.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { releaseRequestStatement, wantStatement } from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** The number of views, from view 0, for which `early-slices-flood` sends slices. */
const FLOODED_VIEWS = 3;

/**
 * Tries to fill a bank's memory with slices that cannot be verified until the draft of their slot is known.
 */
export const earlySlicesFlood = defineAdversary({
  name: 'early-slices-flood',
  description: 'sends slices of the maximum size for every slot of three views, before any draft exists',
  attack: (outgoing, context) => {
    const { bank, received: heard, memory, manifest, index, encode } = context;
    const { epoch } = bank.chain;
    if (heard?.type !== 'new-view' || memory.get('flooded') === epoch) return outgoing;
    memory.set('flooded', epoch);
    const fragment = new Uint8Array(maxFragment(manifest.size));
    const more: AdversarialSend[] = [];
    for (let view = 0; view < FLOODED_VIEWS; view++)
      for (let slot = 0; slot <= lastSlotIndex(manifest.faults); slot++) {
        const bytes = encode({
          type: 'slices',
          epoch,
          slot: { view, index: slot },
          dispersal: { dispersal: null, statistics: null, signature: new Uint8Array(64) },
          envelope: {
            slice: { index: 0, fragment, proof: [], share: 1n },
            share: null,
            signature: new Uint8Array(64),
          },
        });
        // One receiver is enough to test the limits, and sending this much to all banks would slow the
        // simulation.
        const to = leaderOf(bank.chain, 0) === index ? (index + 1) % manifest.size : leaderOf(bank.chain, 0);
        more.push({ to, bytes });
      }
    return [...outgoing, ...more];
  },
});

/** The number of requests of each type that `beggar` sends to each bank at a time. */
const BEGGAR_REQUESTS = 40;

/** Sends many small requests that each draw a large response. */
export const beggar = defineAdversary({
  name: 'beggar',
  description:
    'requests the draft, the slices, the seal and the history forty times from every bank; otherwise honest',
  attack: (outgoing, context) => {
    const { bank, received: heard, memory } = context;
    const { epoch } = bank.chain;
    const decided =
      heard?.type === 'certificate' || heard?.type === 'release' || heard?.type === 'compact-seal'
        ? heard.certificate
        : null;
    const sealed = heard?.type === 'seal' || heard?.type === 'compact-seal';
    const value =
      decided?.phase === 'commit' ? decided.value : heard?.type === 'seal' ? heard.seal.commit.value : null;
    const name = `begged/${epoch}/${sealed}`;
    if (!value || memory.has(name)) return outgoing;
    memory.set(name, true);
    return [...outgoing, ...beggarRequests(value, context)];
  },
});

function beggarRequests(value: Uint8Array, context: AttackContext): AdversarialSend[] {
  const { bank, encode, sign } = context;
  const { epoch } = bank.chain;
  const draft = { epoch, value };
  const seal = { epoch, value: null };
  const messages: Message[] = [
    { type: 'want', ...draft, signature: sign(wantStatement(draft)) },
    { type: 'want', ...seal, signature: sign(wantStatement(seal)) },
    { type: 'release-request', ...draft, signature: sign(releaseRequestStatement(draft)) },
    { type: 'history-request', epoch: 0, incarnation: new Uint8Array(16) },
  ];
  const requests = messages.map((message) => encode(message));
  return otherBanks(context).flatMap((to) =>
    requests.flatMap((bytes) => Array.from({ length: BEGGAR_REQUESTS }, () => ({ to, bytes }))),
  );
}
