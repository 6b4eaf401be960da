import { basename } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Outbox } from '../../../../../src/consortium/machine/effects.js';
import { Manifest } from '../../../../../src/consortium/manifest/manifest.js';
import { decode, encode } from '../../../../../src/crypto/encoding/encoding.js';
import type { Prover } from '../../../../../src/crypto/proofs/chunk.js';
import { developmentKey, simulateProofs } from '../../../../../src/crypto/proofs/development-key.js';
import { VerificationKey } from '../../../../../src/crypto/proofs/groth16.js';
import {
  chunkProofs,
  type ProofRow,
  prepareStatistics,
} from '../../../../../src/crypto/proofs/statistics-proof.js';
import { Dataset } from '../../../../../src/data/records/dataset.js';
import { GROTH16 } from '../../../../../src/extensions/zk/node/proof-system.js';
import type { NodeOptions } from '../../../../../src/node/epochs/node-options.js';
import { EpochReporter } from '../../../../../src/node/reconciliation/reporting/epoch-reporter.js';
import type { Output } from '../../../../../src/protocol/effects/effects.js';
import { OwnData, ownDataScope } from '../../../../../src/protocol/model/commitment/own-data.js';
import type { DecodedDraft } from '../../../../../src/protocol/model/draft/decoded-draft.js';
import { checkEvidence } from '../../../../../src/protocol/model/evidence/evidence.js';
import { evidenceCodec } from '../../../../../src/protocol/model/evidence/format.js';
import { claimStatement } from '../../../../../src/protocol/model/evidence/proof-evidence.js';
import { type AcceptedSlices, acceptSlices } from '../../../../../src/protocol/model/slices/slice-check.js';
import { headerOf } from '../../../../../src/protocol/steps/escrow/slice-store.js';
import { findFalseClaim } from '../../../../../src/protocol/steps/shared/column-totals/proof-check.js';
import {
  ProofExchange,
  proofMessage,
} from '../../../../../src/protocol/steps/shared/column-totals/proof-exchange.js';
import { ownRows, proofSubjectOf } from '../../../../../src/protocol/steps/shared/column-totals/rows.js';
import type { EpochContext } from '../../../../../src/protocol/steps/shared/context.js';
import type { ProofMessage } from '../../../../../src/protocol/wire/proofs.js';
import type { AttackContext } from '../../../../../src/sim/adversaries/adversary.js';
import { flipBit } from '../../../../../src/sim/adversaries/toolkit/attack-steps.js';
import { decodeDraft } from '../../../../../src/sim/adversaries/toolkit/drafts.js';
import { WatchedCluster } from '../../../../node/watched-cluster.js';
import { consortium, type Fixture, LEDGER, Net, sampleDataset } from '../../../fixtures/network.js';
import { wholeClaims } from '../../../fixtures/whole-claims.js';
import { otherKey, proving } from './proving-fixture.js';

let fixture: Fixture;
/** The first draft of an epoch in which each bank errs on one record: four rows each, three of them named. */
let decoded: DecodedDraft;
let slices: AcceptedSlices;
const SECRET = new Uint8Array(32).fill(7);
const ownOf = (bank: number) =>
  new OwnData(
    wholeClaims(fixture.datasets[bank]!),
    fixture.secrets[bank]!.vault,
    ownDataScope(fixture.manifest, bank, 0),
  );

beforeAll(async () => {
  fixture = await proving();
  const net = new Net(fixture).start().run(1000);
  const { manifest, suite } = fixture;
  decoded = decodeDraft(
    { manifest, suite, bank: net.banks[0] } as AttackContext,
    net.packets('draft')[0]!.message.draft,
  )!;
  const { dispersal: dealing } = net.packets('slices').find(({ from }) => from === 1)!.message;
  slices = acceptSlices(manifest, suite, headerOf(decoded, 1, dealing)) as AcceptedSlices;
});

