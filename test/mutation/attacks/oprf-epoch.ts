// Attacks on an epoch under tags. Each asserts what must hold for honest banks.

import assert from 'node:assert/strict';
import { concatBytes } from '@noble/hashes/utils.js';
import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { tagOf as oprfOutputOf } from '../../../src/crypto/oprf/voprf.js';
import { decodeWireRecord, encodeWireRecord, oprfEntry } from '../../../src/data/oprf/wire-record.js';
import { reconcileOutcome } from '../../../src/data/outcome/outcome.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { ledgerFiles, trackBreaks } from '../../../src/node/ledger/observations.js';
import { checkOprfElements, withOprfElement } from '../../../src/node/ledger/oprf-elements.js';
import { judgePromise } from '../../../src/node/ledger/promises.js';
import { Bank } from '../../../src/protocol/bank.js';
import { genesisChain } from '../../../src/protocol/config/chain.js';
import { nextOverrideSet, signOverrideSet } from '../../../src/protocol/config/override-set.js';
import { dealSlices } from '../../../src/protocol/dispersal/avid-dealer.js';
import { OwnData, ownDataScope } from '../../../src/protocol/dispersal/own-data.js';
import { checkPayload, payloadCodec, payloadLimit } from '../../../src/protocol/dispersal/slice-payload.js';
import { resultSalt } from '../../../src/protocol/proposal/draft.js';
import { checkReceipt } from '../../../src/protocol/seal/receipts/check-receipt.js';
import { signRoot } from '../../../src/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../../../src/protocol/seal/receipts/issuer.js';
import { proofSubjectOf } from '../../../src/protocol/statistics/rows.js';
import { once, taggedWorlds } from './private-consortium.js';

/** Keys 0 to 2 unanimous, 3 settled, 4 and 5 disputed, 6 voted out, 7 and 8 open as to their existence. */
const ROWS = ['1111', '2222', '3333', '1112', '1122', '1121', '1---', '11--', '11--'];
const MADE_UP = new Uint8Array(32).fill(9);

