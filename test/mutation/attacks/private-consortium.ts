// Four real banks whose profile is `private`, under a key that is known here, so that books are tagged without asking.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ristretto255 } from '@noble/curves/ed25519.js';
import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { encodeScalar } from '../../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { witnessOf } from '../../../src/crypto/oprf/voprf.js';
import { OprfElementCache } from '../../../src/data/oprf/element-cache.js';
import { reconcileOutcome } from '../../../src/data/outcome/outcome.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { ledgerFiles } from '../../../src/node/ledger/observations.js';
import { Bank } from '../../../src/protocol/bank.js';
import { Manifest, manifestDigest } from '../../../src/protocol/config/manifest.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { memoisedSuite } from '../../../src/protocol/local/memoised-suite.js';
import { Random } from '../../../src/protocol/local/random.js';
import { OprfClient } from '../../../src/protocol/oprf/client.js';
import { runOprfJob } from '../../../src/protocol/oprf/effects.js';
import { OprfServer } from '../../../src/protocol/oprf/server.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';

export function once(make) {
  let made;
  return () => (made ??= make());
}

/** @param changes properties that replace those of the default schema */
export async function taggedWorlds(changes = {}) {
  const suite = memoisedSuite(defaultSuite(await loadBls(), await loadRistretto()));
  const group = suite.ristretto;
  const codec = messageCodec(4);
  const schema = defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer' } },
    ...changes,
  });
  const { manifest: open, secrets } = createConsortium({
    name: 'x',
    ids: [...'abcd'],
    faults: 1,
    schema,
    suite,
    random: new Random(1),
    parameters: { statistics: 'none' },
  });
  const pen = (bank) => (digest) => suite.identity.sign(secrets[bank].identity, digest);
  const plain = (k, v = 1) => Dataset.fromObjects(schema, [{ k, v }]).entries[0];

  /** @param rows by key the values of the four, `-` for none */
  const datasetsOf = (rows) =>
    secrets.map((_, bank) =>
      Dataset.fromObjects(
        schema,
        rows.flatMap((row, k) => (row[bank] === '-' ? [] : [{ k, v: row[bank] }])),
      ),
    );

  /** One epoch to its seal. `carry` gives what arrives of a message, or null. Timers run out when nothing else moves. */
  function epoch(manifest, datasets, { overrideSets, carry = (message) => message } = {}) {
    const banks = secrets.map((own, index) => new Bank({ manifest, index, secrets: own, suite }));
    const queue = datasets.map((dataset, bank) => [bank, { type: 'start', dataset, overrideSets }]);
    const [seen, timers] = [{ manifest, datasets, sealed: [], requests: [], wire: [] }, new Map()];
    let now = 0;
    const step = (from, input) => {
      const effects = banks[from].step(input);
      for (const { id, after } of effects.timers)
        timers.set(`${from} ${id}`, { from, id, at: now + (after ?? Infinity) });
      for (const { to, bytes } of effects.send) {
        seen.wire.push(bytes);
        const message = carry(decode(codec, bytes), from, to);
        if (message) queue.push([to, { type: 'message', from, bytes: encode(codec, message) }]);
      }
      seen.sealed[from] ??= effects.output.find(({ type }) => type === 'sealed');
      for (const { request } of effects.output.filter(({ type }) => type === 'reconcile')) {
        seen.requests[from] = request;
        queue.push([from, { type: 'reconciled', epoch: 0, outcome: reconcileOutcome(request) }]);
      }
    };
    for (;;) {
      while (queue.length > 0) step(...queue.shift());
      const [due] = [...timers.values()].filter(({ at }) => at < 60_000).sort((a, b) => a.at - b.at);
      if (!due || seen.sealed.every(Boolean)) return seen;
      [now, due.at] = [due.at, Infinity];
      step(due.from, { type: 'timer', id: due.id });
    }
  }

  /** The consortium under the sharing key + 2x + 3x². */
  function under(key, parameters = {}) {
    const commitments = [key, 2n, 3n].map((each) => ristretto255.Point.BASE.multiply(each).toBytes());
    const body = {
      ...open.body,
      parameters: { ...open.body.parameters, ...parameters },
      oprf: { version: 1, budget: 9, allowance: 0, period: 86_400, commitments },
    };
    const manifest = Manifest.assemble(
      body,
      secrets.map((_, bank) => pen(bank)(manifestDigest(body))),
      suite,
    );
    const witness = (digest) => witnessOf(group, key, digest);

    /** @param instead pairs of a digest and the witness that this bank has for it */
    function tagged(book, instead = []) {
      const cache = new OprfElementCache(commitments[0]);
      for (const digest of book.entries.flatMap((entry) => [entry.keyDigest, entry.digest])) {
        const [, has] = instead.find(([other]) => equalBytes(other, digest)) ?? [digest, witness(digest)];
        cache.add(digest, has);
      }
      return cache.withOprfOutputs(book);
    }

    function transcript(digest) {
      const party = (bank) => ({
        manifest,
        bank,
        secrets: secrets[bank],
        identity: suite.identity,
        now: 0,
      });
      const servers = [1n, 2n, 3n, 4n].map(
        (x, bank) =>
          new OprfServer({
            ...party(bank),
            share: encodeScalar(key + 2n * x + 3n * x * x),
            counts: 'new',
          }),
      );
      const client = new OprfClient(party(0));
      const queue = [];
      const note = (who, effects) => queue.push(...effects.map((effect) => [who, effect]));
      note(client, client.requestTranscript(digest));
      for (const [who, { type, id, job, to, bytes }] of queue) {
        const other = who === client ? servers[to] : client;
        if (type === 'job') note(who, who.finish(id, runOprfJob(group, job)));
        if (type === 'send') note(other, other.receive(Math.max(0, servers.indexOf(who)), bytes));
      }
      return queue.find(([, { type }]) => type === 'transcript')[1].transcript;
    }

    const run = (rows, { instead = {}, ...options } = {}) =>
      epoch(
        manifest,
        datasetsOf(rows).map((book, bank) => tagged(book, instead[bank])),
        options,
      );
    return { manifest, witness, tagged, transcript, run };
  }

  /** What the ledger of a bank has of an epoch. */
  function filed({ manifest, sealed }, bank, use) {
    const folder = mkdtempSync(join(tmpdir(), 'concordat-'));
    try {
      for (const [name, text] of ledgerFiles(manifest, 'abcd'[bank], sealed[bank]))
        writeFileSync(join(folder, name), text);
      return use(
        new Map([[0, { folder, manifest, seal: sealed[bank].seal, disclosurePenalties: [0, 0, 0, 0] }]]),
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
  return { filed, suite, schema, open, secrets, pen, plain, datasetsOf, epoch, under };
}
