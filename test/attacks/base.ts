// Attacks on the rules of incremental epochs that no simulated bank can reach: those of a host, and of a bank that
// presents a receipt or studies one.

import { isDeepStrictEqual } from 'node:util';
import { equalBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { MerkleTree } from '../../src/crypto/merkle/merkle.js';
import type { Base } from '../../src/data/base/base.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { type Claims, changesAgainstBase, rebase } from '../../src/data/base/claims.js';
import { refusalOf } from '../../src/errors/error.js';
import { Bank } from '../../src/protocol/bank/bank.js';
import { OwnData, ownDataScope } from '../../src/protocol/model/commitment/own-data.js';
import { type Outcome, reconcileByRules } from '../../src/protocol/model/outcome/outcome.js';
import { ResultTree, resultRoot } from '../../src/protocol/model/outcome/result-tree.js';
import { checkReceipt } from '../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../src/protocol/model/seal/receipts/issuer.js';
import { checkSeal } from '../../src/protocol/model/seal/seal.js';
import { fitsBase } from '../../src/protocol/model/sketch/numbered-claims.js';
import { SketchKey } from '../../src/protocol/model/sketch/sketch-key.js';
import * as tables from '../node/records/tables.js';
import { consortium, Net } from '../protocol/fixtures/network.js';
import { type KeyState, outcomesOf, requestFor, schema } from '../protocol/model/outcome/history-fixture.js';
import { forgedReceipt, sealFor } from '../protocol/model/seal/receipts/forged-receipt.js';
import type { Attacks } from './attack.js';
import { transferAttacks } from './base-transfer.js';

const AGREED: KeyState = { held: [0, 0, 0, 0] };
const LACKING: KeyState = { held: [null, null, null, null] };
const UNDECIDED: KeyState = { held: [0, 0, null, null], treatment: 'closed' };

/** Returns the base that these tables leave, if they are sealed one after the other with the same salt. */
const baseAfter = (...sealed: tables.Table[]): Base =>
  sealed.reduce<Base>(
    (base, table) => tables.sealed(base, tables.datasetOf(table)),
    memoryBases({ schema: tables.schema, oprf: null }).empty,
  );

const violationIf = (isBroken: boolean, violation: string): string[] => (isBroken ? [violation] : []);

/** Moves claims to a later base, where they must describe the same table. */
function violationsOfRebase(claims: Claims, next: Base): string[] {
  const isSame = isDeepStrictEqual(tables.tableOf(rebase(claims, next)), tables.tableOf(claims));
  return violationIf(!isSame, 'the bank votes for records that it lacks');
}

/** A table, and the one that a bank has made of it by changing key 1 and removing key 4. */
const OLD_TABLE = { 1: 'a', 2: 'a', 3: 'a', 4: 'a' };
const OWN_TABLE = { 1: 'b', 2: 'a', 3: 'a' };

/** Returns that bank's claims, and the base that it writes for an epoch in which both are common. */
function epochThatDecides(decided: tables.Table): { claims: Claims; next: Base } {
  const claims = changesAgainstBase(baseAfter(OLD_TABLE), tables.datasetOf(OWN_TABLE));
  return { claims, next: tables.sealedByEpoch(claims, decided) };
}

export async function baseAttacks(): Promise<Attacks> {
  const fixture = await consortium(4, 1, { schema });
  const { manifest, suite, secrets } = fixture;
  const three = await consortium(3, 0, { schema });
  const sample = await consortium(4, 1);

  /** Returns a receipt that calls key 0 undecided, from an id that a Byzantine bank put into the conflict table. */
  function forgedUndecided(outcome: Outcome, id: Uint8Array): object {
    const seal = sealFor(fixture, outcome);
    const issuer = new ReceiptIssuer({ manifest, seal, ...outcome });
    const { gap: _, leaves, ...genuine } = issuer.receipt(['1'], { absent: true });
    const tree = new ResultTree(outcome);
    const index = 1 + outcome.list.undecidedIds.findIndex(({ name }) => equalBytes(name, id));
    const proof = [...new MerkleTree(tree.listHashes).proof(index), ...tree.pathAboveList];
    const leaf = {
      entry: toHex(tree.entry(index)),
      size: tree.size,
      index,
      proof: proof.map((hash) => toHex(hash)),
    };
    return { ...genuine, key: ['0'], salt: toHex(tree.salt(index)), leaves: [leaves[0]!, leaf] };
  }

  const blindingOf = (claims: Claims): bigint =>
    new OwnData(claims, secrets[0]!.vault, ownDataScope(manifest, 0, 1)).statistics('on').blinding;

  return {
    ...transferAttacks(),

    'the other banks change, add and remove rows'() {
      const own = { 1: 'a', 2: 'a', 3: 'a' };
      const base = baseAfter(own);
      const next = tables.sealed(base, tables.datasetOf({ 1: 'a', 2: 'theirs', 4: 'theirs' }));
      return violationsOfRebase(changesAgainstBase(base, tables.datasetOf(own)), next);
    },

    'an epoch writes contested keys beside the common claims'() {
      const { claims, next } = epochThatDecides({ ...OWN_TABLE, 2: 'theirs', 5: 'theirs' });
      return violationsOfRebase(claims, next);
    },

    'an epoch removes a contested key beside the common claims'() {
      const { claims, next } = epochThatDecides({ 1: 'b', 2: 'a' });
      return violationsOfRebase(claims, next);
    },

    'a bank has taken back a record that the epoch wrote'() {
      const { claims, next } = epochThatDecides(OWN_TABLE);
      return violationsOfRebase({ ...claims, records: claims.records.subset(new Uint32Array(0)) }, next);
    },

    'a bank has taken back a removal that the epoch wrote'() {
      const { claims, next } = epochThatDecides(OWN_TABLE);
      return violationsOfRebase({ ...claims, removed: new Uint32Array(0) }, next);
    },

    'a bank moves its claims past the base that it wrote'() {
      const { claims, next } = epochThatDecides(OWN_TABLE);
      return violationsOfRebase(claims, tables.sealed(next, tables.datasetOf({ ...OWN_TABLE, 2: 'theirs' })));
    },

    'the claims that an epoch wrote are made against another base'() {
      const { claims, next } = epochThatDecides(OWN_TABLE);
      return violationsOfRebase({ ...claims, base: baseAfter({ ...OLD_TABLE, 2: 'other' }) }, next);
    },

    'a host passes claims against an earlier base'() {
      const [earlier] = outcomesOf([[AGREED]]);
      const { records } = requestFor([LACKING]).common;
      const claims = { base: earlier!.base, records, removed: new Uint32Array(0) };
      const bank = new Bank({ manifest, index: 0, secrets: secrets[0]!, suite });
      const refusal = refusalOf(() => bank.step({ type: 'start', claims }));
      return violationIf(
        refusal?.code !== 'CLAIMS_OTHER_BASE',
        'the bank starts with claims against another base',
      );
    },

    'a bank commits to two tables that differ only in their bases or removals'() {
      const none = tables.datasetOf({});
      const [one, other] = [baseAfter({ 1: 'a' }), baseAfter({ 1: 'b' })];
      const blindings = [
        blindingOf({ base: one, records: none, removed: new Uint32Array(0) }),
        blindingOf({ base: other, records: none, removed: new Uint32Array(0) }),
        blindingOf({ base: one, records: none, removed: Uint32Array.of(1) }),
      ];
      return violationIf(new Set(blindings).size < 3, 'two tables have the same blinding');
    },

    'a bank asks for the whole base again and again'() {
      const bank = new Net(sample).start().run().banks[0]!;
      const bytes = sample.encode({ type: 'base-request', ...bank.next.base!, height: 4, subtrees: [0, 1] });
      const parts = [1, 2, 3, 4].flatMap(() => bank.step({ type: 'message', from: 1, bytes }).send);
      return violationIf(parts.length !== 3, `amplification: a bank draws ${parts.length} tables`);
    },

    'a bank predicts the order in which rows are charged'() {
      const ids = [1, 2].map((byte) => new SketchKey(new Uint8Array(32).fill(byte)).baseRowId(1));
      return violationIf(equalBytes(ids[0]!, ids[1]!), 'a row has the same id in two views');
    },

    'a bank opens a key of the base as a new one'() {
      const [entry] = tables.datasetOf({ 1: 'b' }).entries;
      return violationIf(fitsBase(baseAfter({ 1: 'a' }), undefined, entry!), 'a key gets a second row');
    },

    "an outsider knows an epoch's salt and guesses the rest"() {
      const saltOf = (base: Base) => toHex(base.openRow(1)!.salt);
      const salts = [
        saltOf(baseAfter({ 1: 'a' }, { 1: 'x' })),
        saltOf(baseAfter({ 1: 'a' }, { 1: 'y' })),
        saltOf(baseAfter({ 1: 'b' }, { 1: 'x' })),
      ];
      return violationIf(new Set(salts).size < 3, 'a salt can be derived without knowing the table');
    },

    'a bank presents a sealed list with another base'() {
      const [one, other] = outcomesOf([[AGREED], [{ held: [1, 1, 1, 1] }]]);
      const root = resultRoot({ base: one!.base, list: other!.list });
      return violationIf(equalBytes(root, other!.root), 'the result root does not bind the base');
    },

    'a removed bank and a Byzantine member sign a receipt for a result of their own'() {
      const [invented] = outcomesOf([[AGREED]]);
      const forged = forgedReceipt(fixture, invented!, manifest.faults + 1);
      const refusal = refusalOf(() => checkReceipt(manifest, forged, suite));
      return violationIf(!refusal, 'a receipt proves a result that was never sealed');
    },

    'one bank of three signs another table under the real commit certificate'() {
      const [invented] = outcomesOf([[AGREED]]);
      const refusal = refusalOf(() => checkSeal(three.manifest, sealFor(three, invented!, 1), suite));
      return violationIf(!refusal, 'a seal verifies without a quorum');
    },

    'a bank presents a result of its own with the seal of another'() {
      const [real, invented] = outcomesOf([[AGREED], [{ held: [1, 1, 1, 1] }]]);
      const { seal } = forgedReceipt(fixture, real!, manifest.quorum);
      const forged = { ...forgedReceipt(fixture, invented!, 1), seal };
      const refusal = refusalOf(() => checkReceipt(manifest, forged, suite));
      return violationIf(!refusal, 'a receipt proves a result that was never sealed');
    },

    'a bank calls a decided row undecided, by an id that it made up'() {
      const [first] = outcomesOf([[AGREED, LACKING]]);
      const honest = requestFor([AGREED, UNDECIDED], first!.base);
      const planted = requestFor([UNDECIDED, LACKING]);
      const outcome = reconcileByRules({
        ...honest,
        closed: new Map([...honest.closed, ...planted.closed]),
        table: { ...honest.table, rows: [...honest.table.rows, ...planted.table.rows] },
      });
      const forged = forgedUndecided(outcome, planted.table.rows[0]!.id);
      const refusal = refusalOf(() => checkReceipt(manifest, forged, suite));
      return violationIf(!refusal, 'a key has two receipts that contradict each other');
    },
  };
}
