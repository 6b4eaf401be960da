import { describe, expect, it } from 'vitest';
import { genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import {
  encodeReconfiguration,
  RECONFIGURATION_FORMAT,
  reconfigurationStatement,
} from '../../../../src/consortium/reconfiguration/reconfiguration.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import * as root from '../../../../src/index.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import { followReconfiguration } from '../../../../src/protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../../../src/protocol/model/seal/seal.js';
import { chainEndAfter } from '../../../../src/protocol/model/seal/sealed-epoch.js';
import * as verify from '../../../../src/verify.js';
import { consortium, type Fixture, Net } from '../../fixtures/network.js';
import { issuerOf, onDemandCases, ordinaryCases } from './audit-cases.js';

const { verifyReceipt, verifySeal, verifyTable } = verify;
const refused = (error: { code: string }) => ({ refused: error.code });

it('the root entry has the same verifySeal', () => {
  expect(root.verifySeal).toBe(verifySeal);
});

it.for([...(await ordinaryCases()), ...(await onDemandCases())])(
  'judges $name, with an answer that can be written as JSON',
  async ({ call, manifest, document, table, options, expected }) => {
    const answer: Promise<object> =
      call === 'verifyTable'
        ? verifyTable(manifest, document, { ...table!, tree: Uint8Array.from(table!.tree) }, options)
        : { verifySeal, verifyReceipt }[call](manifest, document, options);
    const result = await answer.catch(refused);
    expect(JSON.parse(JSON.stringify(result))).toMatchObject(expected);
  },
);

/** Runs two epochs under a new manifest, which takes over from the first epoch of `previous`. */
async function configuration(name: string, previous?: Configuration): Promise<Configuration> {
  const fixture = await consortium(4, 1, { name, emptyStart: true, parameters: { statistics: 'none' } });
  const { manifest, suite } = fixture;
  const reconfiguration = previous && reconfigurationTo(fixture, previous, [0, 1, 2]);
  const chain = previous
    ? followReconfiguration({ ...previous, manifest: previous.fixture.manifest }, reconfiguration, suite)
        .chain
    : genesisChain(manifest);
  const net = new Net(fixture);
  for (const [index, secrets] of fixture.secrets.entries())
    net.banks[index] = new Bank({ manifest, index, secrets, suite, chain });
  const epochs = net.start().run().start().run().output(0, 'sealed');
  const seals = epochs.map(({ seal }) => seal);
  const receipts = epochs.map((sealed) => issuerOf(fixture, sealed).receipt(['9']));
  return { fixture, chain, reconfiguration, seals, receipts };
}

interface Configuration {
  readonly fixture: Fixture;
  readonly chain: ReturnType<typeof genesisChain>;
  readonly reconfiguration: object | undefined;
  /** The seals of the first epoch, and of the second, in which the next manifest is already in force. */
  readonly seals: readonly Seal[];
  readonly receipts: readonly object[];
}

function reconfigurationTo(
  { manifest: successor }: Fixture,
  previous: Configuration,
  signers: number[],
): object {
  const { manifest, sign } = previous.fixture;
  const epoch = previous.chain.epoch + 1;
  const signatures = signers.map((bank) => ({
    bank,
    signature: sign(
      bank,
      reconfigurationStatement(epoch, successor, chainEndAfter(manifest, previous.seals[0]!)),
    ),
  }));
  const encoded = encodeReconfiguration({ predecessor: manifest.consortiumId, epoch, successor, signatures });
  return { format: RECONFIGURATION_FORMAT, version: 1, succession: toHex(encoded), seal: sealOf(previous) };
}

function sealOf({ fixture, seals }: Configuration, index = 0): object {
  return sealDocument(fixture.manifest, seals[index]!);
}

const first = await configuration('first');
const second = await configuration('second', first);
const third = await configuration('third', second);
const genesis = manifestDocument(first.fixture.manifest);

it('says what was passed in place of a parsed receipt', async () => {
  const receipt = first.receipts[0];
  const text = JSON.stringify(receipt);
  const mistakes = [
    [text, 'it is a string; pass the result of JSON.parse'],
    [Buffer.from(text), 'it is bytes; pass the result of JSON.parse'],
    [Promise.resolve(receipt), 'it is a promise; await it'],
    [sealOf(first), '"format" is "concordat-seal", not "concordat-receipt"'],
    [{ ...receipt, epoch: '0' }, '"epoch" is missing, invalid or unexpected'],
  ];
  for (const [mistake, reason] of mistakes)
    await expect(verifyReceipt(genesis, mistake)).rejects.toThrow(`this is not a receipt: ${reason}`);
});

it('lets a program read the facts of an error without a cast', async () => {
  const error: unknown = await verifySeal(genesis, null).catch((thrown) => thrown);
  expect(verify.isConcordatError(error, 'DOCUMENT_MALFORMED') && error.detail.document).toBe('seal');
});

describe('with successors', () => {
  const options = { successors: [third.reconfiguration, second.reconfiguration] };

  it('verifies the seals and receipts of every manifest against the first, and the seals link up', async () => {
    let parent = genesis.consortiumId;
    for (const [epoch, each] of [first, second, third].entries()) {
      const seal = await verifySeal(genesis, sealOf(each), options);
      expect(seal).toMatchObject({ epoch, parent });
      expect(await verifyReceipt(genesis, each.receipts[0], options)).toMatchObject({
        resultRoot: seal.resultRoot,
      });
      parent = seal.next;
    }
  });

  it('refuses what a retired manifest signed later', async () => {
    expect(await verifySeal(genesis, sealOf(first, 1))).toMatchObject({ epoch: 1 });
    await expect(verifySeal(genesis, sealOf(first, 1), options)).rejects.toMatchObject({
      code: 'SEAL_WRONG_CONSORTIUM',
    });
    await expect(verifyReceipt(genesis, first.receipts[1], options)).rejects.toMatchObject({
      code: 'RECEIPT_WRONG_CONSORTIUM',
    });
    const backdated = { ...sealOf(first, 1), epoch: 0 };
    await expect(verifySeal(genesis, backdated, options)).rejects.toMatchObject({
      code: 'DOCUMENT_SUMMARY_MISMATCH',
    });
  });

  it.each([
    ['none', [], 'SEAL_WRONG_CONSORTIUM'],
    ['a gap', [third.reconfiguration], 'SEAL_WRONG_CONSORTIUM'],
    ['too few signatures', [reconfigurationTo(second.fixture, first, [0, 1])], 'RECONFIGURATION_TOO_FEW'],
    ['another document', [genesis], 'DOCUMENT_MALFORMED'],
    ['null', [null], 'DOCUMENT_MALFORMED'],
  ])('refuses a successor’s seal, given %s', async (_, successors, code) => {
    await expect(verifySeal(genesis, sealOf(second), { successors })).rejects.toMatchObject({ code });
  });

  it('refuses a misspelt option', async () => {
    const misspelt = { reconfigurations: options.successors } as never;
    await expect(verifySeal(genesis, sealOf(first, 1), misspelt)).rejects.toMatchObject({
      code: 'ARGUMENT_WRONG_TYPE',
    });
  });
});
