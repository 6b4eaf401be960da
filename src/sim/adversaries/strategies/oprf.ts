/**
 * Strategies that attack the correctness of the threshold OPRF, or the budgets of honest banks. They act only
 * under the private profile.
 */

import { equalBytes, joinBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { blindEvaluate } from '../../../crypto/oprf/dleq.js';
import { decodeScalar, ELEMENT_LENGTH, ORDER, unpack } from '../../../crypto/oprf/ristretto.js';
import { oprfElementOf } from '../../../crypto/oprf/voprf.js';
import { OPRF_ELEMENT_LENGTH } from '../../../data/oprf/wire-record.js';
import {
  batchOf,
  isFromClient,
  OPRF_REFUSALS,
  type OprfClientMessage,
  type OprfMessageBody,
  type OprfProgress,
  type OprfRequest,
  oprfMessageCodec,
} from '../../../protocol/bank/oprf/messages.js';
import { oprfBodyOf } from '../../network/message-reader.js';
import { defineAdversary, type OprfAttack, type OprfAttackContext, type OprfSend } from '../adversary.js';
import { alterMessages } from '../toolkit/attack-steps.js';
import { honestServers, signRequest } from '../toolkit/oprf-requests.js';

type Answer = Extract<OprfMessageBody, { type: 'answer' }>;

/** Returns the reply that replaces a true answer, or null to send none. */
type ServerLie = (answer: Answer, blinded: Uint8Array, context: OprfAttackContext) => OprfMessageBody | null;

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
    for (const [i, place] of places.entries()) {
      elements[place] = group.add(elements[place]!, group.multiplyBase(i === 0 ? 1n : ORDER - 1n));
    }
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
  /** Only the first element is evaluated. */
  stingy: (answer, blinded, { group, shares, index }) => ({
    ...answer,
    ...blindEvaluate(group, shares.get(index)!, blinded.subarray(0, ELEMENT_LENGTH)),
    left: 0,
  }),
  refusal: ({ client, server, version, batch }, _, { random }) => ({
    type: 'refusal',
    client,
    server,
    version,
    batch,
    left: 0,
    reason: random.chance(0.5) ? 'budget' : random.pick(OPRF_REFUSALS),
    sequence: Number.MAX_SAFE_INTEGER,
  }),
} satisfies Record<string, ServerLie>;

