// Attacks on the distributed generation and resharing of the OPRF key. The banks are real, and bank d is Byzantine.

import { chmodSync, copyFileSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Dkg } from '../../src/consortium/dkg/dkg.js';
import { dkgHash, proveDleq } from '../../src/consortium/dkg/dleq.js';
import type { DkgDealing, DkgDealingFault, DkgPlan } from '../../src/consortium/dkg/messages.js';
import { dkgDealingCodec, dkgEvidenceCodec, planCodec } from '../../src/consortium/dkg/messages.js';
import type { DkgContribution, DkgPredecessor } from '../../src/consortium/dkg/offer.js';
import { createDkgOffer, receiverSecret } from '../../src/consortium/dkg/offer.js';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import type { OprfTerms } from '../../src/consortium/manifest/oprf-terms.js';
import { oprfTermsFault } from '../../src/consortium/manifest/oprf-terms.js';
import { DEFAULT_PARAMETERS } from '../../src/consortium/manifest/parameters.js';
import { PROTOCOL_VERSION } from '../../src/consortium/manifest/protocol-version.js';
import { expectCompatibleSuccessor } from '../../src/consortium/reconfiguration/reconfiguration.js';
import { proposeManifest, revealShare, setupKeys, signManifest } from '../../src/consortium/setup/setup.js';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { equalBytes, joinBytes, uint64 } from '../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { identity } from '../../src/crypto/keys/identity.js';
import { BankSecrets } from '../../src/crypto/keys/keys.js';
import { decodeScalar, encodeScalar, Scalars } from '../../src/crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../src/crypto/oprf/ristretto-noble.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { isConcordatError } from '../../src/errors/error.js';
import { eraseShare, shareFile, writeShare } from '../../src/node/oprf/share-file.js';
import { ShareFolder } from '../../src/node/setup/share-folder.js';
import { temporaryBeside } from '../../src/system/output.js';
import { type Attacks, once } from './attack.js';

const filled = (byte: number) => new Uint8Array(32).fill(byte);
const unless = (holds: unknown, what: string) => (holds ? [] : [`dkg: ${what}`]);

interface TestBank extends DkgContribution {
  readonly id: string;
  readonly identity: Uint8Array;
  readonly secrets: BankSecrets;
}

/** A run of the protocol in which every bank has dealt honestly. */
interface Ceremony {
  readonly banks: readonly TestBank[];
  readonly dkg: Dkg;
  readonly dealings: readonly Uint8Array[];
}

/** The objects with which bank a takes part in a ceremony from its files. */
interface BankOnDisk {
  readonly folder: string;
  readonly own: ShareFolder;
  readonly offers: readonly Uint8Array[];
  readonly dkg: Dkg;
  deal(dkg: Dkg): Uint8Array;
}

type Accusation = ReturnType<typeof dkgEvidenceCodec.read>;
type ManifestProposal = Parameters<typeof revealShare>[0];
type DealingChange = (dealing: DkgDealing) => Partial<DkgDealing>;
type PredecessorChange = Partial<Omit<DkgPredecessor, 'oprf'>> & { readonly oprf?: OprfTerms | undefined };

/** Returns the details of the error that `act` throws, or null if it throws none. */
function refusalOf(act: () => unknown): { readonly code: string; readonly evidence?: Uint8Array } | null {
  try {
    act();
    return null;
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return error.detail;
  }
}
const refused = (code: string, act: () => unknown) =>
  unless(refusalOf(act)?.code === code, `not refused with ${code}`);