it.each([
  ['shared', false],
  ['guarded', true],
] as const)('a proof under %s is bound to the common records: %s', (profile, isBound) => {
  const manifest = Manifest.ofDryRun({ ...fixture.manifest.body, profile }, fixture.secrets, fixture.suite);
  const stranger = new OwnData(wholeClaims(sampleDataset({ 20: 1 })), SECRET, ownDataScope(manifest, 2, 0));
  const bindingOf = (own: OwnData) => proofSubjectOf(manifest, decoded, 1, own).binding.join();
  expect(bindingOf(ownOf(2))).toBe(bindingOf(ownOf(1)));
  expect(bindingOf(stranger) !== bindingOf(ownOf(1))).toBe(isBound);
});

/** Bank 1 proves other rows than it has, as well as they can be proven. */
function proofOf(
  alter = (rows: ProofRow[]) => rows,
  subject = proofSubjectOf(fixture.manifest, decoded, 1, ownOf(1)),
) {
  const own = ownOf(1);
  const { committed, witnesses } = prepareStatistics(
    subject,
    alter(ownRows(own, decoded, 1)),
    own.statistics('on').blinding,
    SECRET,
  );
  const proof = { ...committed, proofs: simulateProofs(witnesses) };
  return {
    claim: chunkProofs(subject, proof)![0]!,
    message: proofMessage(subject, decoded, proof, (each) => fixture.sign(1, each)),
  };
}

/** The proofs of bank 0, with a host that the test plays. */
function verifier(room = 1 << 20) {
  const outbox = new Outbox<Output>();
  const context = {
    ...fixture,
    self: 0,
    own: ownOf(0),
    outbox,
    chain: { epoch: 0 },
    wal: { isMuted: () => false },
    observe: () => {},
    bufferSpaceFor: () => room,
  };
  return { outbox, proofs: new ProofExchange(context as unknown as EpochContext) };
}

/** Whether bank 0 holds the slices of bank 1 beside these messages, and what it suspects. */
function judged(messages: readonly ProofMessage[], dealt = slices): string[] {
  const { outbox, proofs } = verifier();
  const told: string[] = [];
  proofs.begin(decoded);
  proofs.whenProven(dealt, () => told.push('held'));
  for (const message of messages) proofs.onMessage(1, message);
  for (let turn = 0; turn < 2; turn++)
    for (const each of outbox.take().output) {
      if (each.type === 'suspected') told.push(each.reason);
      if (each.type === 'verify')
        proofs.onAnswer({
          type: 'verified',
          job: each.job,
          falseClaim: findFalseClaim(developmentKey(), each.claims, SECRET),
        });
    }
  return told;
}

describe('a dealer’s slices', () => {
  const NOT_ITS = 'statistics that are not those of its records';
  it('are accepted with a true proof, which is verified once', () => {
    const { message } = proofOf();
    expect(judged([message, message])).toEqual(['held']);
  });

  it.each<[string, (rows: ProofRow[]) => ProofRow[], string]>([
    ['a row fewer', (rows) => rows.slice(1), 'a proof of too few rows'],
    ['a row more', (rows) => [...rows, { salt: SECRET, values: [0n] }], 'a malformed proof'],
    ['rows in another order', (rows) => rows.toReversed(), 'a false row commitment'],
    [
      'another value in a row that nobody can check',
      (rows) => rows.map((row) => (row.values[0] === 7n ? { ...row, values: [8n] } : row)),
      NOT_ITS,
    ],
  ])('are refused with a proof of %s', (_, alter, reason) =>
    expect(judged([proofOf(alter).message])).toEqual([reason]),
  );

  it('are refused with a proof under other bounds, other presence flags, or for another bank', () => {
    const { binding, columns } = proofSubjectOf(fixture.manifest, decoded, 1, ownOf(1));
    const others = [{ min: -5n }, { max: 999n }, { mandatory: false }].map((rule) => ({
      binding,
      columns: [{ ...columns[0]!, ...rule }],
    }));
    for (const subject of [...others, proofSubjectOf(fixture.manifest, decoded, 2, ownOf(1))])
      expect(judged([proofOf(undefined, subject).message])).toEqual([NOT_ITS]);
  });

  it('are refused if their header names other rows than were proven', () =>
    expect(judged([proofOf().message], { ...slices, namedRows: SECRET })).toEqual([
      'a false row commitment',
    ]));

  it('are refused with a malformed or unsigned proof, even if a valid one follows', () => {
    const { message } = proofOf();
    for (const junk of [
      { proof: SECRET },
      { proof: message.proof.slice(0, -1) },
      { signatures: SECRET },
      { signatures: flipBit(message.signatures) },
    ])
      expect(judged([{ ...message, ...junk }, message])).toEqual(['a malformed proof']);
  });

  it('are not accepted with a proof under another draft, but the dealer is not blamed', () =>
    expect(judged([{ ...proofOf().message, draftDigest: SECRET }])).toEqual([]));
});

