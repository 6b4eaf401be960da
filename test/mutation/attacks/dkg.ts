// Attacks on the making of the key of tags, among real banks of which d lies. Each gives what went wrong for the others: nothing,
// where the rules hold.

import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { equalBytes, joinBytes, uint64 } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { decodeScalar, encodeScalar, Scalars } from '../../../src/crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { eraseShare, writeShare } from '../../../src/node/oprf/share-file.js';
import { ShareFolder } from '../../../src/node/setup/share-folder.js';
import { DEFAULT_PARAMETERS } from '../../../src/protocol/config/parameters.js';
import { proposeManifest, revealShare, setupKeys, signManifest } from '../../../src/protocol/config/setup.js';
import { Dkg } from '../../../src/protocol/oprf/dkg/dkg.js';
import { dkgHash, proveDleq } from '../../../src/protocol/oprf/dkg/dleq.js';
import { dkgDealingCodec, dkgEvidenceCodec, planCodec } from '../../../src/protocol/oprf/dkg/messages.js';
import { createDkgOffer, receiverSecret } from '../../../src/protocol/oprf/dkg/offer.js';
import { oprfTermsFault } from '../../../src/protocol/oprf/terms.js';
import { expectCompatibleSuccessor } from '../../../src/protocol/reconfiguration/reconfiguration.js';

const filled = (byte) => new Uint8Array(32).fill(byte);
const unless = (holds, what) => (holds ? [] : [`key: ${what}`]);
function once(make) {
  let made;
  return () => (made ??= make());
}

/** Why something was refused; null where it was not. */
function refusalOf(act) {
  try {
    act();
    return null;
  } catch (error) {
    if (!error.detail) throw error;
    return error.detail;
  }
}
const refused = (code, act) => unless(refusalOf(act)?.code === code, `not refused with ${code}`);

