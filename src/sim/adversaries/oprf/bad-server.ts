import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate } from '../../../crypto/oprf/proof.js';
import { ELEMENT_LENGTH, ORDER, unpack } from '../../../crypto/oprf/ristretto.js';
import { OPRF_REFUSALS, type OprfMessageBody } from '../../../protocol/oprf/messages.js';
import { oprfBodyOf } from '../../network/message-reader.js';
import { defineAdversary } from '../strategy/adversary.js';
import type { OprfAttack, OprfAttackContext } from '../strategy/tag-attack.js';

type Answer = Extract<OprfMessageBody, { type: 'answer' }>;

/** In Δ: longer than a client waits before it asks again. */
const SLOW_ANSWER_DELTAS = 6;

/** What a server says in place of its answer to these elements; null for nothing, for now. */
const SERVER_LIES = {
  /** One element is off, and another by as much the other way: their plain sum is right. */
  'wrong evaluation': (answer, _, { group, random }) => {
    const elements = unpack(answer.evaluated, 'evaluated');
    for (const [i, place] of random
      .shuffle([...elements.keys()])
      .slice(0, 2)
      .entries())
      elements[place] = group.add(elements[place]!, group.multiplyBase(i === 0 ? 1n : ORDER - 1n));
    return { ...answer, evaluated: joinBytes(elements) };
  },
  /** With a true proof, of a key by which it would know this client's tags from others'. */
  'another key': (answer, blinded, { group }) => ({
    ...answer,
    ...blindEvaluate(group, BigInt(2 + answer.client), blinded),
  }),
  'no proof': (answer) => ({ ...answer, proof: new Uint8Array(0) }),
  slow: (answer, _, { later, sign }) => {
    later(SLOW_ANSWER_DELTAS, () => [{ to: answer.client, bytes: sign(answer) }]);
    return null;
  },
  /** A true answer for one element, as if the budget ended there. */
  stingy: (answer, blinded, { group, shares, index }) => ({
    ...answer,
    ...blindEvaluate(group, shares.get(index)!, blinded.subarray(0, ELEMENT_LENGTH)),
    left: 0,
  }),
  refusal: ({ client, server, periodEnd, version, batch }, _, { random }) => ({
    ...{ type: 'refusal', client, server, version, batch, left: 0 },
    reason: random.chance(0.5) ? 'budget' : random.pick(OPRF_REFUSALS),
    periodEnd: periodEnd + random.pick([0, 1e9]),
    sequence: Number.MAX_SAFE_INTEGER,
  }),
} satisfies Record<
  string,
  (answer: Answer, blinded: Uint8Array, context: OprfAttackContext) => OprfMessageBody | null
>;

/** How a server may lie. */
export type ServerLie = keyof typeof SERVER_LIES;

/** A server that changes its answers to honest banks. */
export const alterAnswers =
  (
    lie: (answer: Answer, blinded: Uint8Array, context: OprfAttackContext) => OprfMessageBody | null,
  ): OprfAttack =>
  (outgoing, context) =>
    outgoing.flatMap((send) => {
      const { received: heard, shares, sign } = context;
      const answer = oprfBodyOf(send.bytes);
      if (answer?.type !== 'answer' || heard?.type !== 'request' || shares.has(send.to)) return [send];
      const reply = lie(answer, heard.blinded, context);
      return reply ? [{ to: send.to, bytes: sign(reply) }] : [];
    });

/** A server that tells one of these lies in place of each answer. */
export const tellServerLies = (lies: readonly ServerLie[]): OprfAttack =>
  alterAnswers((answer, blinded, context) =>
    SERVER_LIES[context.random.pick(lies)](answer, blinded, context),
  );

/** Wants honest banks to have false tags, or none. */
export const badServer = defineAdversary({
  name: 'bad-server',
  description: 'with tags: evaluates wrongly, without proof, late or in part, or refuses for a false reason',
  oprf: tellServerLies(Object.keys(SERVER_LIES) as ServerLie[]),
});
