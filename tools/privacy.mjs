// Measures what each kind of attacker learns of a guessable dataset in 20 epochs, in each profile: the table of docs/privacy.md.
//
//   npm run build && node tools/privacy.mjs [--epochs N]
//
// Seven banks (f = 2) hold accounts with balances, and one balance changes in every epoch. Every attacker has a list of all
// possible accounts and balances. The script runs the real protocol with each profile's default statistics, and then runs the
// attacks on what the attacker was sent. It exits 1 if the invariant checker reports a violation, or if under `private` an
// attacker learns a record that the profile protects without having paid for the guess.
import { parseArgs } from 'node:util';
import { loadBls } from '../dist/crypto/bls/bls-load.js';
import { equalBytes, toHex } from '../dist/crypto/encoding/bytes.js';
import { encode } from '../dist/crypto/encoding/encoding.js';
import { blindEvaluate } from '../dist/crypto/oprf/proof.js';
import { decodeScalar } from '../dist/crypto/oprf/ristretto.js';
import { loadRistretto } from '../dist/crypto/oprf/ristretto-load.js';
import { blind } from '../dist/crypto/oprf/threshold.js';
import { entriesRoot } from '../dist/data/records/records-root.js';
import { columnStatistics } from '../dist/data/records/statistics.js';
import { Dataset, defineSchema } from '../dist/index.js';
import { oprfCost } from '../dist/protocol/oprf/messages.js';
import { oprfTranscriptCodec } from '../dist/protocol/oprf/transcript.js';
import { draftSalt, saltedRoot } from '../dist/protocol/proposal/draft.js';
import { signRoot } from '../dist/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../dist/protocol/seal/receipts/issuer.js';
import { sealCodec } from '../dist/protocol/seal/seal.js';
import { defaultSuite } from '../dist/protocol/signing/suite.js';
import { combineAdversaries } from '../dist/sim/adversaries/combine.js';
import { guessingAttack } from '../dist/sim/adversaries/strategies/guessing.js';
import { adversaries, networkPreset, Random, Simulation } from '../dist/sim/index.js';
import { GuessSearch } from '../test/sim/confidentiality/guess-search.js';

const EPOCHS = Number(parseArgs({ options: { epochs: { type: 'string', default: '20' } } }).values.epochs);
const BANKS = 7;
const FAULTS = 2;
/** Banks 0 to 4 are honest in every run, and only their records are counted. */
const VICTIMS = 5;
/** The possible account numbers and balances. */
const ACCOUNTS = 200;
const BALANCES = 100;
/** The number of accounts that all banks hold alike. */
const COMMON = 10;
/** The number of accounts that one, two and three banks hold. */
const HELD_BY = [30, 10, 10];
/** The allowance covers a dataset with every account of the consortium. The budget covers 16 changed records in each epoch. */
const LIMITS = {
  allowance: oprfCost(2 * HELD_BY.reduce((sum, count) => sum + count, COMMON)),
  budget: oprfCost(16),
};
/** Bytes of a VRF proof, from which a view's salt follows. */
const VRF_PROOF_LENGTH = 80;

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});
const suite = defaultSuite(await loadBls(), await loadRistretto());
const upTo = (count) => [...Array(count).keys()];
const datasetOf = (rows) =>
  Dataset.fromRecords(
    schema,
    rows.map(({ account, balance }) => [BigInt(account), BigInt(balance)]),
  );

const random = new Random('privacy');
const unused = random.shuffle(upTo(ACCOUNTS));
const accountOf = (holders) => ({ account: unused.pop(), balance: random.int(BALANCES), holders });
const common = upTo(COMMON).map(() => accountOf(upTo(BANKS)));
const secrets = HELD_BY.flatMap((count, more) =>
  upTo(count).map((i) => accountOf(upTo(more + 1).map((next) => (i + next) % VICTIMS))),
);
/** The accounts of each epoch. Before epoch e, the balance of one account that a single bank holds changes. */
const history = [secrets];
while (history.length < EPOCHS) {
  const place = (history.length - 1) % HELD_BY[0];
  const old = history.at(-1)[place];
  const balance = (old.balance + 1 + random.int(BALANCES - 1)) % BALANCES;
  history.push(history.at(-1).with(place, { ...old, balance }));
}
const datasetsIn = (epoch) =>
  upTo(BANKS).map((bank) =>
    datasetOf([...common, ...history[epoch]].filter(({ holders }) => holders.includes(bank))),
  );

/** By account, every record that it may have. */
const candidates = upTo(ACCOUNTS).map((account) =>
  upTo(BALANCES).map((balance) => datasetOf([{ account, balance }]).entries[0]),
);
const search = new GuessSearch(candidates.flat(), suite.ristretto);
const digestOf = ({ account, balance }) => toHex(candidates[account][balance].digest);

