import { describe, expect, it } from 'vitest';
import { type ChainState, genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { Manifest, type ManifestBody, manifestDigest } from '../../../../src/consortium/manifest/manifest.js';
import {
  type Reconfiguration,
  reconfigurationDigest,
} from '../../../../src/consortium/reconfiguration/reconfiguration.js';
import {
  isVoid,
  type Recovery,
  recoveredManifestFault,
  voidSuccessor,
} from '../../../../src/consortium/reconfiguration/recovery.js';
import { fromHex } from '../../../../src/crypto/encoding/bytes.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { ConfigurationHistory } from '../../../../src/protocol/model/seal/configuration-history.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import {
  followReconfiguration,
  reconfigurationDocument,
} from '../../../../src/protocol/model/seal/reconfiguration-document.js';
import { checkSeal } from '../../../../src/protocol/model/seal/seal.js';
import { chainEndAfter } from '../../../../src/protocol/model/seal/sealed-epoch.js';
import { verifySeal } from '../../../../src/verify.js';
import { codeOf } from '../../../code-of.js';
import { consortium, type Fixture, Net } from '../../fixtures/network.js';

const named = (name: string) =>
  consortium(4, 1, { name, emptyStart: true, parameters: { statistics: 'none' } });
const [old, recovered, ordinary] = await Promise.all([named('old'), named('recovered'), named('ordinary')]);
const { suite } = old;
const genesis = { manifest: old.manifest, chain: genesisChain(old.manifest) };

function seal(fixture: Fixture, chain: ChainState, epochs = 1) {
  const { manifest } = fixture;
  const net = new Net(fixture);
  for (const [index, secrets] of fixture.secrets.entries())
    net.banks[index] = new Bank({ manifest, index, secrets, suite, chain });
  for (let i = 0; i < epochs; i++) net.start().run();
  return net.output(0, 'sealed').map(({ seal }) => ({ seal, document: sealDocument(manifest, seal) }));
}

/** The seal that the recovery names, the unseen one, and one that only retired keys could have made. */
const oldSeals = seal(old, genesis.chain, 3);
const lastSeal = { epoch: 0, next: fromHex(checkSeal(old.manifest, oldSeals[0]!.seal, suite).next) };
const TERMS: Recovery = { lastSeal, voided: [] };

function signed(
  changes: Partial<Reconfiguration>,
  signers = [0, 1, 2],
  last = oldSeals[0]!,
): Reconfiguration {
  const link = {
    predecessor: old.manifest.consortiumId,
    epoch: 2,
    successor: recovered.manifest,
    signatures: [],
    ...changes,
  };
  const digest = reconfigurationDigest(link, chainEndAfter(old.manifest, last.seal));
  const sign = (bank: number) => old.secrets[bank]!.sign(digest, suite.identity);
  return { ...link, signatures: signers.map((bank) => ({ bank, signature: sign(bank) })) };
}

function withBody(changes: Partial<ManifestBody>): Manifest {
  const body = { ...recovered.manifest.body, ...changes };
  const signatures = body.banks.map((_, bank) =>
    old.secrets[bank]!.sign(manifestDigest(body), suite.identity),
  );
  return Manifest.assemble(body, signatures, suite);
}

const fileOf = (link: Reconfiguration, epoch = 0) =>
  reconfigurationDocument(link, oldSeals[epoch]?.document ?? null);
const recovery = (changes: Partial<Reconfiguration> = {}, signers?: number[]) =>
  signed({ recovery: TERMS, ...changes }, signers);
const follow = (file: object) => followReconfiguration(genesis, file, suite);
const link = recovery();
const [newSeal] = seal(recovered, follow(fileOf(link)).chain);

const verdict = (sealed: { document: object } | undefined, ...successors: object[]) =>
  verifySeal(manifestDocument(old.manifest), sealed!.document, { successors }).then(
    () => 'valid',
    ({ code }) => code,
  );

describe('the link of a recovery', () => {
  it('continues the chain from the named seal, with an empty base', () => {
    expect(follow(fileOf(link)).chain).toMatchObject({ epoch: 2, parent: lastSeal.next, base: null });
  });

  it('continues from the first parent if the manifest has no seal', () => {
    const file = fileOf(recovery({ recovery: { lastSeal: null, voided: [] } }), -1);
    expect(follow(file).chain.parent).toEqual(genesis.chain.parent);
  });

  it('leaves earlier seals valid, refuses the skipped one, and ends the old keys at its first epoch', async () => {
    const verdicts = await Promise.all([...oldSeals, newSeal].map((each) => verdict(each, fileOf(link))));
    expect(verdicts).toEqual(['valid', 'EPOCH_SKIPPED', 'SEAL_WRONG_CONSORTIUM', 'valid']);
  });

  it('does not excuse a forged seal as merely skipped', async () => {
    const forged = { ...oldSeals[1]!.seal, root: new Uint8Array(32) };
    expect(await verdict({ document: sealDocument(old.manifest, forged) }, fileOf(link))).toBe(
      'SEAL_RESULT_INVALID',
    );
  });

  const unblocked = { ...voidSuccessor(old.manifest, 0, ordinary.manifest), members: [0, 1, 3] };
  const invented = { recovery: { lastSeal, voided: [{ ...unblocked, members: [] }] } };
  const twoBanks = withBody({ faults: 0, banks: recovered.manifest.body.banks.slice(0, 2) });
  it.each([
    ['another epoch', fileOf({ ...link, epoch: 3 }), 'SIGNATURE_INVALID'],
    ['another successor', fileOf({ ...link, successor: ordinary.manifest }), 'SIGNATURE_INVALID'],
    [
      'its last seal removed',
      fileOf({ ...link, recovery: { ...TERMS, lastSeal: null } }, -1),
      'SIGNATURE_INVALID',
    ],
    ['a void successor removed', fileOf({ ...recovery(invented), recovery: TERMS }), 'SIGNATURE_INVALID'],
    [
      'the label of an ordinary link',
      { ...fileOf(link, 1), version: 1, recovery: undefined },
      'SIGNATURE_INVALID',
    ],
    ['the signatures of an ordinary link', fileOf({ ...signed({}), recovery: TERMS }), 'SIGNATURE_INVALID'],
    ['two signers', fileOf(recovery({}, [0, 1])), 'TOO_FEW'],
    ['one signer twice', fileOf(recovery({}, [0, 1, 1])), 'TOO_FEW'],
    [
      'a void successor that could seal',
      fileOf(recovery({ recovery: { lastSeal, voided: [unblocked] } })),
      'TOO_FEW',
    ],
    ['no empty start', fileOf(recovery({ successor: withBody({ emptyStart: false }) })), 'RECOVERY_INVALID'],
    ['too few of the old banks', fileOf(recovery({ successor: twoBanks })), 'RECOVERY_INVALID'],
    ['no skipped epoch', fileOf(recovery({ epoch: 1 })), 'RECOVERY_INVALID'],
    ['a later seal than it names', fileOf(link, 1), 'RECOVERY_INVALID'],
    [
      'the name of another seal',
      fileOf(recovery({ recovery: { ...TERMS, lastSeal: { epoch: 0, next: new Uint8Array(32) } } })),
      'RECOVERY_INVALID',
    ],
    [
      'another predecessor',
      fileOf(recovery({ predecessor: ordinary.manifest.consortiumId })),
      'OTHER_PREDECESSOR',
    ],
  ])('is refused with %s', (_, file, code) => {
    expect(codeOf(() => follow(file))).toBe(`RECONFIGURATION_${code}`);
  });

  it('does not depend on a bank that invents a void successor', () => {
    expect(follow(fileOf(recovery(invented, [1, 2, 3]))).chain.epoch).toBe(2);
  });

  it('needs a new OPRF key', () => {
    const keyed = (version: number): Manifest =>
      Object.create(recovered.manifest, { oprf: { value: { version } } });
    expect(recoveredManifestFault(keyed(1), keyed(1))).toBe('the successor keeps the OPRF key');
    expect(recoveredManifestFault(keyed(1), keyed(2))).toBeNull();
  });
});

describe('a full history', () => {
  function recoverAfter(epochs: number): number {
    const history = new ConfigurationHistory(old.manifest, suite);
    for (const sealed of oldSeals.slice(0, epochs)) history.addEpoch(sealed);
    history.reconfigure(link);
    history.addEpoch(newSeal!);
    return history.chain.epoch;
  }

  it('must reach the named seal, and may have the unseen one but no later one', () => {
    expect(codeOf(() => recoverAfter(0))).toBe('RECONFIGURATION_RECOVERY_INVALID');
    expect([recoverAfter(1), recoverAfter(2)]).toEqual([3, 3]);
    expect(codeOf(() => recoverAfter(3))).toBe('RECONFIGURATION_WRONG_EPOCH');
  });
});

describe('two links from one manifest', () => {
  const ordinaryLink = fileOf(signed({ epoch: 1, successor: ordinary.manifest }));
  const [sealUnderIt] = seal(ordinary, follow(ordinaryLink).chain);
  const terms = { lastSeal, voided: [voidSuccessor(old.manifest, 0, ordinary.manifest)] };
  const voiding = fileOf(recovery({ recovery: terms }));
  const FORK = 'RECONFIGURATION_FORK';

  it('are a fork, whichever seal is shown', async () => {
    for (const shown of [oldSeals[0], sealUnderIt, newSeal])
      expect(await verdict(shown, fileOf(link), ordinaryLink)).toBe(FORK);
  });

  it('are no fork if the recovery declares the other void', async () => {
    expect(await verdict(newSeal, voiding, ordinaryLink)).toBe('valid');
    expect(await verdict(newSeal, ordinaryLink, voiding)).toBe('valid');
  });

  it('are a fork once a seal under the void successor is shown, by itself or in a later link', async () => {
    expect(await verdict(sealUnderIt, ordinaryLink)).toBe('valid');
    expect(await verdict(sealUnderIt, ordinaryLink, voiding)).toBe(FORK);
    const later = signed(
      {
        predecessor: ordinary.manifest.consortiumId,
        successor: withBody({ name: 'later' }),
      },
      undefined,
      sealUnderIt,
    );
    expect(
      await verdict(newSeal, ordinaryLink, reconfigurationDocument(later, sealUnderIt!.document), voiding),
    ).toBe(FORK);
  });

  it('are a fork if both are recoveries, even if one declares the other void', async () => {
    expect(await verdict(newSeal, fileOf(recovery({ successor: ordinary.manifest })), voiding)).toBe(FORK);
  });

  it('are a fork if the other successor has retired the keys of the confirmers', () => {
    const isVoidAfterRotating = (count: number): boolean => {
      const banks = ordinary.manifest.banks.map((bank, i) =>
        i < count ? { ...bank, identity: new Uint8Array(32) } : bank,
      );
      return isVoid(
        old.manifest,
        Object.create(ordinary.manifest, { banks: { value: banks } }),
        terms,
        [0, 1, 2],
      );
    };
    expect([1, 2].map(isVoidAfterRotating)).toEqual([true, false]);
  });
});
