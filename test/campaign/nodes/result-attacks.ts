/**
 * Strategies against the fetching of results. Only whole nodes keep and fetch results, so `simulate` has no use for
 * them. Each is otherwise honest.
 */

import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import type { KeptResult } from '../../../src/protocol/effects/effects.js';
import { type ResultList, resultListCodec } from '../../../src/protocol/model/outcome/result.js';
import { resultRoot } from '../../../src/protocol/model/outcome/result-tree.js';
import { PART_BYTES } from '../../../src/protocol/wire/base-messages.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { OFFER } from '../../../src/protocol/wire/result-messages.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import {
  alterMessages,
  count,
  flipBit,
  otherBanks,
} from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** The value that the liars put into listed rows. */
const FORGED_VALUE = 666n;

type Part = MessageOf<'result-part'>;

/** Returns the result from which the bank answers in this step, if it has one. */
export const keptIn = ({ input }: AttackContext): KeptResult | null =>
  input.type === 'result-response' ? input.kept : null;

/** Returns a well-formed list in which every row's last field is false, or whose secret is if it has no rows. */
export function forgedList({ list }: KeptResult, { manifest }: AttackContext): ResultList {
  const { rows, ...rest } = decode(resultListCodec(manifest.schema), list);
  if (rows.length === 0) return { ...rest, rows, secret: flipBit(rest.secret) };
  return { ...rest, rows: rows.map((row) => ({ ...row, values: row.values.with(-1, FORGED_VALUE) })) };
}

/** Returns an offer or a part as it would be for another list. */
export function withList(part: Part, list: ResultList, { manifest }: AttackContext): Part {
  const bytes = encode(resultListCodec(manifest.schema), list);
  const start = PART_BYTES * (part.part - 1);
  const own = part.part === OFFER ? part.bytes : bytes.subarray(start, start + PART_BYTES);
  return { ...part, length: bytes.length, bytes: own };
}

/** Sends a false list under the true seal. */
const falseList = defineAdversary({
  name: 'false-list',
  attack: alterMessages('result-part', (part, context) => {
    const kept = keptIn(context);
    return kept ? withList(part, forgedList(kept, context), context) : part;
  }),
});

/** Sends a false list, with a certificate that names its root and has the signature of something else. */
const forgedCertificate = defineAdversary({
  name: 'forged-certificate',
  attack: alterMessages('result-part', (part, context) => {
    const kept = keptIn(context);
    if (!kept) return part;
    const { seal } = kept;
    const list = forgedList(kept, context);
    const root = resultRoot({ base: { format: context.manifest, summary: seal.base }, list });
    const { signers, signature } = seal.resolution ?? {
      signers: [...context.manifest.banks.keys()],
      signature: new Uint8Array(96),
    };
    const resolution = { claim: { root, digest: root, unresolved: 0 }, signers, signature };
    return { ...withList(part, list, context), resolution: part.part === OFFER ? resolution : null };
  }),
});

/** Says that it has no result, and so no certificate. */
const deniedResult = defineAdversary({
  name: 'denied-result',
  attack: alterMessages('result-part', (part) => ({
    ...part,
    length: 0,
    resolution: null,
    bytes: new Uint8Array(0),
  })),
});

/** Makes its offers, and never sends a part. */
const withheldList = defineAdversary({
  name: 'withheld-list',
  attack: (outgoing, context) =>
    outgoing.filter(({ bytes }) => {
      const message = context.decode(bytes);
      return message.type !== 'result-part' || message.part === OFFER;
    }),
});

/** Offers a list of 32 parts, and sends each part of it just in time. */
const endlessList = defineAdversary({
  name: 'endless-list',
  attack: (outgoing, context) =>
    outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'result-part') return send;
      const isOffer = message.part === OFFER;
      const bytes = new Uint8Array(isOffer ? 0 : PART_BYTES);
      const after = isOffer ? 0 : 3 * context.manifest.delta;
      return { to: send.to, bytes: context.encode({ ...message, length: 32 * PART_BYTES, bytes }), after };
    }),
});

/** The number of requests that `list-beggar` sends to each bank in an epoch. */
const BEGGED_LISTS = 1000;

/**
 * Requests lists from every bank again and again, and claims a certificate each time. It asks for all epochs up to the
 * one that is not sealed yet, and so also for those of earlier manifests.
 */
const listBeggar = defineAdversary({
  name: 'list-beggar',
  attack(outgoing, context) {
    const { bank, received, incoming, manifest } = context;
    const { epoch } = bank.next;
    const requestsTo = (to: number, after: number, epochs: number) => {
      const sent = count(context, `begged lists/${epoch}/${to}`);
      const request = {
        type: 'result-request',
        epoch: sent % epochs,
        part: 1,
        isCertified: true,
      } as const;
      return sent < BEGGED_LISTS ? [{ to, bytes: context.encode(request), after }] : [];
    };
    if (received?.type === 'result-part')
      return [...outgoing, ...requestsTo(incoming!.from, 0, Math.max(1, epoch))];
    if (count(context, `began to beg/${epoch}`) > 0) return outgoing;
    // Each answer is followed by the next request. Only the first of such a chain may be for the unsealed epoch.
    const starts = Array.from({ length: 20 }, (_, i) => Math.floor((i * manifest.delta) / 2));
    return [
      ...outgoing,
      ...starts.flatMap((after) => otherBanks(context).flatMap((to) => requestsTo(to, after, epoch + 1))),
    ];
  },
});

export const RESULT_ADVERSARIES = {
  'false-list': falseList,
  'forged-certificate': forgedCertificate,
  'denied-result': deniedResult,
  'withheld-list': withheldList,
  'endless-list': endlessList,
  'list-beggar': listBeggar,
};

export type ResultStrategy = keyof typeof RESULT_ADVERSARIES;