/** Runs all epochs, and returns each with its messages. `afterEpoch` lets an attacker adapt to what it has seen. */
function run(profile, byzantine = new Map(), afterEpoch = () => {}) {
  let sent = [];
  const simulation = new Simulation({
    schema,
    banks: datasetsIn(0).map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: FAULTS,
    adversaries: byzantine,
    network: networkPreset('synchronous', { banks: BANKS }),
    suite,
    seed: 1,
    oprf: profile === 'private' ? LIMITS : undefined,
    onSend: (from, to, bytes) => sent.push({ from, to, bytes }),
  });
  const epochs = [];
  for (const epoch of upTo(EPOCHS)) {
    const chain = simulation.chainOf(0);
    const record = simulation.runEpoch(epoch === 0 ? undefined : datasetsIn(epoch));
    if (simulation.checker.violations.length > 0) throw new Error(simulation.checker.violations[0]);
    epochs.push({ consortium: simulation.consortium, suite, chain, record, sent });
    sent = [];
    afterEpoch(epochs);
  }
  return epochs;
}

/** The secret accounts of which some epoch's record is among these digests. */
const accountsAmong = (digests) =>
  new Set(history.flat().flatMap((row) => (digests.has(digestOf(row)) ? [row.account] : [])));

/** The accounts whose balance these banks were given in clear, and those that they confirm by a dictionary attack. */
function recover(epochs, guesser) {
  const results = epochs.map((epoch) => search.recover(epoch, guesser));
  const clear = accountsAmong(new Set(results.flatMap((each) => [...each.clear])));
  const found = accountsAmong(new Set(results.flatMap((each) => [...each.found])));
  return { clear, guessed: new Set([...found].filter((account) => !clear.has(account))) };
}

/** Counts the changed balances that these banks compute, old and new value, from the totals of consecutive epochs. */
function differenced(epochs, banks) {
  const ofOthers = epochs.map(({ record }) => {
    const totals = record.sealed[banks[0]]?.outcome?.statistics?.totals;
    const own = banks.map((bank) => columnStatistics(record.datasets[bank]));
    return totals?.map((total, i) => own.reduce((rest, figures) => rest - figures[i], total));
  });
  return upTo(EPOCHS - 1).filter((epoch) => {
    if (!ofOthers[epoch] || !ofOthers[epoch + 1]) return false;
    // With d = new − old and s = new² − old², s / d = new + old.
    const [, d, s] = ofOthers[epoch + 1].map((figure, i) => figure - ofOthers[epoch][i]);
    const truth = [epoch, epoch + 1].map((each) => history[each][epoch % HELD_BY[0]].balance);
    return d !== 0n && `${[(s / d - d) / 2n, (s / d + d) / 2n]}` === `${truth}`;
  }).length;
}

/** A member that follows the protocol, keeps what it is sent and asks for no OPRF evaluation beyond its own records. */
function curiousMember(profile) {
  const epochs = run(profile);
  const banks = [BANKS - 1];
  return { ...recover(epochs, { banks }), changes: differenced(epochs, banks), bought: new Map() };
}

/**
 * Byzantine banks that pool what they see and play these strategies. They know which accounts exist, and under `private` spend
 * all evaluations that their own datasets leave on the balances of one unknown account after another.
 */
function byzantineBanks(profile, banks, strategies) {
  const bought = new Map();
  const committed = new Map();
  const known = new Set();
  const guesser = {
    name: 'guesser',
    records: (dataset, { index }) => committed.set(index, dataset).get(index),
    oprf: guessingAttack({
      guesses: () =>
        [
          ...[...committed.values()].flatMap(({ entries }) => entries),
          ...secrets.flatMap(({ account }) => (known.has(account) ? [] : candidates[account])),
        ].flatMap(({ keyDigest, digest }) => [keyDigest, digest]),
      onEvaluated: (digest, witness) => bought.set(toHex(digest), witness),
    }),
  };
  const strategy = combineAdversaries([...strategies.map((name) => adversaries[name]), guesser]);
  const epochs = run(profile, new Map(banks.map((bank) => [bank, strategy])), (sofar) => {
    const led = sofar.findLast(({ chain }) => banks.includes(chain.schedule[0]));
    if (profile !== 'private' || !led) return;
    const { clear, guessed } = recover([led], { banks, bought });
    for (const account of [...clear, ...guessed]) known.add(account);
  });
  return { ...recover(epochs, { banks, bought }), changes: differenced(epochs, banks), bought };
}

/** The proof of an account's OPRF output, which a receipt of absence needs under `private`. */
function transcriptOf({ manifest, shares }, digest) {
  const batch = { inputs: digest, seed: random.bytes(32) };
  const blinded = blind(suite.ristretto, batch);
  const evaluations = upTo(2 * FAULTS + 1).map((holder) => ({
    holder,
    ...blindEvaluate(suite.ristretto, decodeScalar(shares[holder]), blinded),
  }));
  return encode(oprfTranscriptCodec, {
    ...batch,
    commitments: manifest.oprf.commitments,
    shares: evaluations,
  });
}

