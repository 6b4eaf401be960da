import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate } from '../../../crypto/oprf/proof.js';
import { ELEMENT_LENGTH, ORDER, unpack } from '../../../crypto/oprf/ristretto.js';
import { OPRF_REFUSALS, type OprfMessageBody } from '../../../protocol/oprf/messages.js';
import { oprfBodyOf } from '../../network/message-reader.js';
import { defineAdversary } from '../strategy/adversary.js';
import type { OprfAttack, OprfAttackContext } from '../strategy/tag-attack.js';

type Answer = Extract<OprfMessageBody, { type: 'answer' }>;

/** The delay of a slow answer, in Δ. It is longer than a client waits before it retries. */
const SLOW_ANSWER_DELTAS = 6;

/**
 * The replies that a Byzantine server may send instead of its correct answer. Null means no immediate reply.
 */
const SERVER_LIES = {
  /** Two elements are off by opposite amounts, so that their unweighted sum is correct. */
  'wrong evaluation': (answer, _, { group, random }) => {
    const elements = unpack(answer.evaluated, 'evaluated');
    const places = random.shuffle([...elements.keys()]).slice(0, 2);
    for (const [i, place] of places.entries())
      elements[place] = group.add(elements[place]!, group.multiplyBase(i === 0 ? 1n : ORDER - 1n));
    return { ...answer, evaluated: joinBytes(elements) };
  },
  /**
   * The proof is valid, but for a key specific to this client, which would let the server recognise the
   * client's outputs.
   */
  'another key': (answer, blinded, { group }) => ({
    ...answer,
    ...blindEvaluate(group, BigInt(2 + answer.client), blinded),
  }),
  'no proof': (answer) => ({ ...answer, proof: new Uint8Array(0) }),
  slow: (answer, _, { later, sign }) => {
    later(SLOW_ANSWER_DELTAS, () => [{ to: answer.client, bytes: sign(answer) }]);
    return null;
  },
  /** Only the first element is evaluated, as if the budget ended there. */
  stingy: (answer, blinded, { group, shares, index }) => ({
    ...answer,
    ...blindEvaluate(group, shares.get(index)!, blinded.subarray(0, ELEMENT_LENGTH)),
    left: 0,
  }),
  refusal: ({ client, server, periodEnd, version, batch }, _, { random }) => ({
    type: 'refusal',
    client,
    server,
    version,
    batch,
    left: 0,
    reason: random.chance(0.5) ? 'budget' : random.pick(OPRF_REFUSALS),
    periodEnd: periodEnd + random.pick([0, 1e9]),
    sequence: Number.MAX_SAFE_INTEGER,
  }),
} satisfies Record<
  string,
  (answer: Answer, blinded: Uint8Array, context: OprfAttackContext) => OprfMessageBody | null
>;

/** Creates an attack that changes the server's answers to honest banks. */
const alterAnswers =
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

/** Creates an attack that replaces each answer with a random one of the given lies. */
export const tellServerLies = (lies: readonly (keyof typeof SERVER_LIES)[]): OprfAttack =>
  alterAnswers((answer, blinded, context) =>
    SERVER_LIES[context.random.pick(lies)](answer, blinded, context),
  );

/** Tries to give honest banks false OPRF outputs, or none. */
export const badServer = defineAdversary({
  name: 'bad-server',
  description:
    'private profile: evaluates the OPRF wrongly, without a proof, late or only in part, or refuses for a false reason',
  oprf: tellServerLies(Object.keys(SERVER_LIES) as (keyof typeof SERVER_LIES)[]),
});
