import { fromHex } from '../../../src/crypto/encoding/bytes.js';
import { Dataset, entryOf } from '../../../src/data/records/dataset.js';
import { Sketch } from '../../../src/protocol/model/sketch/sketch.js';
import { SketchItems } from '../../../src/protocol/model/sketch/sketch-items.js';
import { fetchStatement } from '../../../src/protocol/wire/statements.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { otherBanks } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { decodeDraft, ownData, trackDrafts } from '../../../src/sim/adversaries/toolkit/drafts.js';
import { misstateField } from '../../../src/sim/datasets/falsify.js';
import { Random } from '../../../src/virtual/random.js';

/**
 * Returns strategies for the time after the decision, when banks serve records, request them and collect
 * results.
 */
export function finalizationStrategies() {
  const falsified = (dataset: Dataset, bytes: Uint8Array, random: Random) => {
    const entry = entryOf(dataset.schema, bytes);
    const values = misstateField(dataset.schema, entry.values, random);
    return Dataset.fromRecords(dataset.schema, [values]).entries[0]!.bytes;
  };

  /** Serves falsified records under the requested ids. */
  const falseRecords = defineAdversary({
    name: 'false-records',
    attack: (outgoing, { decode, encode, dataset, random }) =>
      outgoing.map((send) => {
        const message = decode(send.bytes);
        if (message.type !== 'records') return send;
        const records = message.records.map((record) => falsified(dataset, record, random));
        return { ...send, bytes: encode({ ...message, records }) };
      }),
  });

  /** Floods one bank with records before anything is decided. */
  const earlyRecords = defineAdversary({
    name: 'early-records',
    attack: (outgoing, { encode, bank, memory }) => {
      if (outgoing.length === 0 || memory.has('flooded')) return outgoing;
      memory.set('flooded', true);
      const records = Array(4096).fill(new Uint8Array(1));
      const bytes = encode({ type: 'records', epoch: bank.chain.epoch, isCompressed: false, records });
      return [...Array(20).fill({ to: outgoing[0]!.to, bytes }), ...outgoing];
    },
  });

  /** Serves a sketch of the common set from which one record is missing. */
  const falseCommon = defineAdversary({
    name: 'false-common',
    attack: (outgoing, context) => {
      const { decode, encode, received } = context;
      const drafts = trackDrafts(outgoing, context);
      return outgoing.map((send) => {
        const message = decode(send.bytes);
        if (message.type !== 'common-sketch' || received?.type !== 'common-sketch-request') return send;
        const decoded = decodeDraft(context, [...drafts.values()].at(-1)!)!;
        const keyed = ownData(context).keyed(decoded.newView.sketchKey);
        const omitted = keyed.ids.filter((id) => !decoded.rows.has(id)).slice(0, 1);
        const sketch = new Sketch(
          SketchItems.fromClaims(keyed.key, keyed.without([...decoded.rows.keys(), ...omitted])),
        );
        const symbols = sketch.symbols(received.from, received.count);
        return { ...send, bytes: encode({ ...message, listed: false, symbols }) };
      });
    },
  });

  /** Requests every record whose id it knows from every bank, as soon as the inputs are decided. */
  const greedy = defineAdversary({
    name: 'greedy',
    attack: (outgoing, context) => {
      const { manifest, bank, received, encode, sign, memory } = context;
      const drafts = trackDrafts(outgoing, context);
      const decided =
        received?.type === 'certificate' || received?.type === 'release-request'
          ? received.certificate
          : null;
      const draft = [...drafts.values()].at(-1);
      if (decided?.phase !== 'commit' || !draft || memory.has('asked')) return outgoing;
      memory.set('asked', true);
      const decoded = decodeDraft(context, draft)!;
      const { ids } = ownData(context).keyed(decoded.newView.sketchKey);
      const fetch = { epoch: bank.chain.epoch, value: decided.value, ids: ids.map((id) => fromHex(id)) };
      const bytes = encode({ type: 'fetch', ...fetch, signature: sign(fetchStatement(fetch)) });
      // The commit certificate reaches the other banks a little later than this one.
      const after = manifest.parameters.delta;
      const others = otherBanks(context);
      return [...outgoing, ...others.map((to) => ({ to, bytes, after }))];
    },
  });

  /** As collector, sends half of the banks a seal of another result, whose signatures are invalid. */
  const forgingCollector = defineAdversary({
    name: 'forging-collector',
    attack: (outgoing, { decode, encode }) =>
      outgoing.map((send, i) => {
        const message = decode(send.bytes);
        if (message.type !== 'seal' || i % 2 === 0) return send;
        const root = new Random('forged').bytes(32);
        return { ...send, bytes: encode({ ...message, seal: { ...message.seal, root } }) };
      }),
  });

  /** As collector, sends the seal to no bank. */
  const keepingCollector = defineAdversary({
    name: 'keeping-collector',
    attack: (outgoing, { decode }) =>
      outgoing.filter(({ bytes }) => !['seal', 'compact-seal'].includes(decode(bytes).type)),
  });

  return {
    'false-records': falseRecords,
    'early-records': earlyRecords,
    'false-common': falseCommon,
    greedy,
    'forging-collector': forgingCollector,
    'keeping-collector': keepingCollector,
  };
}
