import { encode } from '../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../src/extensions/replication/core/decisions/handover-exchange.js';
import type { DecisionVoter } from '../../../src/extensions/replication/core/decisions/terms.js';
import type { ByzantineVoters } from '../../../src/extensions/replication/sim/decisions/adversaries.js';
import type { NodeEffects, SimNode } from '../../../src/virtual/world.js';

/** Returns messages with the locks and certificates that the Byzantine voters can complete or invent with stolen keys. */
export function forgeQuorums(coalition: ByzantineVoters, stolen: readonly DecisionVoter[]): Uint8Array[] {
  const { rounds, threshold } = coalition.context.terms;
  const seen = new Map(
    [...coalition.observed.values()].map((vote) => [`${vote.attempt}/${vote.choice}`, vote]),
  );
  return [...seen.values()]
    .flatMap((vote) => [rounds - 1, rounds].map((round) => ({ ...vote, round })))
    .map((like) => {
      const votes = [
        ...coalition.assemble(like),
        ...stolen.map((voter) => coalition.context.sign(voter, like, '')),
      ];
      return [...new Map(votes.map((vote) => [vote.bank, vote])).values()].sort((a, b) => a.bank - b.bank);
    })
    .filter((quorum) => quorum.length >= threshold)
    .map((quorum) => coalition.context.encode({ quorum }));
}

/** Makes a Byzantine node deny all earlier quorums in a handover, and show each bank some of the forged ones. */
export function withFalseHandover(
  node: SimNode,
  voter: DecisionVoter,
  { context, random }: ByzantineVoters,
  forged: readonly Uint8Array[],
): SimNode {
  const { consortiumId, predecessors = [] } = voter;
  const denial = encode(messageCodec, {
    type: 'inventory',
    consortiumId,
    completed: [...predecessors.keys()],
    entries: [],
  });
  const shown = new Set<number>();
  const message = (to: number, bytes: Uint8Array): NodeEffects => {
    if (context.isOwn(bytes)) return node.message(to, bytes);
    const quorums = shown.has(to) ? [] : forged.filter(() => random.chance(0.5));
    shown.add(to);
    return { send: [denial, ...quorums].map((bytes) => ({ to, bytes })), timers: [] };
  };
  return { ...node, message };
}
