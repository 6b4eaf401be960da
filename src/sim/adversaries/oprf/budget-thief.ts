import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { batchId, isTagRequest, type TagRequest, tagMessageCodec } from '../../../protocol/oprf/messages.js';
import { tagBodyOf } from '../../network/message-reader.js';
import { defineAdversary } from '../strategy/adversary.js';
import type { TagAttackContext, TagSend } from '../strategy/tag-attack.js';
import { honestServers, requestTo } from './requests.js';

/** In Δ: while honest banks still ask, and when most have done. */
const RAIDS = [0.25, 8];
/** Requests that are misused in a raid. */
const LOOT = 3;

/** Every use of one request of an honest bank. */
function misuses(bytes: Uint8Array, isPaid: boolean, context: TagAttackContext): TagSend[] {
  const { random, periodEnd, group, manifest } = context;
  const { body, signature } = decode(tagMessageCodec, bytes);
  if (body.type !== 'request' || Math.max(body.client, body.server) >= manifest.size) return [];
  const { client: as, server: to } = body;
  const other = (to + 1 + random.int(manifest.size - 1)) % manifest.size;
  const altered = (change: Partial<TagRequest>) =>
    encode(tagMessageCodec, { body: { ...body, ...change }, signature });
  return [
    { to, bytes },
    { to: other, as, bytes },
    { to: other, as, bytes: altered({ server: other }) },
    { to, as, bytes: altered({ periodEnd: periodEnd + manifest.guessing!.period }) },
    { to, as, bytes: altered({ blinded: group.fromUniform(random.bytes(64)) }) },
    { ...requestTo(to, context, { client: as }), as },
    // Within its period, to deliver late what a bank did ask for and has not got is the network's right, and no theft.
    ...(isPaid || body.periodEnd !== periodEnd ? [{ to, as, bytes }] : []),
  ];
}

function raid(context: TagAttackContext): TagSend[] {
  const { overheard, random, periodEnd, manifest } = context;
  const bodies = overheard.map(tagBodyOf);
  const isPaid = (request: TagRequest, batch = batchId(request.blinded)) =>
    bodies.some(
      (body) =>
        body?.type === 'answer' &&
        body.server === request.server &&
        equalBytes(body.batch, batch) &&
        body.evaluated.length === request.blinded.length,
    );
  const loot = random.shuffle(overheard.filter(isTagRequest)).slice(0, LOOT);
  return [
    ...loot.flatMap((bytes) => misuses(bytes, isPaid(tagBodyOf(bytes) as TagRequest), context)),
    ...honestServers(context).map((to) =>
      requestTo(to, context, { periodEnd: periodEnd + manifest.guessing!.period }),
    ),
  ];
}

/** Stronger than a bank can be: it hears all links, and sends on them as whom it likes. */
export const budgetThief = defineAdversary({
  name: 'budget-thief',
  description:
    'with tags: forges requests of other banks, and replays them at other servers, in other periods and under other manifests',
  tags: (outgoing, context) => {
    if (context.begins) for (const deltas of RAIDS) context.later(deltas, () => raid(context));
    return outgoing;
  },
});
