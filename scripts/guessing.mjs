// What each party recovers of a book whose records can be guessed: the table of docs/privacy.md.
//
//   npm run build && node scripts/guessing.mjs
//
// Seven banks, two of which may lie, hold accounts with balances. Everybody has a list of all accounts and balances that there
// may be, and tests each pair against what it sees: under the shared profile, under the private one, and there once more with
// 2f + 1 shares, which shows that the search would find what there is. Counted are records that one honest bank alone holds.
// Exits 1 if anybody recovers what it has not paid for, or a search that has to succeed does not.

import { loadBls } from '../dist/crypto/bls/bls-load.js';
import { toHex } from '../dist/crypto/encoding/bytes.js';
import { loadRistretto } from '../dist/crypto/oprf/ristretto-load.js';
import { entriesRoot } from '../dist/data/records/records-root.js';
import { Dataset, defineSchema } from '../dist/index.js';
import { genesisChain } from '../dist/protocol/consortium/chain.js';
import { draftSalt, saltedRoot } from '../dist/protocol/drafts/draft.js';
import { defaultSuite } from '../dist/protocol/statements/default-suite.js';
import { guessesBought } from '../dist/protocol/tag-key/terms.js';
import { tagCost } from '../dist/protocol/tags/messages.js';
import { guessing } from '../dist/sim/adversaries/tags/guessers.js';
import { adversaries, createConsortium, networkPreset, Random, Simulation } from '../dist/sim/index.js';
import { messageReader } from '../dist/sim/network/message-reader.js';
import { GuessSearch } from '../dist/sim/run/guess-search.js';

const BANKS = 7;
const FAULTS = 2;
/** Accounts that all banks hold alike; that each disputes with all others; that one bank alone holds. */
const [COMMON, DISPUTED, PRIVATE] = [150, 40, 20];
const BALANCES = 50;
const ACCOUNTS = COMMON + DISPUTED + BANKS * PRIVATE;
const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});
const datasetOf = (rows) =>
  Dataset.fromRecords(
    schema,
    rows.map(([account, balance]) => [BigInt(account), BigInt(balance)]),
  );

/** What a bank holds, in an order that says nothing of the balances. */
function rowsOf(bank) {
  const rows = [];
  for (let account = 0; account < ACCOUNTS; account++) {
    const place = account - COMMON - DISPUTED;
    if (account < COMMON) rows.push([account, (account * 31) % BALANCES]);
    else if (place < 0) rows.push([account, (account * 17 + bank * 7) % BALANCES]);
    else if (Math.floor(place / PRIVATE) === bank) rows.push([account, (account * 13) % BALANCES]);
  }
  return rows;
}
const books = Array.from({ length: BANKS }, (_, bank) => datasetOf(rowsOf(bank)));
/** Everything that a record may be. */
const candidates = Array.from({ length: BALANCES }, (_, balance) =>
  datasetOf(Array.from({ length: ACCOUNTS }, (__, account) => [account, balance])),
).flatMap(({ entries }) => entries);

const suite = defaultSuite(await loadBls(), await loadRistretto());
const search = new GuessSearch(candidates, suite.ristretto);
const network = networkPreset('synchronous', { banks: BANKS });
const ALL = [...books.keys()];
const QUORUM = ALL.slice(0, 2 * FAULTS + 1);
/** The allowance is what a book takes; with the budget a bank can claim every account there may be. */
const LIMITS = { allowance: tagCost(2 * books[0].size), budget: 250 };

/** Runs an epoch; `liars` by bank. Honest banks that have their tags from a run `before` do not buy them again. */
function run(consortium, liars = [], before = null) {
  const [sent, adversaries] = [[], new Map(liars)];
  const simulation = new Simulation({
    ...{ schema, faults: FAULTS, adversaries, network, suite, consortium, seed: 1 },
    banks: books.map((book, i) => ({
      id: `bank-${i}`,
      dataset: before && !adversaries.has(i) ? before.record.datasets[i] : book,
    })),
    onSend: (from, to, bytes) => sent.push({ from, to, bytes }),
  });
  const record = simulation.runEpoch();
  if (simulation.oracle.violations.length > 0) throw new Error(simulation.oracle.violations[0]);
  return { consortium, suite, record, sent, liars: [...adversaries.keys()] };
}

/** Digests of records that one bank alone holds, none of these. */
function secretsOf(others) {
  const owners = new Map();
  for (const [bank, { entries }] of books.entries())
    for (const { digest } of entries) owners.set(toHex(digest), [...(owners.get(toHex(digest)) ?? []), bank]);
  return new Set(
    [...owners].flatMap(([digest, held]) => (held.length === 1 && !others.includes(held[0]) ? [digest] : [])),
  );
}

/** Of how many records a party recovers how many: in all, in clear, by a guess that it bought, and if it had the key. */
function recovered(epoch, guesser) {
  const secrets = [...secretsOf([...guesser.banks, ...epoch.liars])];
  const among = ({ clear, found }) => secrets.filter((digest) => clear.has(digest) || found.has(digest));
  const got = search.recover(epoch, guesser);
  const guessed = among(got).filter((digest) => !got.clear.has(digest));
  return {
    of: secrets.length,
    all: among(got).length,
    clear: among(got).length - guessed.length,
    paid: guessed.filter((digest) => guesser.bought?.has(digest)).length,
    tags: guesser.banks.some((bank) => epoch.liars.includes(bank)) ? epoch.record.tags?.bought : null,
    withKey: epoch.record.tags && among(search.recover(epoch, { ...guesser, shares: QUORUM })).length,
  };
}

