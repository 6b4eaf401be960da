// Four real banks under the `private` profile. The test knows the OPRF key, so it computes OPRF outputs without requests.

import { ristretto255 } from '@noble/curves/ed25519.js';
import { Manifest, manifestDigest } from '../../src/consortium/manifest/manifest.js';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { equalBytes } from '../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { encodeScalar } from '../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { oprfElementOf } from '../../src/crypto/oprf/voprf.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { OprfElementCache } from '../../src/data/oprf/element-cache.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { Bank } from '../../src/protocol/bank/bank.js';
import { OprfClient } from '../../src/protocol/bank/oprf/client.js';
import type { OprfEffect } from '../../src/protocol/bank/oprf/effects.js';
import { runOprfJob } from '../../src/protocol/bank/oprf/effects.js';
import { OprfServer } from '../../src/protocol/bank/oprf/server.js';
import type { Input, SealedOutput } from '../../src/protocol/effects/effects.js';
import { reconcileByRules } from '../../src/protocol/model/outcome/outcome.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { createConsortium } from '../../src/virtual/consortium.js';
import { memoisedSuite } from '../../src/virtual/memoised-suite.js';
import { Random } from '../../src/virtual/random.js';

/** The values of the four banks for each key, one character a bank; `-` means that the bank lacks the key. */
type Rows = readonly (string | readonly string[])[];

/** Pairs of a digest and the false OPRF element that a bank has for it. */
export type FalseElements = readonly (readonly [Uint8Array, Uint8Array])[];

/** Returns the message that arrives instead of the one sent, or null to drop it. */
export type Carry = (message: Message, from: number, to: number) => Message | null;

interface EpochOptions {
  readonly carry?: Carry;
}

/** The observations of one epoch. `sealed` and `requests` are indexed by bank. */
export interface EpochRun {
  readonly manifest: Manifest;
  readonly datasets: readonly Dataset[];
  readonly sealed: (SealedOutput | undefined)[];
  readonly requests: Parameters<typeof reconcileByRules>[0][];
  /** Every message that was sent. */
  readonly wire: Uint8Array[];
}

/**
 * Creates the consortium, and the functions that run it under the `shared` profile or under a given OPRF key.
 *
 * @param changes properties that replace those of the default schema
 */
