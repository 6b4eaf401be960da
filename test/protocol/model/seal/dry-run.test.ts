import { beforeAll, describe, expect, it } from 'vitest';
import { genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { manifestDocument, readManifest } from '../../../../src/consortium/manifest/documents.js';
import { Manifest, type ManifestBody, manifestDigest } from '../../../../src/consortium/manifest/manifest.js';
import {
  assembleReconfiguration,
  decodeReconfiguration,
  encodeReconfiguration,
  type ReconfigurationSignature,
  reconfigurationStatement,
} from '../../../../src/consortium/reconfiguration/reconfiguration.js';
import type { ManifestProposal } from '../../../../src/consortium/setup/manifest-proposal.js';
import {
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
} from '../../../../src/consortium/setup/setup.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { ConfigurationHistory } from '../../../../src/protocol/model/seal/configuration-history.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import { checkSeal } from '../../../../src/protocol/model/seal/seal.js';
import { verifySeal } from '../../../../src/protocol/model/seal/verify-seal.js';
import { codeOf } from '../../../code-of.js';
import { consortium, type Fixture, Net } from '../../fixtures/network.js';

const options = { parameters: { statistics: 'none' as const } };
let real: Fixture;
let dry: Fixture;
beforeAll(async () => {
  real = await consortium(4, 1, options);
  dry = await consortium(4, 1, { ...options, dryRun: true });
});
const both = (): readonly (readonly [Fixture, boolean])[] => [
  [real, false],
  [dry, true],
];

describe('the dry-run flag', () => {
  it('is covered by every signature, round-trips through the encoding, and is false by default', () => {
    for (const [{ manifest, suite }, dryRun] of both()) {
      expect(manifest.dryRun).toBe(dryRun);
      expect(Manifest.decode(manifest.encode(), suite).dryRun).toBe(dryRun);
      const { body, signatures } = manifest;
      const turned: ManifestBody = { ...body, dryRun: !dryRun };
      expect(toHex(manifestDigest(turned))).not.toBe(toHex(manifest.consortiumId));
      expect(codeOf(() => Manifest.assemble(turned, signatures, suite))).toBe('MANIFEST_SIGNATURE_INVALID');
    }
    // Left out and false are the same manifest.
    const { body, consortiumId } = real.manifest;
    expect(manifestDigest({ ...body, dryRun: false })).toEqual(consortiumId);
    // All else being equal, the two are two consortia: no signature of one is one of the other.
    expect(toHex(consortiumId)).not.toBe(toHex(dry.manifest.consortiumId));
  });

  it('is a signed bit of the flags, whose unused bits must be zero', () => {
    const [one, other] = [real.manifest.encode(), dry.manifest.encode()];
    const place = one.findIndex((byte, i) => byte !== other[i]);
    expect([one[place], other[place]]).toEqual([0, 1]);
    for (const byte of [8, 9, 0x80, 0xff]) {
      const bad = one.slice();
      bad[place] = byte;
      expect(codeOf(() => Manifest.decode(bad, real.suite))).toBe('ENCODING_NOT_CANONICAL');
    }
    const unmarked = other.slice();
    for (const flags of [0, 2, 3, 4, 5]) {
      unmarked[place] = flags;
      expect(codeOf(() => Manifest.decode(unmarked, dry.suite))).toBe('MANIFEST_SIGNATURE_INVALID');
    }
  });

  it('is in the document, which can neither deny nor leave it out', () => {
    for (const [{ manifest, suite }, dryRun] of both()) {
      const document = manifestDocument(manifest);
      expect(document.dryRun).toBe(dryRun);
      expect(readManifest({ ...document }, suite).dryRun).toBe(dryRun);
      const { dryRun: _, ...without } = document;
      for (const said of [!dryRun, String(dryRun), Number(dryRun), null])
        expect(codeOf(() => readManifest({ ...document, dryRun: said }, suite))).toBe(
          'DOCUMENT_SUMMARY_MISMATCH',
        );
      expect(codeOf(() => readManifest(without, suite))).toBe('DOCUMENT_SUMMARY_MISMATCH');
    }
  });

  it('is reported when a seal is verified, and a seal is invalid under the opposite flag', async () => {
    const seals = both().map(([fixture]) => new Net(fixture).start().run().output(0, 'sealed')[0]!.seal);
    for (const [i, [{ manifest, suite }, dryRun]] of both().entries()) {
      expect(checkSeal(manifest, seals[i]!, suite).dryRun).toBe(dryRun);
      const documents = [manifestDocument(manifest), sealDocument(manifest, seals[i]!)] as const;
      expect((await verifySeal(...documents)).dryRun).toBe(dryRun);
      expect(codeOf(() => checkSeal(manifest, seals[1 - i]!, suite))).toBe('SEAL_WRONG_CONSORTIUM');
    }
  });

  it('is never set by a real setup, even if the proposal has it', () => {
    const { suite, secrets } = real;
    const banks = secrets.map((each, i) =>
      setupKeys(suite.bls, each, `bank-${i}`, new Uint8Array(32).fill(i + 1)),
    );
    const { name, faults, schema, parameters } = real.manifest.body;
    const plain = proposeManifest({ name, profile: 'shared', faults, schema, parameters, banks }, suite.bls);
    const marked = { ...plain, dryRun: true } as ManifestProposal;
    for (const proposal of [plain, marked]) {
      const reveals = banks.map((keys, i) => revealShare(proposal, keys, suite.bls, secrets[i]!));
      expect(buildManifestBody(proposal, reveals).dryRun).toBe(false);
    }
  });
});

describe('a reconfiguration', () => {
  const signedBy = (old: Fixture, successor: Manifest): ReconfigurationSignature[] =>
    [0, 1, 2].map((bank) => ({
      bank,
      signature: old.sign(bank, reconfigurationStatement(0, successor, genesisChain(old.manifest))),
    }));
  const succeed = (old: Fixture, successor: Manifest) =>
    assembleReconfiguration(
      old.manifest,
      successor,
      genesisChain(old.manifest),
      signedBy(old, successor),
      old.suite,
    );

  it('works between two dry-run manifests or two real ones, but never between the two kinds', async () => {
    const named = { ...options, name: 'next' };
    const next = [await consortium(5, 1, named), await consortium(5, 1, { ...named, dryRun: true })];
    for (const [i, [old, dryRun]] of both().entries()) {
      const [same, across] = [next[i]!.manifest, next[1 - i]!.manifest];
      expect(codeOf(() => succeed(old, same))).toBe('none');
      expect(codeOf(() => succeed(old, across))).toBe('RECONFIGURATION_DRY_RUN');
      // Nor is one followed that banks signed all the same.
      const { consortiumId } = old.manifest;
      const signed = signedBy(old, across);
      const forced = { predecessor: consortiumId, epoch: 0, successor: across, signatures: signed };
      const history = new ConfigurationHistory(old.manifest, old.suite);
      const before = history.chain;
      const read = decodeReconfiguration(encodeReconfiguration(forced), old.suite);
      expect(codeOf(() => history.reconfigure(read))).toBe('RECONFIGURATION_DRY_RUN');
      expect([history.chain, history.manifest]).toEqual([before, old.manifest]);
      try {
        history.reconfigure(read);
      } catch (error) {
        expect(error).toMatchObject({ detail: { dryRun: dryRun ? 'predecessor' : 'successor' } });
      }
    }
  });

  it('that changes the dry-run flag is refused by a bank, which can then still sign another', async () => {
    const named = { ...options, name: 'next' };
    const next = [await consortium(5, 1, named), await consortium(5, 1, { ...named, dryRun: true })];
    for (const [i, [{ manifest, secrets, suite }]] of both().entries()) {
      const chain = genesisChain(manifest);
      const bank = new Bank({ manifest, index: 1, secrets: secrets[1]!, suite, chain });
      const ask = (successor: Manifest) => bank.step({ type: 'reconfigure', epoch: 0, successor });
      expect(codeOf(() => ask(next[1 - i]!.manifest))).toBe('RECONFIGURATION_DRY_RUN');
      const { persist, output } = ask(next[i]!.manifest);
      expect(persist).toHaveLength(1);
      expect(output).toMatchObject([{ type: 'reconfiguration-signed', epoch: 0, signed: { bank: 1 } }]);
    }
  });
});