export async function keyAttacks() {
  const group = nobleRistretto;
  const all = [...'abcdefg'].map((id, i) => {
    const key = filled(i + 1);
    const secrets = new BankSecrets({ bls: key, identity: key, vrf: key, x25519: key, vault: key });
    return { id, identity: identity.publicKey(key), secrets, oneTime: filled(i + 11), share: null };
  });
  const four = all.slice(0, 4);
  const offerOf = (bank, predecessor) => createDkgOffer(bank.id, bank, predecessor, bank.secrets, identity);
  const planned = (banks, predecessor = null, more = {}) =>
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
  const dealt = (banks, predecessor) => {
    const generation = planned(banks, predecessor);
    return { banks, generation, dealings: banks.map((bank, i) => generation.deal(i, bank, bank.secrets)) };
  };
  const founding = once(() => dealt(four));
  const sharing = once(() => founding().generation.combine(founding().dealings));
  const terms = (more) => ({
    version: 1,
    budget: 1,
    allowance: 0,
    period: 86_400,
    commitments: sharing().commitments,
    ...more,
  });
  const old = (more) => ({ consortiumId: filled(1), faults: 1, banks: four, oprf: terms(), ...more });
  const holders = once(() =>
    four.map((bank, i) => ({ ...bank, share: sharing().receive(i, bank.oneTime), oneTime: filled(i + 21) })),
  );
  const refresh = once(() => dealt(holders(), old()));
  const partsOf = (dealing) => decode(dkgDealingCodec, dealing.subarray(0, -64));
  const contextOf = ({ plan }, dealer) =>
    dkgHash('dealer', dkgHash('session', encode(planCodec, plan)), uint64(dealer));
  const judged = (evidence, trusted = four) => Dkg.verifyEvidence(evidence, trusted, identity);

  /** What stops bank a when d signs a changed dealing. */
  function met({ banks, generation, dealings }, change) {
    const parts = partsOf(dealings[3]);
    const body = encode(dkgDealingCodec, { ...parts, ...change(parts) });
    const forged = joinBytes([
      body,
      identity.sign(four[3].secrets.identity, generation.dealingDigest(3, body)),
    ]);
    return refusalOf(() => generation.combine(dealings.with(3, forged)).receive(0, banks[0].oneTime));
  }
  const convicted = (run, fault, change) => () => {
    const evidence = met(run(), change)?.evidence;
    const verdict = evidence && judged(evidence);
    return unless(verdict?.accused === 'd' && verdict.fault === fault, `d is not convicted of ${fault}`);
  };
  const plus = (scalar, more) => encodeScalar(Scalars.add(decodeScalar(scalar), more));
  /** A flawless dealing of the secret plus one. */
  const shifted = ({ commitments, padded }) => ({
    commitments: commitments.with(0, group.add(commitments[0], group.multiplyBase(1n))),
    padded: padded.map((each) => plus(each, 1n)),
  });
  const spoiled = ({ padded }) => ({ padded: padded.with(0, plus(padded[0], 1n)) });

  /** d accuses honest a. */
  const slander = (change) => () => {
    const {
      generation,
      dealings: [dealing],
    } = founding();
    const secret = receiverSecret(four[3].oneTime, null);
    const { images, proof } = proveDleq(group, contextOf(generation, 0), secret, [
      partsOf(dealing).ephemeral,
    ]);
    const accusation = {
      plan: generation.plan,
      dealer: 0,
      dealing,
      complaint: { bank: 3, shared: images[1], proof },
    };
    const evidence = encode(dkgEvidenceCodec, { ...accusation, ...change(accusation) });
    return unless(
      refusalOf(() => judged(evidence)),
      'an honest bank is convicted',
    );
  };

  const succeeding =
    (change, before = () => ({})) =>
    () =>
      refused('RECONFIGURATION_OPRF_KEY', () =>
        expectCompatibleSuccessor({ body: old(before()) }, { body: old(change()) }),
      );
  const changedAt = (power, more) =>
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
    ...setupKeys(bls, four[0].secrets, 'a', filled(0)),
    keyOffer: offerOf(four[0], null),
    genesisShare: filled(0),
  }));
  const proposed = (bank) => ({
    name: 'x',
    profile: 'shared',
    faults: 0,
    schema,
    parameters: DEFAULT_PARAMETERS,
    banks: [bank],
  });

  const onDisk = (attack) => () => {
    const folder = mkdtempSync(join(tmpdir(), 'concordat-'));
    try {
      const own = new ShareFolder(folder, 'a', four[0].secrets);
      const offers = founding().generation.plan.offers.with(0, own.offer(null));
      const deal = (generation) => own.deal(generation, (mine) => generation.deal(0, mine, four[0].secrets));
      return attack({ folder, own, offers, deal, generation: planned(four, null, { offers }) });
    } finally {
      rmSync(folder, { recursive: true });
    }
  };

  return {
    'a last mover picks its part': convicted(founding, 'other-secret', shifted),
    'a holder shifts the key': convicted(refresh, 'other-secret', shifted),
    'a wrong share': convicted(founding, 'wrong-share', spoiled),
    'a wrong share in a refresh': convicted(refresh, 'wrong-share', spoiled),
    'a higher degree': convicted(founding, 'malformed', ({ commitments, padded }) => ({
      commitments: [...commitments, group.multiplyBase(1n)],
      padded: padded.map((each, i) => plus(each, BigInt(i + 1) ** 3n)),
    })),
    'a bank left out': convicted(founding, 'malformed', ({ padded }) => ({ padded: padded.slice(0, 3) })),
    'no element': convicted(founding, 'malformed', ({ commitments }) => ({
      commitments: commitments.with(1, filled(255)),
    })),
    'no scalar': convicted(founding, 'malformed', ({ padded }) => ({ padded: padded.with(0, filled(255)) })),
    'a complaint as an oracle': () => {
      const { ephemeral, proof } = partsOf(founding().dealings[1]);
      const { complaint } = decode(dkgEvidenceCodec, met(founding(), () => ({ ephemeral, proof })).evidence);
      return unless(complaint === null, 'a publishes the key of the share that b sent it');
    },
    'a dealing withheld': () =>
      refused('OPRF_KEY_DEALING_MISSING', () =>
        founding().generation.combine(founding().dealings.slice(0, 3)),
      ),
    'a complaint about a right share': slander(() => ({})),
    'a complaint with a false key': slander(({ complaint }) => ({
      complaint: { ...complaint, shared: group.multiplyBase(2n) },
    })),
    'a complaint in another name': slander(({ complaint }) => ({ complaint: { ...complaint, bank: 2 } })),
    'a complaint of no bank': slander(({ complaint }) => ({ complaint: { ...complaint, bank: 9 } })),
    'an altered dealing': slander(({ dealing }) => ({ dealing: dealing.subarray(1) })),
    'a dealing under another plan': slander(({ plan }) => ({ plan: { ...plan, faults: 0 } })),
    'a namesake': () =>
      refused('OPRF_KEY_EVIDENCE_INVALID', () =>
        judged(met(founding(), shifted).evidence, [{ ...all[4], id: 'd' }]),
      ),
    'a forged one-time key': () =>
      refused('OPRF_KEY_OFFER_INVALID', () =>
        planned(four.with(1, { ...four[1], secrets: four[3].secrets })),
      ),
    'one-time keys of an earlier refresh': () =>
      refused('OPRF_KEY_OFFER_INVALID', () =>
        planned(holders(), old({ consortiumId: filled(2) }), { offers: refresh().generation.plan.offers }),
      ),
    'a thief offers in the name of a': () =>
      refused('OPRF_KEY_NOT_OWN', () =>
        refresh().generation.deal(0, { ...holders()[0], oneTime: filled(99) }, four[0].secrets),
      ),
    'the file of another share': () =>
      refused('OPRF_KEY_NOT_OWN', () =>
        refresh().generation.deal(0, { ...holders()[0], share: holders()[1].share }, four[0].secrets),
      ),
    'made-up newcomers': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => planned([...holders(), all[4], all[5]], old())),
    'a liar in three places': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => planned([...holders(), four[3], four[3]], old())),
    'too few honest receivers': () =>
      [2, -1, 0.5].flatMap((faults) =>
        refused('OPRF_KEY_PLAN_INVALID', () => planned(all.slice(1), null, { faults })),
      ),
    'a threshold of one': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => planned(holders(), old(), { faults: 0 })),
    'too few holders': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => planned([...holders().slice(0, 2), all[2], all[3]], old())),
    'a bank leaves with its share': succeeding(
      () => ({ oprf: changedAt(1) }),
      () => ({ banks: all }),
    ),
    'a key that every bank knew': succeeding(
      () => ({ oprf: changedAt(1) }),
      () => ({ faults: 0 }),
    ),
    'open again': succeeding(() => ({ oprf: undefined })),
    'an earlier version': succeeding(
      () => ({ oprf: changedAt(0) }),
      () => ({ oprf: terms({ version: 2 }) }),
    ),
    'the old key as a new one': succeeding(() => ({ oprf: changedAt(1, { version: 2 }) })),
    'a new key as the old one': succeeding(() => ({ oprf: changedAt(0) })),
    'new keys and the stolen share': succeeding(() => ({ banks: four.with(0, { ...all[4], id: 'a' }) })),
    'terms of a lower threshold': () =>
      [terms().commitments.slice(0, 2), terms().commitments.with(2, filled(0))].flatMap((commitments) =>
        unless(oprfTermsFault(terms({ commitments }), 1), 'two shares make a tag'),
      ),
    'a proposal that ignores offers': () =>
      refused('OPRF_KEY_PLAN_INVALID', () => proposeManifest(proposed(published()), bls)),
    'a proposal stripped of offers': () =>
      refused('SETUP_KEYS_CHANGED', () =>
        revealShare(proposed({ ...published(), keyOffer: undefined }), published(), bls, four[0].secrets),
      ),
    'a signature without the share': () =>
      [undefined, filled(1)].flatMap((share) =>
        refused('OPRF_KEY_NOT_OWN', () =>
          signManifest(
            { ...proposed(published()), oprf: terms() },
            published(),
            four[0].secrets,
            { identity },
            share,
          ),
        ),
      ),
    'a second plan': onDisk(({ generation, offers, deal }) => {
      deal(generation);
      const late = offers.with(3, offerOf({ ...four[3], oneTime: filled(99) }, null));
      return refused('OUTPUT_FAILED', () => deal(planned(four, null, { offers: late })));
    }),
    'a thief of the keystore': onDisk(({ own, offers }) =>
      unless(!equalBytes(own.offer(null), offers[0]), 'the keystore gives the one-time key'),
    ),
    'a thief after the ceremony': onDisk(({ folder, own, generation, deal }) => {
      const made = generation.combine(
        four.map((bank, i) => (i === 0 ? deal(generation) : generation.deal(i, bank, bank.secrets))),
      );
      own.receive({ banks: four, oprf: made }, made);
      return unless(readdirSync(folder).length === 1, 'the one-time secret is still there');
    }),
    // The liar hands in its signature of one successor only when all have dealt for another.
    'a thief after an abandoned attempt': onDisk(({ folder, own }) => {
      const filesAfter = (guessing) => {
        own.offer(old({ oprf: guessing }), true);
        eraseShare(folder, terms(), 'a', changedAt(1));
        return readdirSync(folder).length;
      };
      return [
        ...unless(filesAfter(terms()) === 0, 'a one-time secret outlives the share that it opens'),
        ...unless(filesAfter(changedAt(1)) === 1, 'the next ceremony has lost its one-time secret'),
      ];
    }),
    'a thief after two abandoned steps': onDisk(({ folder, own }) => {
      writeShare(folder, changedAt(2), 'a', filled(1), four[0].secrets, terms());
      writeShare(folder, changedAt(0), 'a', filled(1), four[0].secrets, changedAt(2));
      own.offer(old({ oprf: changedAt(0) }), true);
      eraseShare(folder, terms(), 'a', changedAt(1));
      return unless(readdirSync(folder).length === 0, 'a share of no manifest stays for ever');
    }),
    'another user of the machine': onDisk(({ folder, generation, deal }) => {
      chmodSync(join(folder, 'a.one-time.json'), 0o644);
      return process.platform === 'win32' ? [] : refused('INPUT_UNREADABLE', () => deal(generation));
    }),
  };
}