/** Each gives what went wrong: nothing, where the rules hold. */
export async function witnessAttacks() {
  const worlds = await taggedWorlds();
  const { suite, schema, open, secrets, pen, plain, datasetsOf, under, filed } = worlds;
  const { manifest, witness, tagged, transcript, run } = under(5n);
  const other = under(6n);
  const keyOf = (k) => plain(k).keyDigest;
  const tagOf = (k) => oprfOutputOf(keyOf(k), witness(keyOf(k)));
  const rowsOf = ({ rows }) =>
    rows
      .map(({ values }) => values.join('='))
      .sort()
      .join(' ');
  const refuses = (code, act) =>
    assert.throws(act, (error) => error.code === code, `not refused with ${code}`);
  const override = { cells: ['8', '5'], exists: true, reason: 'other' };
  const registerOf = (add, terms = manifest) =>
    nextOverrideSet(terms, null, { add, until: 9, salt: MADE_UP });

  const honest = once(() => run(ROWS));
  /** d has key 0 and its record of key 5 under made-up witnesses; 8 is overridden. */
  const troubled = once(() =>
    run(ROWS, {
      instead: {
        3: [
          [keyOf(0), MADE_UP],
          [plain(5).digest, MADE_UP],
        ],
      },
      overrideSets: [
        [0, 1].reduce(
          (register, bank) => signOverrideSet(manifest, null, register, bank, pen(bank)),
          registerOf([{ ...override, oprfElement: witness(keyOf(8)) }]),
        ),
      ],
    }),
  );
  const rekeyed = once(() => other.run(ROWS));

  function oneResult({ sealed }) {
    for (const each of sealed)
      assert(
        each?.outcome && equalBytes(each.outcome.root, each.seal.root),
        'a bank lacks the sealed result',
      );
    return sealed[0].outcome;
  }

  function issuerOf({ sealed: [{ seal, outcome }] }) {
    const signatures = secrets.flatMap((own, bank) => signRoot(manifest, seal, bank, own, suite) ?? []);
    return new ReceiptIssuer({ manifest, seal, ...outcome }, signatures, suite);
  }
  const absent = once(() =>
    issuerOf(troubled()).receipt(['99'], { absence: true, transcript: transcript(keyOf(99)) }),
  );

  /** The first answer with records that a bank gets has another witness in this place from the end. */
  function spoilt(back) {
    const served = new Set();
    return (message, _, to) => {
      if (message.type !== 'records' || served.has(to)) return message;
      served.add(to);
      return {
        ...message,
        records: message.records.map(({ id, record }) => ({
          id,
          record: record.with(-back, record.at(-back) ^ 1),
        })),
      };
    };
  }

  const verdict = (seen, bank, k) =>
    filed(
      seen,
      0,
      (epochs) =>
        judgePromise(
          { bank, key: toHex(tagOf(k)), wrong: null, epoch: -1, due: 0 },
          manifest,
          epochs,
          0,
          suite,
        ).verdict,
    );
  const sighted = ({ manifest, sealed }) =>
    JSON.parse(ledgerFiles(manifest, 'a', sealed[0]).get('sightings.json')).breaks.map((seen) => [
      seen.secret.identity,
      seen,
    ]);

  const attacks = {
    'none: rows, totals and messages are those of open guessing'() {
      const before = worlds.epoch(open, datasetsOf(ROWS));
      for (const seen of [honest(), rekeyed()]) {
        assert.equal(rowsOf(oneResult(seen)), rowsOf(oneResult(before)));
        assert.deepEqual(oneResult(seen).totals, oneResult(before).totals);
      }
      const types = ({ wire }) => new Set(wire.map((bytes) => bytes[0]));
      assert.deepEqual(types(honest()), types(before));
    },
    'a plain book, or one of another key'() {
      const [book] = datasetsOf(ROWS);
      const start = (terms, dataset) => () =>
        new Bank({ manifest: terms, index: 0, secrets: secrets[0], suite }).step({
          type: 'start',
          dataset,
        });
      refuses('DATASET_OPRF_REQUIRED', start(manifest, book));
      refuses('DATASET_OPRF_REQUIRED', start(manifest, other.tagged(book)));
      refuses('DATASET_NOT_PLAIN', start(open, tagged(book)));
    },
    'a search of all messages'() {
      const has = (bytes) => honest().wire.some((message) => Buffer.from(message).includes(bytes));
      assert(has(witness(plain(3).digest)), 'the search finds nothing');
      for (const { keyDigest, digest } of [plain(0), plain(3, 2), plain(6), plain(7)])
        assert(![keyDigest, digest, witness(digest)].some(has), 'a record that stays at home can be tested');
    },
    'the right guess at the result root, with the draft and all key tags'() {
      const {
        requests: [request],
        sealed: [{ draft, seal }],
      } = honest();
      assert.notDeepEqual(
        reconcileOutcome({ ...request, salt: resultSalt(draft.saltProof) }).root,
        seal.root,
      );
    },
    'the right guess at a proof, without the tags of the common records'() {
      const read = { digest: MADE_UP, newView: { sketchKey: MADE_UP }, rows: new Map() };
      const [book] = datasetsOf(ROWS);
      const [one, two, guessed] = [[], [], [[plain(0).digest, MADE_UP]]].map(
        (instead, bank) =>
          proofSubjectOf(
            manifest,
            read,
            1,
            new OwnData(tagged(book, instead), MADE_UP, ownDataScope(manifest, bank, 0)),
          ).binding,
      );
      assert.deepEqual(one, two);
      assert.notDeepEqual(one, guessed);
    },
    'a true record under a made-up key witness'() {
      // Were the digests equal, U would not tell them apart, nor would a table once the id is ground.
      const [entry] = tagged(datasetsOf(['1111'])[0]).entries;
      assert.deepEqual(decodeWireRecord(manifest, encodeWireRecord(entry)), entry);
      const forged = decodeWireRecord(
        manifest,
        concatBytes(entry.bytes, MADE_UP, entry.oprfElements.slice(32)),
      );
      assert.notDeepEqual(forged.digest, entry.digest);
    },
    'payloads with other witnesses, or none'() {
      const own = new OwnData(tagged(datasetsOf(ROWS)[0]), MADE_UP, ownDataScope(manifest, 0, 0));
      const {
        records: [opened],
        items,
        proof,
      } = own.openings(MADE_UP, [own.keyed(MADE_UP).key.keyId(tagOf(4))]);
      const judged = (record) =>
        checkPayload(
          manifest,
          { dataRoot: own.dataRoot(), records: ROWS.length },
          { key: MADE_UP, items },
          encode(payloadCodec(1), { records: [{ ...opened, record }], proof, statistics: null }),
        ).verdict;
      const { record } = opened;
      assert.equal(judged(record), 'opened');
      for (const at of [-1, -64])
        assert.equal(judged(record.with(at, record.at(at) ^ 1)), 'contradicts-claims');
      for (const end of [0, -1, -64]) assert.notEqual(judged(record.slice(0, end)), 'opened');
      assert.equal(payloadLimit(manifest, 100) - payloadLimit(open, 100), 100 * 64, 'no room for witnesses');
    },
    'the length of slices that are never opened'() {
      const dataset = tagged(
        Dataset.fromObjects(schema, [
          { k: 0, v: 1 },
          { k: 1, v: 10n ** 18n },
        ]),
      );
      const own = new OwnData(dataset, MADE_UP, ownDataScope(manifest, 0, 0));
      const statistics = own.statisticsCommitment('none');
      const commitment = { bank: 0, epoch: 0, dataRoot: own.dataRoot(), records: 2, statistics };
      const deal = { manifest, own, commitment, draft: MADE_UP, slot: { view: 0, index: 0 }, key: MADE_UP };
      const [short, long] = [0, 1].map((k) => {
        const { fragments } = dealSlices({ ...deal, ids: [own.keyed(MADE_UP).key.keyId(tagOf(k))] });
        return fragments[1].slice.fragment.length;
      });
      assert.equal(short, long, 'slices show the length of a record');
    },
    'handed records with other witnesses'() {
      assert.deepEqual(oneResult(other.run(ROWS, { carry: spoilt(64) })).root, oneResult(rekeyed()).root);
    },
    'other witnesses for a bank that catches up'() {
      const late = genesisChain(manifest).schedule[3];
      const spoil = spoilt(1);
      const carry = (message, from, to) =>
        from === late && ['commitment', 'inclusion-request'].includes(message.type)
          ? null
          : spoil(message, from, to);
      const seen = run(['1111', [...'2222'].with(late, '-')], { carry });
      assert.equal(rowsOf(oneResult(seen)), '0=1 1=2');
      assert.equal(seen.requests[late].self, null);
    },
    'a book with made-up witnesses'() {
      const { rows, breaks } = oneResult(troubled());
      assert.equal(rowsOf({ rows }), '0=1 1=2 2=3 3=1 4= 5=1 8=5');
      for (const { keyDigest, values } of rows) assert.deepEqual(keyDigest, tagOf(values[0]));
      assert.deepEqual(breaks.find(({ reason }) => reason.includes('another OPRF output'))?.dissenters, [
        'd',
      ]);
    },
    'a made-up witness for the caches of others'() {
      const { learnedElements: learnt } = troubled().sealed[2].outcome;
      assert(learnt.some(({ digest }) => equalBytes(digest, plain(5).digest)));
      for (const each of learnt) assert.deepEqual(each.oprfElement, witness(each.digest));
    },
    'a key witness ground to the id of a row in which nothing else opens'() {
      const [request] = troubled().requests;
      const [row, open] = [...request.versions].find(([, each]) => each[0]?.values[0] === 5n);
      const ground = oprfEntry(plain(1, 7), concatBytes(MADE_UP, MADE_UP));
      const versions = new Map(request.versions).set(
        row,
        open.map((_, v) => (v + 1 === row.column[3] ? ground : null)),
      );
      assert.equal(rowsOf(reconcileOutcome({ ...request, versions })), '0=1 1=2 2=3 3=1 4= 8=5');
    },
    'an override without the witness of its key, or twice under two'() {
      const [one, two] = [MADE_UP, witness(keyOf(8))].map((each) => ({ ...override, oprfElement: each }));
      for (const how of [[[override]], [[one], open], [[one, two]]])
        refuses('OVERRIDE_SET_INVALID', () => registerOf(...how));
    },
    'an override with a false witness, to be co-signed'() {
      filed(honest(), 0, (epochs) => {
        const proposed = withOprfElement({ epochs, manifest }, override);
        assert.deepEqual(proposed.oprfElement, witness(keyOf(8)));
        checkOprfElements({ epochs, manifest }, [proposed]);
        refuses('LEDGER_REFUSED', () =>
          checkOprfElements({ epochs, manifest }, [{ ...proposed, oprfElement: MADE_UP }]),
        );
        refuses('LEDGER_REFUSED', () => withOprfElement({ epochs, manifest: other.manifest }, override));
      });
    },
    'a present key called absent by a made-up witness'() {
      const { transcript: _, ...gap } = absent();
      // Some of these fall into the gaps that this receipt shows.
      for (let i = 0; i < 200; i++)
        refuses('RECEIPT_NOT_PROVEN', () =>
          checkReceipt(manifest, { ...gap, key: ['1'], witness: toHex(MADE_UP.with(0, i)) }, suite),
        );
    },
    'a present key called absent by another transcript'() {
      refuses('RECEIPT_NOT_PROVEN', () => checkReceipt(manifest, { ...absent(), key: ['1'] }, suite));
      refuses('OPRF_NOT_PROVEN', () =>
        checkReceipt(manifest, { ...absent(), transcript: toHex(other.transcript(keyOf(99))) }, suite),
      );
    },
    'receipts read for neighbours, or altered'() {
      const issuer = issuerOf(troubled());
      const row = issuer.receipt(['8']);
      const undecided = issuer.receipt(['7'], { transcript: transcript(keyOf(7)) });
      assert.deepEqual(
        [row, undecided, absent()].map((each) => checkReceipt(manifest, each, suite).claim.state),
        ['present', 'undecided', 'absent'],
      );
      for (const secret of ROWS.flatMap((_, k) => [keyOf(k), witness(keyOf(k))]))
        assert(!JSON.stringify(absent()).includes(toHex(secret)));
      refuses('RECEIPT_NEEDS_TRANSCRIPT', () => issuer.receipt(['99'], { absence: true }));
      const { transcript: _, ...bare } = undecided;
      for (const altered of [
        { ...row, witness: toHex(MADE_UP) },
        { ...row, key: ['1'] },
        bare,
        { ...bare, witness: toHex(witness(keyOf(7))) },
      ])
        refuses('RECEIPT_NOT_PROVEN', () => checkReceipt(manifest, altered, suite));
    },
    'a promise kept by a new key'() {
      assert.deepEqual(
        [verdict(honest(), 'd', 3), verdict(honest(), 'c', 99), verdict(honest(), 'a', 6)],
        ['broken', 'kept', 'broken'],
      );
      assert.equal(verdict(rekeyed(), 'd', 3), 'unproven');
    },
    'a break cleared by a new key'() {
      const followed = new Map();
      const inputs = [0, 1, 2, 3];
      trackBreaks(followed, manifest, { epoch: 0, inputs }, sighted(honest()), 0);
      trackBreaks(followed, manifest, { epoch: 1, inputs }, sighted(rekeyed()), 1);
      assert.deepEqual(
        [...followed.values()].map(({ since, cleared, keys }) => [since, cleared, keys.length]),
        Array(6).fill([0, null, 2]),
      );
    },
  };

  const judged = (attack) => () => {
    try {
      attack();
      return [];
    } catch (error) {
      if (error.code !== 'ERR_ASSERTION') throw error;
      return [`witnesses: ${error.message.replace(/\s+/g, ' ').slice(0, 160)}`];
    }
  };
  return Object.fromEntries(Object.entries(attacks).map(([name, attack]) => [name, judged(attack)]));
}