export async function dkgAttacks(): Promise<Attacks> {
  const group = nobleRistretto;
  const all = [...'abcdefg'].map((id, i): TestBank => {
    const key = filled(i + 1);
    const secrets = new BankSecrets({ bls: key, identity: key, vrf: key, x25519: key, vault: key });
    return { id, identity: identity.publicKey(key), secrets, oneTime: filled(i + 11), share: null };
  });
  const four = all.slice(0, 4);
  const offerOf = (bank: TestBank, predecessor: DkgPredecessor | null) =>
    createDkgOffer(bank.id, bank, predecessor, bank.secrets, identity);
  const dkgOf = (
    banks: readonly TestBank[],
    predecessor: DkgPredecessor | null = null,
    more: Partial<DkgPlan> = {},
  ) =>
    new Dkg(
      {
        context: filled(0),
        version: 1,
        faults: 1,
        banks,
        predecessor,
        offers: banks.map((bank) => offerOf(bank, predecessor)),
        ...more,
      },
      identity,
    );
  const ceremonyOf = (banks: readonly TestBank[], predecessor?: DkgPredecessor): Ceremony => {
    const dkg = dkgOf(banks, predecessor);
    return { banks, dkg, dealings: banks.map((bank, i) => dkg.deal(i, bank, bank.secrets)!) };
  };
  const genesis = once(() => ceremonyOf(four));
  const sharing = once(() => genesis().dkg.combine(genesis().dealings));
  const terms = (more?: Partial<OprfTerms>): OprfTerms => ({
    version: 1,
    allowances: [1000, 1000, 1000, 1000],
    commitments: sharing().commitments,
    ...more,
  });
  const old = (more?: PredecessorChange) =>
    ({ consortiumId: filled(1), faults: 1, banks: four, oprf: terms(), ...more }) as DkgPredecessor;
  const holders = once(() =>
    four.map((bank, i) => ({ ...bank, share: sharing().receive(i, bank.oneTime), oneTime: filled(i + 21) })),
  );
  const refresh = once(() => ceremonyOf(holders(), old()));
  const partsOf = (dealing: Uint8Array) => decode(dkgDealingCodec, dealing.subarray(0, -64));
  const contextOf = ({ plan }: Dkg, dealer: number) =>
    dkgHash('dealer', dkgHash('session', encode(planCodec, plan)), uint64(dealer));
  const verify = (evidence: Uint8Array, trusted = four) => Dkg.verifyEvidence(evidence, trusted, identity);

  /** Returns the error with which bank a stops when bank d signs a changed dealing. */
  function refusalOfDealing({ banks, dkg, dealings }: Ceremony, change: DealingChange) {
    const parts = partsOf(dealings[3]!);
    const body = encode(dkgDealingCodec, { ...parts, ...change(parts) });
    const forged = joinBytes([body, identity.sign(four[3]!.secrets.identity, dkg.dealingDigest(3, body))]);
    return refusalOf(() => dkg.combine(dealings.with(3, forged)).receive(0, banks[0]!.oneTime));
  }
  const convicted = (run: () => Ceremony, fault: DkgDealingFault, change: DealingChange) => () => {
    const evidence = refusalOfDealing(run(), change)?.evidence;
    const verdict = evidence && verify(evidence);
    return unless(verdict?.accused === 'd' && verdict.fault === fault, `d is not convicted of ${fault}`);
  };
  const plus = (scalar: Uint8Array, more: bigint) => encodeScalar(Scalars.add(decodeScalar(scalar), more));
  /** Changes a dealing into a consistent one of the secret plus one. */
  const shifted: DealingChange = ({ commitments, padded }) => ({
    commitments: commitments.with(0, group.add(commitments[0]!, group.multiplyBase(1n))),
    padded: padded.map((each) => plus(each, 1n)),
  });
  const wrongShare: DealingChange = ({ padded }) => ({ padded: padded.with(0, plus(padded[0]!, 1n)) });

  /** Makes bank d accuse the honest bank a. */
  const falseAccusation = (change: (accusation: Accusation) => Partial<Accusation>) => () => {
    const { dkg, dealings } = genesis();
    const dealing = dealings[0]!;
    const secret = receiverSecret(four[3]!.oneTime, null);
    const { images, proof } = proveDleq(group, contextOf(dkg, 0), secret, [partsOf(dealing).ephemeral]);
    const accusation: Accusation = {
      plan: dkg.plan,
      dealer: 0,
      dealing,
      complaint: { bank: 3, shared: images[1]!, proof },
    };
    const evidence = encode(dkgEvidenceCodec, { ...accusation, ...change(accusation) });
    return unless(
      refusalOf(() => verify(evidence)),
      'an honest bank is convicted',
    );
  };

  /** Returns a stand-in for a manifest, with only the members that the rules on the OPRF key read. */
  const manifestOf = (change: PredecessorChange) => ({ body: old(change) }) as unknown as Manifest;
  const refusedSuccessor =
    (change: () => PredecessorChange, before: () => PredecessorChange = () => ({})) =>
    () =>
      refused('RECONFIGURATION_OPRF_KEY', () =>
        expectCompatibleSuccessor(manifestOf(before()), manifestOf(change())),
      );
  const changedAt = (power: number, more?: Partial<OprfTerms>) =>
    terms({ commitments: terms().commitments.with(power, group.multiplyBase(2n)), ...more });

  const bls = await loadBls();
  const schema = defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer' } },
  });
  const published = once(() => ({
    ...setupKeys(bls, four[0]!.secrets, 'a', filled(0)),
    keyOffer: offerOf(four[0]!, null),
    genesisShare: filled(0),
  }));
  const proposed = (bank: ManifestProposal['banks'][number]): ManifestProposal => ({
    protocol: PROTOCOL_VERSION,
    name: 'x',
    profile: 'shared',
    faults: 0,
    schema,
    parameters: DEFAULT_PARAMETERS,
    banks: [bank],
  });

  const onDisk = (attack: (bank: BankOnDisk) => string[]) => () => {
    const folder = mkdtempSync(join(tmpdir(), 'concordat-'));
    try {
      const own = new ShareFolder(folder, 'a', four[0]!.secrets);
      const offers = genesis().dkg.plan.offers.with(0, own.offer(null));
      const deal = (dkg: Dkg) => own.deal(dkg, (mine) => dkg.deal(0, mine, four[0]!.secrets))!;
      return attack({ folder, own, offers, deal, dkg: dkgOf(four, null, { offers }) });
    } finally {
      rmSync(folder, { recursive: true });
    }
  };

  return {
    'a last mover picks its contribution': convicted(genesis, 'other-secret', shifted),
    'a holder shifts the key': convicted(refresh, 'other-secret', shifted),
    'a wrong share': convicted(genesis, 'wrong-share', wrongShare),
    'a wrong share in a refresh': convicted(refresh, 'wrong-share', wrongShare),
    'a higher degree': convicted(genesis, 'malformed', ({ commitments, padded }) => ({
      commitments: [...commitments, group.multiplyBase(1n)],
      padded: padded.map((each, i) => plus(each, BigInt(i + 1) ** 3n)),
    })),
    'a bank left out': convicted(genesis, 'malformed', ({ padded }) => ({ padded: padded.slice(0, 3) })),
    'no element': convicted(genesis, 'malformed', ({ commitments }) => ({
      commitments: commitments.with(1, filled(255)),
    })),
    'no scalar': convicted(genesis, 'malformed', ({ padded }) => ({ padded: padded.with(0, filled(255)) })),
    'a complaint as a decryption oracle': () => {
      const { ephemeral, proof } = partsOf(genesis().dealings[1]!);
      const { complaint } = decode(
        dkgEvidenceCodec,
        refusalOfDealing(genesis(), () => ({ ephemeral, proof }))!.evidence!,
      );
      return unless(complaint === null, 'a publishes the key of the share that b sent it');
    },
    'a dealing withheld': () =>
      refused('OPRF_KEY_DEALING_MISSING', () => genesis().dkg.combine(genesis().dealings.slice(0, 3))),
    'a complaint about a right share': falseAccusation(() => ({})),
    'a complaint with a false key': falseAccusation(({ complaint }) => ({
      complaint: { ...complaint!, shared: group.multiplyBase(2n) },
    })),
    'a complaint in another name': falseAccusation(({ complaint }) => ({
      complaint: { ...complaint!, bank: 2 },
    })),
    'a complaint of no bank': falseAccusation(({ complaint }) => ({ complaint: { ...complaint!, bank: 9 } })),
    'an altered dealing': falseAccusation(({ dealing }) => ({ dealing: dealing.subarray(1) })),
    'a dealing under another plan': falseAccusation(({ plan }) => ({ plan: { ...plan, faults: 0 } })),
    'a namesake': () =>
      refused('OPRF_KEY_EVIDENCE_INVALID', () =>
        verify(refusalOfDealing(genesis(), shifted)!.evidence!, [{ ...all[4]!, id: 'd' }]),
      ),
    'a forged one-time key': () =>
      refused('OPRF_KEY_OFFER_INVALID', () =>
        dkgOf(four.with(1, { ...four[1]!, secrets: four[3]!.secrets })),
      ),
    'one-time keys of an earlier refresh': () =>
      refused('OPRF_KEY_OFFER_INVALID', () =>
        dkgOf(holders(), old({ consortiumId: filled(2) }), { offers: refresh().dkg.plan.offers }),
      ),
    'a thief offers in the name of a': () =>
      refused('OPRF_KEY_NOT_OWN', () =>
        refresh().dkg.deal(0, { ...holders()[0]!, oneTime: filled(99) }, four[0]!.secrets),
      ),
    'the file of another share': () =>
      refused('OPRF_KEY_NOT_OWN', () =>
        refresh().dkg.deal(0, { ...holders()[0]!, share: holders()[1]!.share }, four[0]!.secrets),
      ),
    'made-up newcomers': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => dkgOf([...holders(), all[4]!, all[5]!], old())),
    'a Byzantine bank listed three times': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => dkgOf([...holders(), four[3]!, four[3]!], old())),
    'too few honest receivers': () =>
      [2, -1, 0.5].flatMap((faults) =>
        refused('OPRF_KEY_PLAN_INVALID', () => dkgOf(all.slice(1), null, { faults })),
      ),
    'a threshold of one': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => dkgOf(holders(), old(), { faults: 0 })),
    'too few holders': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => dkgOf([...holders().slice(0, 2), all[2]!, all[3]!], old())),
    'a bank leaves with its share': refusedSuccessor(
      () => ({ oprf: changedAt(1) }),
      () => ({ banks: all }),
    ),
    'a key that every bank knew': refusedSuccessor(
      () => ({ oprf: changedAt(1) }),
      () => ({ faults: 0 }),
    ),
    'a return to the shared profile': refusedSuccessor(() => ({ oprf: undefined })),
    'an earlier version': refusedSuccessor(
      () => ({ oprf: changedAt(0) }),
      () => ({ oprf: terms({ version: 2 }) }),
    ),
    'the old key as a new one': refusedSuccessor(() => ({ oprf: changedAt(1, { version: 2 }) })),
    'a new key as the old one': refusedSuccessor(() => ({ oprf: changedAt(0) })),
    'new keys and the stolen share': refusedSuccessor(() => ({
      banks: four.with(0, { ...all[4]!, id: 'a' }),
    })),
    'terms of a lower threshold': () =>
      [terms().commitments.slice(0, 2), terms().commitments.with(2, filled(0))].flatMap((commitments) =>
        unless(
          oprfTermsFault({ oprf: terms({ commitments }), faults: 1, banks: four }),
          'two shares evaluate the OPRF',
        ),
      ),
    'a proposal that ignores offers': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => proposeManifest(proposed(published()), bls)),
    'a proposal stripped of offers': () =>
      refused('SETUP_KEYS_CHANGED', () =>
        revealShare(proposed({ ...published(), keyOffer: undefined }), published(), bls, four[0]!.secrets),
      ),
    'a signature without the share': () =>
      [undefined, filled(1)].flatMap((share) =>
        refused('OPRF_KEY_NOT_OWN', () =>
          signManifest(
            { ...proposed(published()), banks: [published()], oprf: terms() },
            { ...published(), proposal: filled(0) },
            four[0]!.secrets,
            defaultSuite(bls),
            share,
          ),
        ),
      ),
    'a second plan': onDisk(({ dkg, offers, deal }) => {
      deal(dkg);
      const late = offers.with(3, offerOf({ ...four[3]!, oneTime: filled(99) }, null));
      return refused('OUTPUT_FAILED', () => deal(dkgOf(four, null, { offers: late })));
    }),
    'a thief of the keystore': onDisk(({ own, offers }) =>
      unless(!equalBytes(own.offer(null), offers[0]!), 'the keystore gives the one-time key'),
    ),
    'a thief after the ceremony': onDisk(({ folder, own, dkg, deal }) => {
      const result = dkg.combine(
        four.map((bank, i) => (i === 0 ? deal(dkg) : dkg.deal(i, bank, bank.secrets)!)),
      );
      own.receive({ banks: four, oprf: result } as unknown as Parameters<ShareFolder['receive']>[0], result);
      return unless(readdirSync(folder).length === 1, 'the one-time secret is still there');
    }),
    // The Byzantine bank withholds its signature of one successor until all banks have dealt for another.
    'a thief after an abandoned attempt': onDisk(({ folder, own }) => {
      const filesAfter = (oprf: OprfTerms) => {
        own.offer(old({ oprf }), true);
        eraseShare(folder, terms(), 'a', changedAt(1));
        return readdirSync(folder).length;
      };
      return [
        ...unless(filesAfter(terms()) === 0, 'a one-time secret outlives the share that it opens'),
        ...unless(filesAfter(changedAt(1)) === 1, 'the next ceremony has lost its one-time secret'),
      ];
    }),
    'a thief after two abandoned steps': onDisk(({ folder, own }) => {
      writeShare(folder, changedAt(2), 'a', filled(1), four[0]!.secrets, terms());
      writeShare(folder, changedAt(0), 'a', filled(1), four[0]!.secrets, changedAt(2));
      // A crash has left a copy under its temporary name.
      const share = shareFile(folder, changedAt(0), 'a');
      copyFileSync(share, temporaryBeside(share));
      own.offer(old({ oprf: changedAt(0) }), true);
      eraseShare(folder, terms(), 'a', changedAt(1));
      return unless(readdirSync(folder).length === 0, 'a share of no manifest stays for ever');
    }),
    'another user of the machine': onDisk(({ folder, dkg, deal }) => {
      chmodSync(join(folder, 'a.one-time.json'), 0o644);
      return process.platform === 'win32' ? [] : refused('INPUT_UNREADABLE', () => deal(dkg));
    }),
  };
}
