import { toHex } from '../../../crypto/encoding/bytes.js';
import { Sketch } from '../../../data/sketch/sketch.js';
import { SketchItems } from '../../../data/sketch/sketch-items.js';
import { SketchKey } from '../../../data/sketch/sketch-key.js';
import { verifyViewProofs } from '../../../protocol/proposal/opening.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { sketchRequestStatement } from '../../../protocol/wire/requests.js';
import { symbolCounts } from '../../invariants/symbol-counts.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { ownData } from '../strategy/redealing.js';

/**
 * The sketches that `greedy-leader` may present: its own, an empty one, one of as many random records, or one
 * of far more.
 */
const SKETCH_KINDS = ['own', 'none', 'foreign', 'inflated'] as const;
/** The number of records in an inflated sketch, in addition to four for each true record. */
const INVENTED_RECORDS = 4000;

/** The number of requests to each bank in a view, which is one more than a bank answers. */
const SYMBOL_REQUESTS = 4;

/** The number of requests made to one bank in a view, and the symbols received from it and sent to it. */
interface SymbolProgress {
  part: number;
  given: number;
  shown: number;
}

/** Returns the sketch that the leader presents in a view, or null before its new-view message. */
function sketchToShow(view: number, context: AttackContext): Sketch | null {
  const { memory, random, manifest, suite, bank, dataset } = context;
  const name = `greedy/${bank.chain.epoch}/${view}`;
  const made = memory.get(name) as Sketch | undefined;
  const open = memory.get(`${name}/open`) as MessageOf<'new-view'> | undefined;
  if (made || !open) return made ?? null;
  const kind = random.pick(SKETCH_KINDS);
  const opened = verifyViewProofs({ manifest, suite, chain: bank.chain }, view, open.proof, open.saltProof);
  if (!opened) return null;
  const count = { own: 0, none: 0, foreign: dataset.size, inflated: 4 * dataset.size + INVENTED_RECORDS }[
    kind
  ];
  const items = Array.from({ length: count }, () => random.bytes(24));
  const distinct = [...new Map(items.map((item) => [toHex(item), item])).values()];
  const sketch =
    kind === 'own'
      ? ownData(context).keyed(opened.sketchKey).sketch
      : new Sketch(SketchItems.fromItems(new SketchKey(opened.sketchKey), distinct));
  memory.set(name, sketch);
  return sketch;
}

/** Returns the next sketch request to the bank whose symbols have just arrived. */
function nextSymbolRequest(context: AttackContext): AdversarialSend[] {
  const { input, received: heard, memory, encode, sign } = context;
  if (input.type !== 'message' || (heard?.type !== 'commitment' && heard?.type !== 'sketch')) return [];
  const { epoch, view, symbols: given } = heard.type === 'commitment' ? heard.sketch : heard;
  const name = `greedy/${epoch}/${view}/${input.from}`;
  const before = (memory.get(name) as SymbolProgress | undefined) ?? { part: 0, given: 0, shown: 0 };
  const sketch = sketchToShow(view, context);
  const length = symbolCounts(given, before.part === 0)?.length;
  if (!sketch || length === undefined || before.part >= SYMBOL_REQUESTS) return [];
  const now = { part: before.part + 1, given: before.given + length, shown: before.given + length };
  memory.set(name, now);
  const symbols = sketch.symbols(before.shown, now.shown - before.shown);
  const asked = { epoch, view, part: now.part, symbols };
  const message = {
    type: 'sketch-request',
    ...asked,
    signature: sign(sketchRequestStatement(asked)),
  } as const;
  return [{ to: input.from, bytes: encode(message) }];
}

/** Tries to learn each bank's whole sketch, however little it really differs from the leader's. */
export const greedyLeader = defineAdversary({
  name: 'greedy-leader',
  description:
    'as leader, keeps requesting sketch symbols from every bank, and presents a false sketch as its own',
  attack: (outgoing, context) => {
    const kept = outgoing.filter(({ bytes }) => {
      const message = context.decode(bytes);
      if (message.type === 'new-view')
        context.memory.set(`greedy/${message.epoch}/${message.view}/open`, message);
      return message.type !== 'sketch-request';
    });
    return [...kept, ...nextSymbolRequest(context)];
  },
});
