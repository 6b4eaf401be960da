// Attacks on overrides. Real banks begin an epoch whose chain has sealed override 1 (edition 1) and its reversal (edition 2);
// one bank lies. Each attack gives what went wrong for the others: nothing, where the rules hold.

import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { Bank } from '../../../src/protocol/bank.js';
import { chainCodec, genesisChain, nextChain } from '../../../src/protocol/config/chain.js';
import { nextOverrideSet, overrideSetId, signOverrideSet } from '../../../src/protocol/config/override-set.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { commitmentStatement } from '../../../src/protocol/proposal/commitment.js';
import { commitmentsDigest, draftDigest, proposalStatement } from '../../../src/protocol/proposal/draft.js';
import { statementDigest } from '../../../src/protocol/signing/statement.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';

export async function overrideAttacks() {
  const suite = defaultSuite(await loadBls());
  const schema = defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer' } },
  });
  const { manifest, secrets } = createConsortium({
    name: 'x',
    ids: [...'abcd'],
    faults: 1,
    schema,
    suite,
    random: new Random(1),
    parameters: { statistics: 'none' },
  });
  const codec = messageCodec(4);
  const pen = (bank) => (digest) => suite.identity.sign(secrets[bank].identity, digest);
  const sign = (bank, statement) => pen(bank)(statementDigest(manifest.consortiumId, statement));
  const mark = ({ version: edition }) => overrideSetId(manifest.consortiumId, edition);
  const after = (last, change, signers = [0, 1]) =>
    signers.reduce(
      (register, bank) => signOverrideSet(manifest, last, register, bank, pen(bank)),
      nextOverrideSet(manifest, last, { until: 9, salt: new Uint8Array(32), ...change }),
    );
  const add = [{ cells: ['1', '5'], exists: true, reason: 'other' }];
  const first = after(null, { add });
  const reversal = after(first, { reverse: [1] });
  const next = after(reversal, { add });
  const chain = { ...genesisChain(manifest), epoch: 5, overrides: mark(reversal) };
  const [leader, second, third] = chain.schedule;
  const dataset = Dataset.fromObjects(schema, [{ k: 1, v: 1 }]);
  const bankOf = (index, log = []) =>
    new Bank({ manifest, index, secrets: secrets[index], suite, chain, log });

  /** Up to the first vote or draft, or until nothing moves. */
  function run(offers, liar, lie, until = 'vote') {
    const banks = secrets.map((_, index) => bankOf(index));
    const queue = banks.map((_, bank) => [bank, { type: 'start', dataset, overrideSets: offers[bank] }]);
    const seen = { reached: false, refusals: [], queue, logs: banks.map(() => []) };
    for (const [from, input] of queue) {
      const { send, output, persist } = banks[from].step(input);
      seen.logs[from].push(...persist);
      seen.refusals.push(...output.flatMap(({ code, reason }) => code ?? reason ?? []));
      for (const { to, bytes } of send) {
        const message = decode(codec, bytes);
        if (from !== liar && message.type === until) return { ...seen, reached: true };
        queue.push([
          to,
          { type: 'message', from, bytes: from === liar ? encode(codec, lie(message)) : bytes },
        ]);
      }
    }
    return seen;
  }

  function naming(commitment, register, overrides = mark(register)) {
    const named = { ...commitment, overrides, overrideSet: register };
    return { ...named, signature: sign(named.bank, commitmentStatement(named)) };
  }

  /** A leader whose draft has this register, or none, whatever the others brought. */
  const imposing = (register, { offers = {}, edition = register?.version, named } = {}) =>
    run(offers, leader, (message) => {
      if (message.type !== 'draft') return message;
      const commitments = message.draft.commitments.map(({ overrideSet: _, ...each }) =>
        register && each.bank === leader ? naming(each, register, named) : each,
      );
      const header = {
        ...message.draft.header,
        overrides: edition,
        commitments: commitmentsDigest(commitments),
      };
      return {
        ...message,
        draft: { ...message.draft, header, commitments },
        signature: sign(leader, proposalStatement(chain.epoch, header.slot, draftDigest(header))),
      };
    });
  const refusedDraft =
    (...how) =>
    () => {
      const { reached, refusals } = imposing(...how);
      if (reached) return ['overrides: an honest bank attests a draft with the wrong ones'];
      return refusals.some((code) => code.includes('overrides-wrong'))
        ? []
        : [`the attack failed for another reason: ${refusals}`];
    };
  const withSignatures = (signatures) => ({ ...next, version: { ...next.version, signatures } });
  const [one, two] = next.version.signatures;

  return {
    'none: the leader alone brings a valid edition': () =>
      imposing(next).reached ? [] : ['overrides: a right draft is refused'],
    dropped: refusedDraft(undefined, { offers: { [second]: [next] } }),
    'held back': refusedDraft(reversal, { offers: { [second]: [next] } }),
    replayed: refusedDraft(first),
    'un-reversed by a fork': refusedDraft(after(after(first, {}), {})),
    'sprung too late': refusedDraft(after(reversal, { add, until: 4 })),
    'signed by f': refusedDraft(withSignatures([one])),
    'signed twice by one': refusedDraft(withSignatures([one, one])),
    'a forged signature': refusedDraft(withSignatures([one, { ...two, bank: 3 }])),
    'another value': refusedDraft({ ...next, overrides: [{ ...next.overrides[0], cells: ['1', '6'] }] }),
    'another edition in the seal': refusedDraft(next, { edition: reversal.version }),
    'outbid by a false number': refusedDraft(reversal, {
      offers: { [second]: [next] },
      named: { ...mark(reversal), number: 9 },
    }),
    'an input names what it cannot show': () => {
      const lie = (message) =>
        message.type === 'commitment'
          ? { ...message, commitment: naming(message.commitment, undefined, mark(next)) }
          : message;
      return run({}, third, lie, 'draft').reached
        ? ['overrides: an honest leader drafts what nobody attests']
        : [];
    },
    'another edition after a restart': () => {
      const { logs, queue } = run({ [second]: [reversal] }, -1, null, 'draft');
      const bank = bankOf(second, logs[second]);
      const sent = queue
        .filter(([to]) => to === second)
        .flatMap(([, input]) => bank.step({ ...input, overrideSets: [next, reversal] }).send);
      return sent.some(({ bytes }) => decode(codec, bytes).commitment?.overrides.number === 2)
        ? []
        : ['overrides: a bank is lost to the epoch'];
    },
    'replayed after an epoch without any': () => {
      const link = {
        value: chain.seed,
        resultRoot: chain.seed,
        leaderOutput: chain.seed,
        view: 0,
        inputs: [],
        unopened: [],
      };
      return decode(chainCodec, encode(chainCodec, nextChain(chain, link))).overrides?.number === 2
        ? []
        : ['overrides: the chain forgets a reversal'];
    },
  };
}