/** Creates an attack that changes the server's answers to honest banks. */
const alterAnswers =
  (lie: ServerLie): OprfAttack =>
  (outgoing, context) =>
    outgoing.flatMap((send) => {
      const { received, shares, sign } = context;
      const answer = oprfBodyOf(send.bytes);
      if (answer?.type !== 'answer' || received?.type !== 'request' || shares.has(send.to)) return [send];
      const reply = lie(answer, received.blinded, context);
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

/**
 * The times at which `budget-thief` replays requests, in Δ: while honest banks are still requesting, and
 * after most have finished.
 */
const REPLAY_DELTAS = [0.25, 8];
/** The number of intercepted requests that are replayed each time. */
const REPLAYED_REQUESTS = 3;

/**
 * Returns every replay and forgery that can be made from one request or progress report of an honest bank.
 */
function misuses(bytes: Uint8Array, isPaid: boolean, context: OprfAttackContext): OprfSend[] {
  const { random, group, manifest } = context;
  const { body, signature } = decode(oprfMessageCodec, bytes);
  if (!isFromClient(body) || Math.max(body.client, body.server) >= manifest.size) return [];
  const { client: as, server: to } = body;
  const other = (to + 1 + random.int(manifest.size - 1)) % manifest.size;
  const altered = (change: Partial<OprfRequest & OprfProgress>) =>
    encode(oprfMessageCodec, { body: { ...body, ...change }, signature });
  const element = group.fromUniform(random.bytes(64));
  return [
    { to, bytes },
    { to: other, as, bytes },
    { to: other, as, bytes: altered({ server: other }) },
    { to, as, bytes: altered(body.type === 'request' ? { blinded: element } : { batch: element }) },
    { ...signRequest(to, context, { client: as }), as },
    // Delivering an unanswered request late is ordinary network behaviour and does not
    // count as theft.
    ...(isPaid ? [{ to, as, bytes }] : []),
  ];
}

function replayRequests(context: OprfAttackContext): OprfSend[] {
  const { intercepted, random } = context;
  const bodies = intercepted.map(oprfBodyOf);
  const isPaid = (request: OprfClientMessage, { batch, count } = batchOf(request)) =>
    bodies.some(
      (body) =>
        body?.type === 'answer' &&
        body.server === request.server &&
        equalBytes(body.batch, batch) &&
        body.evaluated.length === ELEMENT_LENGTH * count,
    );
  const requests = intercepted.filter((_, i) => isFromClient(bodies[i]!));
  const stolen = random.shuffle(requests).slice(0, REPLAYED_REQUESTS);
  return stolen.flatMap((bytes) => misuses(bytes, isPaid(oprfBodyOf(bytes) as OprfClientMessage), context));
}

/**
 * Tries to spend other banks' OPRF budgets. It is stronger than a real bank: it reads all links and can
 * impersonate any sender.
 */
export const budgetThief = defineAdversary({
  name: 'budget-thief',
  description:
    "private profile: forges other banks' OPRF requests, and replays them at other servers, on later days and under other manifests",
  oprf: (outgoing, context) => {
    if (context.isFirstStep) {
      for (const deltas of REPLAY_DELTAS) context.later(deltas, () => replayRequests(context));
    }
    return outgoing;
  },
});

/** The key that `old-key` uses under a genesis manifest, where there is no previous key. */
const FOREIGN_KEY = 7n;

const withOldShare = alterAnswers((answer, blinded, { group, former }) => ({
  ...answer,
  ...blindEvaluate(group, former ? decodeScalar(former.share) : FOREIGN_KEY, blinded),
}));

/** Keeps using its key share and its OPRF elements from the previous manifest. */
export const oldKey = defineAdversary({
  name: 'old-key',
  description:
    'private profile: answers with its previous key share, requests under the previous key, and uses OPRF outputs of that key',
  oprf: (outgoing, context) => {
    if (!context.isFirstStep) return withOldShare(outgoing, context);
    const { dataset, former, group, manifest, random, forgeElement } = context;
    for (const entry of dataset.entries.filter(() => random.chance(0.5))) {
      for (const digest of [entry.keyDigest, entry.digest]) {
        const element = former ? former.cache.get(digest) : oprfElementOf(group, FOREIGN_KEY, digest);
        if (element) forgeElement(digest, element);
      }
    }
    const version = manifest.oprf!.version - 1;
    return [...honestServers(context).map((to) => signRequest(to, context, { version })), ...outgoing];
  },
});

/** The fraction of keys that get a made-up OPRF element. */
const FALSE_KEYS = 0.15;
/** The fraction of records that get a made-up OPRF element. */
const FALSE_RECORDS = 0.4;

/**
 * Makes up OPRF elements, which no bank can verify alone. Such a record must count as just another Byzantine
 * version.
 */
export const falseOprfElement = defineAdversary({
  name: 'false-oprf-element',
  description:
    'private profile: commits to true records with made-up OPRF elements shared with its accomplices, and corrupts the elements it sends',
  oprf: (outgoing, { isFirstStep, dataset, sharedRandom, forgeElement }) => {
    const makeUp = (digest: Uint8Array, share: number): void => {
      const choice = sharedRandom.fork(toHex(digest));
      if (choice.chance(share)) forgeElement(digest, choice.bytes(OPRF_ELEMENT_LENGTH));
    };
    for (const { keyDigest, digest } of isFirstStep ? dataset.entries : []) {
      makeUp(keyDigest, FALSE_KEYS);
      makeUp(digest, FALSE_RECORDS);
    }
    return outgoing;
  },
  attack: alterMessages('records', (message, { manifest, random }) => {
    if (!manifest.oprf) return message;
    const records = message.records.map((record) => {
      const at = record.length - 1 - random.int(2 * OPRF_ELEMENT_LENGTH);
      return record.with(at, record[at]! ^ 1);
    });
    return { ...message, records };
  }),
});
