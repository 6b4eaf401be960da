/** Strategies against the resolution that only the tests have. */

import { encode } from '../../../src/crypto/encoding/encoding.js';
import { resolutionStatement } from '../../../src/protocol/model/seal/resolution.js';
import type { Seal } from '../../../src/protocol/model/seal/seal.js';
import { sealedEpochCodec } from '../../../src/protocol/model/seal/sealed-epoch.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks, rewriteMessages } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

const toHonest = (context: AttackContext, message: Message) =>
  honestBanks(context).map((to) => ({ to, bytes: context.encode(message) }));

const floodResolution = defineAdversary({
  name: 'flood-resolution',
  description: 'answers the first vote of each bank with many requests for its vote and its output',
  attack(outgoing, context) {
    const { received, incoming, memory, manifest } = context;
    if (received?.type !== 'resolution-vote' || memory.has(`flooded/${incoming!.from}/${received.epoch}`))
      return outgoing;
    const { epoch, vote } = received;
    memory.set(`flooded/${incoming!.from}/${epoch}`, true);
    const requests = Array.from({ length: 80 }, (_, i) => ({
      to: incoming!.from,
      bytes: context.encode({
        type: 'resolution-request',
        epoch,
        digest: i % 2 === 0 && vote ? vote.claim.digest : null,
      }),
      after: Math.floor((i * manifest.parameters.delta) / 8),
    }));
    return [...outgoing, ...requests];
  },
});

const rushResolution = defineAdversary({
  name: 'rush-resolution',
  description: 'claims to be epochs ahead while the function runs, and serves the bare seal as history',
  attack(outgoing, context) {
    const { received, memory, manifest } = context;
    const messages = outgoing.map(({ bytes }) => context.decode(bytes));
    const added = [];
    const result = messages.find(({ type }) => type === 'result');
    if (result) memory.set('result', result);
    // A signer gets only a compact seal, but a repeated vote is answered with the whole one.
    if (received?.type === 'compact-seal' && memory.has('result'))
      added.push(...toHonest(context, memory.get('result') as Message));
    const seal = [received, ...messages].find((each) => each?.type === 'seal')?.seal;
    if (seal && !memory.has(`seal/${seal.header.epoch}`)) {
      const { resolution: _, ...bare } = seal;
      const { epoch } = seal.header;
      memory.set(`seal/${epoch}`, bare);
      added.push(...toHonest(context, { type: 'resolution-request', epoch: epoch + 2, digest: null }));
    }
    const rewritten = rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'history-response' || !memory.has(`seal/${message.epoch}`)) return message;
      const sealed = { seal: memory.get(`seal/${message.epoch}`) as Seal };
      return { ...message, epochs: [encode(sealedEpochCodec(manifest.size), sealed)] };
    });
    return [...rewritten, ...added];
  },
});

const splitResolution = defineAdversary({
  name: 'split-resolution',
  description: 'sends its vote to one bank, a vote for another claim to all others, and no certificate',
  attack(outgoing, context) {
    const { input, memory } = context;
    if (input.type === 'reconciled') memory.set('root', input.outcome.root);
    const root = memory.get('root') as Uint8Array | undefined;
    return rewriteMessages(outgoing, context, (message, to) => {
      if (message.type === 'seal' && message.seal.resolution) return null;
      if (message.type !== 'resolution-vote' || !message.vote || !root) return message;
      if (to === honestBanks(context)[0]) return message;
      const claim = { ...message.vote.claim, unresolved: message.vote.claim.unresolved + 1 };
      const signature = context.sign(resolutionStatement(message.epoch, root, claim));
      return { ...message, vote: { claim, signature } };
    });
  },
});

export const RESOLUTION_STRATEGIES = {
  'flood-resolution': floodResolution,
  'rush-resolution': rushResolution,
  'split-resolution': splitResolution,
};