it('a proof that comes before its draft is kept if there is room', () => {
  for (const room of [10, 1 << 20]) {
    const { outbox, proofs } = verifier(room);
    proofs.onMessage(1, proofOf().message);
    expect(proofs.bufferedBytes(1) > 0).toBe(room > 10);
    proofs.begin(decoded);
    expect(outbox.take().output.some(({ type }) => type === 'verify')).toBe(room > 10);
  }
});

it.each([
  ['is malformed', { proof: SECRET }, 'proof-invalid'],
  ['names another draft', { draftDigest: SECRET }, 'proof-unasked'],
  ['is valid', {}, null],
])('a proof that %s gets the same verdict before its draft as after it', (_, forged, code) => {
  const message = { ...proofOf().message, ...forged };
  const late = verifier();
  late.proofs.begin(decoded);
  expect(late.proofs.onMessage(1, message)).toBe(code);

  const early = verifier();
  expect(early.proofs.onMessage(1, message)).toBeNull();
  early.proofs.begin(decoded);
  const refused = early.outbox.take().output.filter(({ type }) => type === 'refused');
  expect(refused).toEqual(code ? [{ type: 'refused', from: 1, code }] : []);
});

it('a bank makes a limited number of proofs per epoch, and reports when it reaches the limit', () => {
  const { outbox, proofs } = verifier();
  for (let i = 0; i < 25; i++) {
    proofs.begin(decoded);
    proofs.close();
  }
  expect(outbox.take().output.map(({ type }) => type)).toEqual([...Array(24).fill('prove'), 'refused']);
});

it('the false claim of a batch is found, wherever it stands', () => {
  const claims = Array.from({ length: 7 }, () => ({ signals: [], proof: SECRET }));
  for (const [place, bad] of claims.entries())
    expect(findFalseClaim({ verifyBatch: (some) => !some.includes(bad) }, claims, SECRET)).toBe(place);
});

it('a signed false proof is evidence, and none can be made of a true one', async () => {
  const { manifest, suite, sign } = fixture;
  const { claim, message } = proofOf();
  const lie = { ...claim, signals: claim.signals.with(1, 5n) };
  const honest = { kind: 'false-proof', accused: 1, epoch: 0, claim, signature: message.signatures } as const;
  const evidence = { ...honest, claim: lie, signature: sign(1, claimStatement(0, lie)) };
  checkEvidence(manifest, decode(evidenceCodec, encode(evidenceCodec, evidence)), suite);
  expect(() => checkEvidence(manifest, honest, suite)).toThrow(/no-fault/);
  for (const forged of [
    { ...honest, claim: lie },
    { ...honest, claim: { ...claim, proof: flipBit(claim.proof) } },
    { ...honest, claim: { ...claim, signals: claim.signals.slice(1) } },
    { ...evidence, accused: 2 },
    { ...evidence, epoch: 1 },
  ])
    expect(() => checkEvidence(manifest, forged, suite)).toThrow(/signature/);
  const without = await consortium(4, 1);
  expect(() => checkEvidence(without.manifest, evidence, suite)).toThrow(/signature/);
});