/** A receipt that an unused account is absent from an epoch's result. Of all receipts, this kind shows most about other keys. */
function receiptOfAbsence({ consortium, record }) {
  const { manifest, secrets: keys } = consortium;
  const { seal, outcome } = record.sealed[0];
  const signatures = upTo(VICTIMS).flatMap((bank) => signRoot(manifest, seal, bank, keys[bank], suite) ?? []);
  const issuer = new ReceiptIssuer(
    { manifest, seal, rows: outcome.rows, tree: outcome.tree },
    signatures,
    suite,
  );
  const account = unused[record.epoch % unused.length];
  const transcript = manifest.oprf ? transcriptOf(consortium, candidates[account][0].keyDigest) : undefined;
  return issuer.receipt([`${account}`], { absence: true, transcript });
}

/**
 * An outsider with the manifest, every seal with its evidence, and one receipt of absence from every epoch. One bank equivocates,
 * so that there is evidence. The outsider looks for the digests of all candidates in these documents. It also knows all common
 * records but one, and tests guesses of that one against the seal's root, with every part of the seal as the salt.
 */
function outsider(profile) {
  const epochs = run(profile, new Map([[BANKS - 1, adversaries.equivocate]]));
  const seals = epochs.map(({ record }) => record.sealed[0].seal);
  const encoded = seals.map((seal) => encode(sealCodec(BANKS), seal));
  const text = [
    ...encoded.map(toHex),
    ...epochs.map((epoch) => JSON.stringify(receiptOfAbsence(epoch))),
  ].join();
  const isShown = (digest) => text.includes(toHex(digest));
  const records = history.flat().map(digestOf);
  const root = entriesRoot(datasetOf(common).entries);
  const confirmsGuess = (bytes, { header }) =>
    upTo(bytes.length - VRF_PROOF_LENGTH + 1).some((at) => {
      const salt = draftSalt(bytes.subarray(at, at + VRF_PROOF_LENGTH));
      // Only the true guess can match, so the search succeeds exactly if that one does.
      return equalBytes(saltedRoot(salt, root), header.commonRoot);
    });
  const keys = [...common, ...secrets].filter(({ account }) => isShown(candidates[account][0].keyDigest));
  const evidence = seals.flatMap((seal) => seal.evidence).length;
  const confirmed = seals.filter((seal, i) => confirmsGuess(encoded[i], seal)).length;
  return {
    clear: new Set(),
    guessed: accountsAmong(new Set(records.filter((digest) => text.includes(digest)))),
    changes: 0,
    bought: new Map(),
    note: `${keys.length} account numbers recognised, ${confirmed} seals confirm a guess, ${evidence} pieces of evidence`,
  };
}

const ATTACKERS = {
  'a curious member': curiousMember,
  'a Byzantine leader': (profile) => byzantineBanks(profile, [6], ['two-new-views']),
  'f colluding banks': (profile) => byzantineBanks(profile, [5, 6], ['key-lister']),
  'an outsider': outsider,
};

const columns = HELD_BY.map((count, more) => `held by ${more + 1} (of ${count})`);
console.log(
  `| attacker | profile | ${columns.join(' | ')} | changes from totals (of ${EPOCHS - 1}) | OPRF outputs obtained |`,
);
console.log(`${'|---'.repeat(columns.length + 4)}|`);
const notes = [];
for (const [attacker, attack] of Object.entries(ATTACKERS))
  for (const profile of ['shared', 'private']) {
    const { clear, guessed, changes, bought, note } = attack(profile);
    const cells = HELD_BY.map((_, more) => {
      const accounts = secrets.filter(({ holders }) => holders.length === more + 1);
      const [sent, found] = [clear, guessed].map(
        (set) => accounts.filter(({ account }) => set.has(account)).length,
      );
      if (profile === 'private' && more < FAULTS && sent > 0) process.exitCode = 1;
      return [sent > 0 && `${sent} sent`, found > 0 && `${found} guessed`].filter(Boolean).join(', ') || '0';
    });
    const paid = accountsAmong(bought);
    if (profile === 'private' && (changes > 0 || [...guessed].some((account) => !paid.has(account))))
      process.exitCode = 1;
    console.log(
      `| ${attacker} | \`${profile}\` | ${cells.join(' | ')} | ${changes} | ${bought.size || ''} |`,
    );
    if (note) notes.push(`Under ${profile}, ${attacker}: ${note}.`);
  }
console.log(`\n${notes.join('\n')}\nBudget ${LIMITS.budget} in each epoch, allowance ${LIMITS.allowance}.`);