/** The same of common records and an outsider with the seal, who knows all but the one it looks for, with their tags. */
function recoveredOutside({ consortium, record }, salt, tries = 20) {
  const { common } = record.requests[0];
  const { commonRoot } = record.sealed[0].seal.header;
  const fits = (root) => [root, saltedRoot(salt, root)].map(toHex).includes(toHex(commonRoot));
  const count = (holders) =>
    common.slice(0, tries).filter(({ values: [account] }, place) =>
      candidates
        .filter(({ values }) => values[0] === account)
        .flatMap((guess) => search.offline(consortium, holders).map((naming) => naming(guess)))
        .some((named) => fits(entriesRoot(common.with(place, named)))),
    ).length;
  return { of: tries, all: count([]), clear: 0, paid: 0, withKey: record.tags && count(QUORUM) };
}

/** Guessers that buy the tags of these banks' books, and then all balances of one account after another, the disputed first. */
function buyers(banks, strategy) {
  const bought = new Map();
  const wanted = candidates
    .filter(({ values }) => values[0] >= COMMON)
    .sort((a, b) => Number(a.values[0] - b.values[0]));
  const entries = [...banks.flatMap((bank) => books[bank].entries), ...wanted];
  const tags = guessing({
    guesses: () => entries.flatMap(({ keyDigest, digest }) => [keyDigest, digest]),
    onBought: (digest, witness) => bought.set(toHex(digest), witness),
  });
  return { banks, bought, liars: banks.map((bank) => [bank, { ...strategy, tags }]) };
}

/** A liar that commits to a made-up balance of every account that there may be. */
const knowsAll = {
  name: 'knows-all',
  records: (dataset, { index }) => {
    const held = new Set(dataset.entries.map(({ values }) => Number(values[0])));
    const made = Array.from({ length: ACCOUNTS }, (_, i) => i).filter((account) => !held.has(account));
    const rows = dataset.entries.map(({ values }) => values.map(Number));
    return datasetOf([...rows, ...made.map((account) => [account, BALANCES + index])]);
  },
};

/** Every party's figures under these limits, or none. */
function parties(limits) {
  const consortium = createConsortium({
    ...{
      name: 'guessing',
      ids: ALL.map((i) => `bank-${i}`),
      faults: FAULTS,
      schema,
      suite,
      random: new Random(1),
    },
    parameters: { statistics: 'none', delta: network.deltaMs },
    guessing: limits,
  });
  // Those who lead last: they see no sketches.
  const { schedule } = genesisChain(consortium.manifest);
  const [leader, first, second] = [schedule[0], schedule.at(-1), schedule.at(-2)];
  const honest = run(consortium);
  const curious = buyers([leader], { name: 'curious' });
  const greedy = buyers([leader, first], adversaries.claimant);
  const underGreedy = run(consortium, greedy.liars, honest);
  const claiming = run(
    consortium,
    [first, second].map((bank) => [bank, knowsAll]),
    honest,
  );
  const open = messageReader(BANKS)(honest.sent.find(({ from }) => from === leader).bytes);
  return Object.entries({
    'a curious leader that follows the protocol': recovered(honest, { banks: [leader] }),
    'a leader that spends its budget on guesses': recovered(run(consortium, curious.liars, honest), curious),
    'f banks that do, lead, and claim keys that they are shown': recovered(underGreedy, greedy),
    'another bank in that epoch, which does not lead': recovered(underGreedy, { banks: [second] }),
    'a bank that follows the protocol, where all do': recovered(honest, { banks: [first] }),
    'f banks that claim every key there may be': recovered(claiming, { banks: [first, second] }),
    'a keeper of all messages, who is no bank': recovered(honest, { banks: [], reads: ALL }),
    'an outsider with seal and manifest, who knows all common records but one': {
      ...recoveredOutside(honest, draftSalt(open.proof)),
      lacksSalt: true,
    },
    'the same, told the salt of the draft': recoveredOutside(honest, draftSalt(open.saltProof)),
  });
}

const [open, quorum] = [parties(undefined), parties(LIMITS)];
console.log(
  '| who | of | `open` | in clear | `quorum` | in clear | by bought guesses | beyond these | tags bought | with 2f + 1 shares |',
);
console.log(`${'|---'.repeat(10)}|`);
for (const [i, [who, { of, all, clear, paid, tags, withKey, lacksSalt }]] of quorum.entries()) {
  const [before, beyond] = [open[i][1], all - clear - paid];
  console.log(
    `| ${[who, of, before.all, before.clear, all, clear, paid, beyond, tags ?? '', withKey].join(' | ')} |`,
  );
  const guessesWell = before.all > before.clear;
  if (beyond > 0 || (before.all === 0) !== Boolean(lacksSalt) || (guessesWell && withKey <= all))
    process.exitCode = 1;
}
const { budget, allowance } = LIMITS;
console.log(
  `\nBudget ${budget}, allowance ${allowance}: f banks buy at most ${guessesBought(BANKS, FAULTS, budget + allowance)} tags.`,
);