export async function createPrivateConsortium(changes: Partial<Parameters<typeof defineSchema>[0]> = {}) {
  const suite = memoisedSuite(defaultSuite(await loadBls(), await loadRistretto()));
  const group = suite.ristretto!;
  const codec = messageCodec(4);
  const schema = defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer' } },
    ...changes,
  });
  const { manifest: shared, secrets } = createConsortium({
    name: 'x',
    ids: [...'abcd'],
    faults: 1,
    schema,
    suite,
    random: new Random(1),
    parameters: { statistics: 'none' },
  });
  const signerOf = (bank: number) => (digest: Uint8Array) =>
    suite.identity.sign(secrets[bank]!.identity, digest);
  const plain = (k: number, v = 1) => Dataset.fromObjects(schema, [{ k, v }]).entries[0]!;

  const datasetsOf = (rows: Rows) =>
    secrets.map((_, bank) =>
      Dataset.fromObjects(
        schema,
        rows.flatMap((row, k) => (row[bank] === '-' ? [] : [{ k, v: row[bank]! }])),
      ),
    );

  /** Runs one epoch to its seal. A timer fires only when no message is left. */
  function epoch(
    manifest: Manifest,
    datasets: readonly Dataset[],
    { carry = (message) => message }: EpochOptions = {},
  ): EpochRun {
    const banks = secrets.map((own, index) => new Bank({ manifest, index, secrets: own, suite }));
    const queue = datasets.map((dataset, bank): [number, Input] => [bank, { type: 'start', dataset }]);
    const seen: EpochRun = { manifest, datasets, sealed: [], requests: [], wire: [] };
    const timers = new Map<string, { from: number; id: string; at: number }>();
    let now = 0;
    const step = (from: number, input: Input) => {
      const effects = banks[from]!.step(input);
      for (const { id, after } of effects.timers)
        timers.set(`${from} ${id}`, { from, id, at: now + (after ?? Infinity) });
      for (const { to, bytes } of effects.send) {
        seen.wire.push(bytes);
        const message = carry(decode(codec, bytes), from, to);
        if (message) queue.push([to, { type: 'message', from, bytes: encode(codec, message) }]);
      }
      seen.sealed[from] ??= effects.output.find((each) => each.type === 'sealed');
      for (const { request } of effects.output.filter((each) => each.type === 'reconcile-by-rules')) {
        seen.requests[from] = request;
        queue.push([from, { type: 'reconciled', epoch: 0, outcome: reconcileByRules(request) }]);
      }
    };
    for (;;) {
      while (queue.length > 0) step(...queue.shift()!);
      const [due] = [...timers.values()].filter(({ at }) => at < 60_000).sort((a, b) => a.at - b.at);
      if (!due || seen.sealed.every(Boolean)) return seen;
      now = due.at;
      due.at = Infinity;
      step(due.from, { type: 'timer', id: due.id });
    }
  }

  /** Returns the consortium under an OPRF key, which is shared by the polynomial key + 2x + 3x². */
  function under(key: bigint, parameters: Partial<Manifest['parameters']> = {}) {
    const commitments = [key, 2n, 3n].map((each) => ristretto255.Point.BASE.multiply(each).toBytes());
    const body = {
      ...shared.body,
      parameters: { ...shared.body.parameters, ...parameters },
      oprf: { version: 1, allowances: secrets.map(() => 1000), commitments },
    };
    const manifest = Manifest.assemble(
      body,
      secrets.map((_, bank) => signerOf(bank)(manifestDigest(body))),
      suite,
    );
    const elementOf = (digest: Uint8Array) => oprfElementOf(group, key, digest);

    function withOutputs(dataset: Dataset, instead: FalseElements = []) {
      const cache = new OprfElementCache(commitments[0]!);
      for (const digest of dataset.entries.flatMap((entry) => [entry.keyDigest, entry.digest])) {
        const [, element] = instead.find(([other]) => equalBytes(other, digest)) ?? [
          digest,
          elementOf(digest),
        ];
        cache.add(digest, element);
      }
      return cache.withOprfOutputs(dataset);
    }

    function transcript(digest: Uint8Array) {
      const party = (bank: number) => ({
        manifest,
        bank,
        secrets: secrets[bank]!,
        identity: suite.identity,
        now: 0,
      });
      const servers = [1n, 2n, 3n, 4n].map(
        (x, bank) =>
          new OprfServer({
            ...party(bank),
            share: encodeScalar(key + 2n * x + 3n * x * x),
            counts: null,
          }),
      );
      const client = new OprfClient(party(0));
      const queue: [OprfClient | OprfServer, OprfEffect][] = [];
      const enqueue = (actor: OprfClient | OprfServer, effects: readonly OprfEffect[]) => {
        for (const effect of effects) queue.push([actor, effect]);
      };
      enqueue(client, client.requestTranscript(digest));
      for (const [actor, effect] of queue) {
        if (effect.type === 'job') enqueue(actor, actor.finish(effect.id, runOprfJob(group, effect.job)));
        if (effect.type !== 'send') continue;
        const other = actor === client ? servers[effect.to]! : client;
        enqueue(other, other.receive(actor instanceof OprfServer ? servers.indexOf(actor) : 0, effect.bytes));
      }
      return queue.map(([, effect]) => effect).find((effect) => effect.type === 'transcript')!.transcript;
    }

    const run = (
      rows: Rows,
      {
        instead = {},
        ...options
      }: EpochOptions & { readonly instead?: Readonly<Record<number, FalseElements>> } = {},
    ) =>
      epoch(
        manifest,
        datasetsOf(rows).map((dataset, bank) => withOutputs(dataset, instead[bank])),
        options,
      );
    return { manifest, elementOf, withOutputs, transcript, run };
  }

  return { suite, schema, shared, secrets, signerOf, plain, datasetsOf, epoch, under };
}
