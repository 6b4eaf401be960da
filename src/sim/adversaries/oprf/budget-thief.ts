import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import {
  batchId,
  isOprfRequest,
  type OprfRequest,
  oprfMessageCodec,
} from '../../../protocol/oprf/messages.js';
import { oprfBodyOf } from '../../network/message-reader.js';
import { defineAdversary } from '../strategy/adversary.js';
import type { OprfAttackContext, OprfSend } from '../strategy/tag-attack.js';
import { honestServers, signRequest } from './requests.js';

/**
 * The times at which `budget-thief` replays requests, in Δ: while honest banks are still requesting, and
 * after most have finished.
 */
const REPLAY_DELTAS = [0.25, 8];
/** The number of intercepted requests that are replayed each time. */
const REPLAYED_REQUESTS = 3;

/** Returns every replay and forgery that can be made from one request of an honest bank. */
function misuses(bytes: Uint8Array, isPaid: boolean, context: OprfAttackContext): OprfSend[] {
  const { random, periodEnd, group, manifest } = context;
  const { body, signature } = decode(oprfMessageCodec, bytes);
  if (body.type !== 'request' || Math.max(body.client, body.server) >= manifest.size) return [];
  const { client: as, server: to } = body;
  const other = (to + 1 + random.int(manifest.size - 1)) % manifest.size;
  const altered = (change: Partial<OprfRequest>) =>
    encode(oprfMessageCodec, { body: { ...body, ...change }, signature });
  return [
    { to, bytes },
    { to: other, as, bytes },
    { to: other, as, bytes: altered({ server: other }) },
    { to, as, bytes: altered({ periodEnd: periodEnd + manifest.oprf!.period }) },
    { to, as, bytes: altered({ blinded: group.fromUniform(random.bytes(64)) }) },
    { ...signRequest(to, context, { client: as }), as },
    // Delivering an unanswered request late, within its period, is ordinary network behaviour and does not
    // count as theft.
    ...(isPaid || body.periodEnd !== periodEnd ? [{ to, as, bytes }] : []),
  ];
}

function replayRequests(context: OprfAttackContext): OprfSend[] {
  const { intercepted: overheard, random, periodEnd, manifest } = context;
  const bodies = overheard.map(oprfBodyOf);
  const isPaid = (request: OprfRequest, batch = batchId(request.blinded)) =>
    bodies.some(
      (body) =>
        body?.type === 'answer' &&
        body.server === request.server &&
        equalBytes(body.batch, batch) &&
        body.evaluated.length === request.blinded.length,
    );
  const stolen = random.shuffle(overheard.filter(isOprfRequest)).slice(0, REPLAYED_REQUESTS);
  return [
    ...stolen.flatMap((bytes) => misuses(bytes, isPaid(oprfBodyOf(bytes) as OprfRequest), context)),
    ...honestServers(context).map((to) =>
      signRequest(to, context, { periodEnd: periodEnd + manifest.oprf!.period }),
    ),
  ];
}

/**
 * Tries to spend other banks' OPRF budgets. It is stronger than a real bank: it reads all links and can
 * impersonate any sender.
 */
export const budgetThief = defineAdversary({
  name: 'budget-thief',
  description:
    "private profile: forges other banks' OPRF requests, and replays them at other servers, in other periods and under other manifests",
  oprf: (outgoing, context) => {
    if (context.isFirstStep)
      for (const deltas of REPLAY_DELTAS) context.later(deltas, () => replayRequests(context));
    return outgoing;
  },
});
