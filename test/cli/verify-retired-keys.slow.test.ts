// Verifies the documents of four banks that rotate their keys.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { genesisChain, parentOf } from '../../src/consortium/manifest/chain.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { manifestDocument, type Seal, sealDocument } from '../../src/protocol/index.js';
import { readSeal } from '../../src/protocol/model/seal/documents.js';
import { sealIn } from '../../src/protocol/model/seal/receipts/claim.js';
import type { ReceiptDocument } from '../../src/protocol/model/seal/receipts/receipt.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import {
  type VerifyOptions,
  verifyHistory,
  verifyReceipt,
  verifySeal,
  verifyTable,
} from '../../src/verify.js';
import { type Consortium, drawKeys, keysFrom } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { successorOfFour } from '../attacks/auditor.js';
import { resolvedBy, type SealChanges, sealOf } from '../conformance/generator/seal-builder.js';
import { bytesOf, consortiumOf, four, signLink, suite } from '../conformance/signing.js';
import { readVectors } from '../conformance/vectors.js';
import { concordat } from './built.js';
import { Folder } from './folder.js';

const vectors = readVectors();
const receiptNamed = (name: string) =>
  vectors.find((each) => each.name === `receipt/${name}`)!.input.receipt as ReceiptDocument;

/** Returns the banks of `four`, of which these have new keys. */
function rotated(banks: string): Consortium {
  const keys = [...'abcd'].map((bank, index) =>
    banks.includes(bank) ? drawKeys(suite.bls, new Random(bank)) : keysFrom(suite.bls, four.secrets[index]!),
  );
  return consortiumOf('four', 'abcd', { keys });
}

const [withoutB, withoutBC] = [rotated('b'), rotated('bc')];

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
  mkdirSync(folder.at('links'));
  folder.write('manifest.json', manifestDocument(four.manifest));
});
afterEach(() => folder.remove());

/** A history that is written to the folder as it grows. */
class History {
  readonly successors: object[] = [];
  #consortium = four;
  #last!: Seal;

  constructor(first = sealOf(four)) {
    this.#write(first);
  }