it('an epoch is not begun with a number that cannot be proven', () => {
  const dataset = Dataset.fromRecords(LEDGER, [[0n, 2n ** 63n, 'x']]);
  expect(() => new Net(fixture).input(0, { type: 'start', dataset })).toThrow(/beyond 64 bits/);
});

it('a table that is too long to prove gives no totals, but all dealers stay in the agreed slices', async () => {
  const net = new Net(await proving({ maxRows: 3 })).start().run();
  const { outcome, proofs, seal } = net.output(0, 'sealed')[0]!;
  expect([outcome!.statistics, proofs![0]!.state, seal.agreed.holdings.length]).toEqual([
    null,
    'not-asked',
    4,
  ]);
  expect(net.packets('release').filter(({ message }) => message.share)).toEqual([]);
});

it('equal datasets are proven without any work of the host', () => {
  const net = new Net(fixture, { datasets: Array(4).fill(sampleDataset()) }).start().run();
  expect(net.output(0, 'sealed')[0]!.outcome!.statistics?.banks).toHaveLength(4);
});

it('a bank that restarts while it proves is asked for the same proof again, once it is shown the draft', () => {
  const net = new Net(fixture).start().run(1000);
  const bank = net.leader(1);
  net.restart(bank);
  net.run(13_000);
  const [before, after] = net.output(bank, 'prove');
  expect(after).toEqual(before);
});

describe('a node', () => {
  const prover: NonNullable<NodeOptions['prover']> = {
    key: developmentKey(),
    prove: async (witnesses) => simulateProofs(witnesses),
  };

  /** Returns nodes whose provers are those that `proverOf` gives. Without it, they have no proving keys. */
  function clusterOf(proverOf?: (bank: string) => typeof prover): WatchedCluster {
    const { proofs, parameters } = fixture.manifest.body;
    const cluster = new WatchedCluster({
      terms: { proofs, parameters },
      configOf: (bank) => (proverOf ? { proofKeys: `bank-${bank}` } : {}),
    });
    const openProver = vi
      .spyOn(GROTH16, 'openProver')
      .mockImplementation(async ({ keys }) => proverOf!(basename((keys as { file: string }).file)) as Prover);
    onTestFinished(() => cluster.close().finally(() => openProver.mockRestore()));
    return cluster;
  }

  async function epoch(first = prover) {
    const cluster = await clusterOf((bank) => (bank === 'bank-0' ? first : prover)).start();
    const [sealed] = await cluster.seal(0);
    return { cluster, sealed: sealed! };
  }

  it('does not open without a prover for the manifest’s keys', async () => {
    await expect(clusterOf().start([0])).rejects.toThrow('the manifest requires proofs');
    const unfit = { ...prover, key: VerificationKey.decode(otherKey()) };
    await expect(clusterOf(() => unfit).start([0])).rejects.toThrow('other keys than the manifest');
  });

  it('proves and verifies, and tells its listener no witness', async () => {
    using listener = vi.spyOn(EpochReporter.prototype, 'onOutput');
    const { sealed } = await epoch();
    expect(sealed.proofs).toEqual(
      [0, 1, 2, 3].map((bank) => ({ bank, state: 'proven', rows: 4, unchecked: 1 })),
    );
    expect(sealed.outcome!.statistics?.totals.slice(0, 2)).toEqual([96n, 4n * 2760n - 60n + 28n]);
    const told = listener.mock.calls.map(([{ type }]) => type);
    expect(told).toContain('sealed');
    expect(told).not.toContain('prove');
  });

  it('signs nothing that a broken prover makes, and is named and not accused', async () => {
    const { cluster, sealed } = await epoch({ ...prover, prove: async () => [new Uint8Array(128)] });
    expect(cluster.logged(0, 'message refused')).toContainEqual({
      peer: 'bank-0',
      code: 'NODE_PROVER_UNFIT',
    });
    expect([sealed.proofs![0]!.state, sealed.outcome!.statistics]).toEqual(['unproven', null]);
  });
});