  seal(changes: SealChanges = {}): this {
    const { header, commit, root } = this.#last;
    const epoch = header.epoch + 1;
    const chain = { ...genesisChain(this.#consortium.manifest), epoch };
    const parent = parentOf(header.epoch, commit.value, root);
    return this.#write(sealOf(this.#consortium, changes, { ...chain, parent }));
  }

  changeTo(next: Consortium): this {
    const { manifest } = this.#consortium;
    const epoch = this.#last.header.epoch + 1;
    const terms = { predecessor: manifest.consortiumId, epoch, successor: next.manifest, signatures: [] };
    const link = signLink(this.#consortium, terms, [0, 1, 2]);
    const document = reconfigurationDocument(link, sealDocument(manifest, this.#last));
    folder.write(`links/${epoch}.succession.json`, document);
    this.successors.push(document);
    this.#consortium = next;
    return this;
  }

  #write(seal: Seal): this {
    const path = epochFolder('results', seal.header.epoch);
    mkdirSync(folder.at(path), { recursive: true });
    folder.write(`${path}/seal.json`, sealDocument(this.#consortium.manifest, seal));
    this.#last = seal;
    return this;
  }
}

const FIRST_SEAL = 'results/000000/seal.json';

const verify = (line: string) =>
  concordat(folder.path, 'verify', ...`${line} --manifest manifest.json --successors links`.split(' '));

const documentsIn = (name: string, file = ''): unknown[] =>
  readdirSync(folder.at(name)).map((each) => folder.json(`${name}/${each}${file}`));

/** Gives the library the documents that a command line names. */
function inLibrary(
  line: string,
  more: VerifyOptions = {},
): Promise<{ retired?: true; confirmedBy?: number }> {
  const manifest = folder.json('manifest.json');
  const seals = documentsIn('results', '/seal.json');
  const confirming = line.includes('--confirmed-by') && { confirmedBy: seals.toReversed() };
  const options = { successors: documentsIn('links'), ...confirming, ...more };
  if (line.includes('--history')) return verifyHistory(manifest, seals, options);
  const check = line.includes('--receipt') ? verifyReceipt : verifySeal;
  return check(manifest, folder.json(line.split(' ')[0]!), options);
}

/** Returns the exit code, and the members of the JSON that concern retired keys. */
async function verdictOfCommand(line: string) {
  const { code, stdout } = await verify(`${line} --json`);
  const { retired, confirmedBy, areCountsConfirmed } = JSON.parse(stdout);
  return { code, retired, confirmedBy, areCountsConfirmed };
}

/** Returns the command's verdict, after checking that the library throws exactly if the command exits with 3. */
async function verdict(line: string): Promise<object> {
  const ofCommand = await verdictOfCommand(line);
  const isUnconfirmed = ofCommand.code === 3;
  if (isUnconfirmed) await expect(inLibrary(line)).rejects.toMatchObject({ code: 'KEYS_RETIRED' });
  const { retired, confirmedBy } = await inLibrary(line, isUnconfirmed ? { allowRetired: true } : {});
  expect([retired, confirmedBy]).toEqual([ofCommand.retired, ofCommand.confirmedBy]);
  return ofCommand;
}

function forge(file: string, changes: SealChanges): void {
  folder.write(file, sealDocument(four.manifest, sealOf(four, changes)));
}

describe('a seal', () => {
  it('is valid while its retired keys and one bank are no quorum', async () => {
    new History().changeTo(withoutB);
    expect(await verdict(FIRST_SEAL)).toEqual({ code: 0 });
  });

  it('is not confirmed once they are, and the command says how to confirm it', async () => {
    new History().changeTo(withoutB).seal().changeTo(withoutBC);
    expect(await verdict(FIRST_SEAL)).toEqual({ code: 3, retired: true });
    const { stdout, stderr } = await verify(FIRST_SEAL);
    expect(stdout).not.toContain('is valid');
    expect(stderr).toContain('--confirmed-by');
  });

  it.each([
    [[0, 1, 2], { code: 3, retired: true }],
    [[0, 2, 3], { code: 0 }],
  ])('with a certificate by the banks %j gets %j once bank 1 has rotated', async (signers, expected) => {
    new History(sealOf(four, resolvedBy(signers))).changeTo(withoutB).seal();
    expect(await verdict(`${FIRST_SEAL} --confirmed-by results`)).toEqual(expected);
  });
});

it.each([
  [{ allowRetired: 'false' }, 'ARGUMENT_WRONG_TYPE'],
  [{ confirmedBy: 'results' }, 'ARGUMENT_WRONG_TYPE'],
  [{ confirmedBy: [null, 7] }, 'KEYS_RETIRED'],
  [{ confirmedBy: [{ epoch: Number.MAX_VALUE }] }, 'SEALED_EPOCH_INVALID'],
  [{ allowSkipped: true }, 'KEYS_RETIRED'],
])('the library does not accept a seal of retired keys with the options %j', async (options, code) => {
  new History().changeTo(withoutBC);
  await expect(inLibrary(FIRST_SEAL, options as VerifyOptions)).rejects.toMatchObject({ code });
});

describe('after growth', () => {
  it('a seal stays valid while the faults in force are no quorum of its banks', async () => {
    new History().changeTo(successorOfFour('abcdefg'));
    expect(await verdict(FIRST_SEAL)).toEqual({ code: 0 });
  });

  it('later seals confirm a true seal and expose a false one, if those faults and a retired key are', async () => {
    new History().changeTo(successorOfFour('abcdefg', 'b')).seal();
    forge('forged.json', { root: bytesOf('forged') });
    expect(await verdict('forged.json')).toEqual({ code: 3, retired: true });
    expect((await verify('forged.json --confirmed-by results')).code).toBe(1);
    expect(await verdict(`${FIRST_SEAL} --confirmed-by results`)).toMatchObject({ code: 0, confirmedBy: 1 });
  });

  it('to ten banks, a seal needs a later one although no key is retired', async () => {
    new History().changeTo(successorOfFour('abcdefghij')).seal();
    expect(await verdict(FIRST_SEAL)).toEqual({ code: 3, retired: true });
    expect((await verify(FIRST_SEAL)).stderr).toContain('may now be Byzantine');
    expect(await verdict(`${FIRST_SEAL} --confirmed-by results`)).toMatchObject({ code: 0, confirmedBy: 1 });
  });

  it.each([
    [[0, 2, 3], 0],
    [[0, 1, 2], 3],
  ])('and a rotation of bank 1, later seals give a certificate by %j the code %i', async (signers, code) => {
    new History(sealOf(four, resolvedBy(signers))).changeTo(successorOfFour('abcdefg', 'b')).seal();
    expect(await verdict(`${FIRST_SEAL} --confirmed-by results`)).toMatchObject({ code });
  });
});

describe('later seals', () => {
  const confirming = `${FIRST_SEAL} --confirmed-by results`;
  const twoRotations = (first?: Seal) => new History(first).seal().changeTo(withoutBC).seal().seal();

  it('confirm the root of an old seal, but not its counts', async () => {
    twoRotations();
    forge(FIRST_SEAL, { totals: { unanimous: 1000, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 } });
    expect(await verdict(confirming)).toEqual({
      code: 0,
      retired: true,
      confirmedBy: 2,
      areCountsConfirmed: false,
    });
    expect((await verify(confirming)).stdout).toMatch(/1,000 [^(]*\(not confirmed\)/);
  });

  it('confirm no output of the reconcile function', async () => {
    twoRotations(sealOf(four, resolvedBy([0, 1, 2, 3])));
    expect(await verdict(confirming)).toEqual({ code: 3, retired: true });
  });

  it('confirm a table with a partial row only if the seal admits that the function had work', async () => {
    const { seal, tree, table } = vectors.find(({ name }) => name === 'table/unresolved')!.input;
    const honest = readSeal(seal, four.manifest);
    twoRotations(honest);
    writeFileSync(folder.at('tree.bin'), Buffer.from(tree!, 'hex'));
    writeFileSync(folder.at('reconciled.csv'), table!);
    const line = `${confirming} --result reconciled.csv`;
    expect(await verdictOfCommand(line)).toMatchObject({ code: 0, confirmedBy: 2 });
    expect((await verify(line)).stdout).toContain('Function');
    const tableInLibrary = (options: VerifyOptions) =>
      verifyTable(
        folder.json('manifest.json'),
        folder.json(FIRST_SEAL),
        { rows: [], partialRows: [{ id: 1n }], tree: Buffer.from(tree!, 'hex') },
        { successors: documentsIn('links'), allowUncertified: true, ...options },
      );
    const confirmedBy = documentsIn('results', '/seal.json');
    await expect(tableInLibrary({})).rejects.toMatchObject({ code: 'KEYS_RETIRED' });
    expect(await tableInLibrary({ confirmedBy })).toMatchObject({ retired: true, confirmedBy: 2 });

    const totals = { ...honest.totals, settled: honest.totals.settled + honest.totals.disputed, disputed: 0 };
    forge(FIRST_SEAL, { root: honest.root, base: honest.base, totals });
    expect(await verdictOfCommand(line)).toEqual({ code: 3, retired: true });
    await expect(tableInLibrary({ confirmedBy })).rejects.toThrow(/output of the reconcile function/);
  });

  it('expose a seal with another root', async () => {
    twoRotations();
    forge('forged.json', { root: bytesOf('forged') });
    const { code, stderr } = await verify('forged.json --confirmed-by results');
    expect([code, stderr]).toEqual([1, expect.stringMatching(/forged\.json: .*forged/)]);
    await expect(inLibrary('forged.json --confirmed-by', { allowRetired: true })).rejects.toMatchObject({
      detail: { code: 'SEALED_EPOCH_INVALID', reason: 'parent' },
    });
  });

  it('are blamed in place of a true seal, if retired keys have replaced one of them', async () => {
    twoRotations();
    const chain = { ...genesisChain(four.manifest), epoch: 1 };
    folder.write('results/000001/seal.json', sealDocument(four.manifest, sealOf(four, {}, chain)));
    const { code, stderr } = await verify(confirming);
    expect([code, stderr]).toEqual([1, expect.stringContaining('000001')]);
    await expect(inLibrary(confirming)).rejects.toThrow(/^the seal of epoch 1: .*forged/);
  });

  it('confirm nothing if retired keys could have made them all, with the succession file', async () => {
    new History().seal().changeTo(withoutBC);
    expect(await verdict(confirming)).toEqual({ code: 3, retired: true });
  });

  it('must have no gap', async () => {
    twoRotations();
    rmSync(folder.at('results/000001'), { recursive: true });
    const { code, stderr } = await verify(confirming);
    expect([code, stderr]).toEqual([2, expect.stringContaining('epoch 1')]);
    await expect(inLibrary(confirming)).rejects.toMatchObject({
      detail: { code: 'SEALED_EPOCH_INVALID', epoch: 1, reason: 'epoch' },
    });
  });

  it('need the succession files', async () => {
    twoRotations();
    const line = `verify ${confirming} --manifest manifest.json`;
    expect((await concordat(folder.path, ...line.split(' '))).code).toBe(2);
    const alone = verifySeal(folder.json('manifest.json'), folder.json(FIRST_SEAL), { confirmedBy: [] });
    await expect(alone).rejects.toThrow(/successors.*confirmedBy/);
  });

  it('confirm nothing if one of them is not signed', async () => {
    twoRotations();
    const file = 'results/000002/seal.json';
    const chain = { ...genesisChain(four.manifest), epoch: 2 };
    folder.write(file, sealDocument(four.manifest, sealOf(four, {}, chain)));
    expect((await verify(confirming)).code).toBe(1);
    await expect(inLibrary(confirming)).rejects.toMatchObject({ code: 'SEAL_WRONG_CONSORTIUM' });
  });
});

it.each([
  ['absent-without-resolution', 0],
  ['resolved', 3],
  // Its counts alone say that the reconcile function had nothing to decide.
  ['partial-without-dispute', 3],
])(
  'the receipt "%s" is not confirmed after two rotations, and gets %i with later seals',
  async (name, code) => {
    const receipt = receiptNamed(name);
    new History(sealIn(four.manifest, receipt)).changeTo(withoutBC).seal();
    folder.write('receipt.json', receipt);

    expect(await verdict('receipt.json --receipt')).toEqual({ code: 3, retired: true });
    expect(await verdict('receipt.json --receipt --confirmed-by results')).toMatchObject({ code });
  },
);

it('a history is not confirmed while retired keys could have made its last seal', async () => {
  new History().changeTo(withoutBC);
  expect(await verdict('results --history')).toEqual({ code: 3, retired: true });
});

it.each([
  [[0, 1, 2], 0],
  [[0, 2, 3], undefined],
])('after bank 1 has rotated, a history with a certificate by %j marks epoch %s', async (signers, epoch) => {
  new History(sealOf(four, resolvedBy(signers))).changeTo(withoutB);
  const { code, stdout } = await verify('results --history --json');
  expect([code, JSON.parse(stdout).lastRetiredEpoch]).toEqual([0, epoch]);
});
