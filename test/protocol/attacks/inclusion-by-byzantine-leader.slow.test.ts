import { describe, expect, it } from 'vitest';
import type { SignedCommitment } from '../../../src/protocol/model/commitment/commitment.js';
import { commitmentStatement } from '../../../src/protocol/model/commitment/commitment.js';
import { OwnData } from '../../../src/protocol/model/commitment/own-data.js';
import { buildConflictTable, encodeConflictTable } from '../../../src/protocol/model/conflict/conflict.js';
import type { DecodedDraft } from '../../../src/protocol/model/draft/decoded-draft.js';
import {
  agreedUnanimously,
  agreedValue,
  classRule,
  commitmentsDigest,
  type DraftProposal,
  draftDigest,
  draftSalt,
  proposalStatement,
  saltedRoot,
  symbolsDigest,
  tableDigest,
} from '../../../src/protocol/model/draft/draft.js';
import {
  newViewStatement,
  saltVrfInput,
  seedVrfInput,
  sketchKeyOf,
} from '../../../src/protocol/model/draft/new-view.js';
import { FIRST_SYMBOLS } from '../../../src/protocol/model/sketch/sketch-estimate.js';
import { maxRequestSymbols, recordsIn } from '../../../src/protocol/steps/compare/inclusion-request.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import { inclusionRequestStatement } from '../../../src/protocol/wire/statements.js';
import { consortium, DELTA, type Fixture, Net, type NetOptions, sampleDataset } from '../fixtures/network.js';
import { otherProof } from '../fixtures/other-proof.js';
import { placeOf } from '../fixtures/slice-fixture.js';
import { wholeClaims } from '../fixtures/whole-claims.js';

const fixture: Fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const { manifest, suite, secrets } = fixture;

/** The refusals that these scripts provoke on purpose. */
const EXPECTED_REFUSALS = new Set(['second-proposal', 'wrong-vrf-proof', 'column-wrong']);

interface ScriptOptions extends Pick<NetOptions, 'delay'> {
  /** Set if the last honest bank gets another new-view message than the others. */
  readonly twoOpens?: boolean;
  /** The positions, among the honest banks, of those that begin the epoch. By default all do. */
  readonly starting?: readonly number[];
}

/** A leader that is a script: everybody has the same records, so every draft has an empty table. */
function scripted({ twoOpens = false, starting, ...network }: ScriptOptions = {}) {
  const same = sampleDataset();
  const net: Net = new Net(fixture, {
    ...network,
    datasets: [same, same, same, same],
    absent: [leaderOfViewZero()],
  });
  const leader = net.leader(0);
  const { chain } = net.banks[0]!;
  const own = new OwnData(wholeClaims(same), secrets[leader]!.vault, placeOf(fixture, leader, 0));
  const proof = suite.vrf.prove(secrets[leader]!.vrf, seedVrfInput(manifest, chain, 0));
  const saltProof = suite.vrf.prove(secrets[leader]!.vrf, saltVrfInput(manifest, chain, 0));
  const salt = draftSalt(saltProof);
  const key = sketchKeyOf(
    manifest,
    suite.vrf.verify(manifest.banks[leader]!.vrf, saltVrfInput(manifest, chain, 0), saltProof)!,
  );
  const unsigned = { epoch: 0, view: 0, seed: chain.seed, proof, saltProof };
  const open: MessageOf<'new-view'> = {
    type: 'new-view',
    ...unsigned,
    justification: null,
    signature: fixture.sign(leader, newViewStatement(unsigned)),
  };
  const commitment = {
    bank: leader,
    epoch: 0,
    baseRoot: own.base.summary.root,
    records: same.size,
    statistics: own.statisticsCommitment('none'),
  };
  const mine: SignedCommitment = {
    ...commitment,
    signature: fixture.sign(leader, commitmentStatement(commitment)),
  };
  const honest = [0, 1, 2, 3].filter((bank) => bank !== leader);
  const post = (to: readonly number[], message: Parameters<Net['post']>[0]['message']): void => {
    for (const bank of to) net.post({ from: leader, to: bank, message });
  };
  for (const place of starting ?? honest.keys()) net.input(honest[place]!, { type: 'start', dataset: same });
  post(twoOpens ? honest.slice(0, 2) : honest, open);
  if (twoOpens) {
    const second = {
      epoch: 0,
      view: 0,
      seed: chain.seed,
      proof: otherProof(secrets[leader]!.vrf, seedVrfInput(manifest, chain, 0)),
      saltProof,
    };
    const signature = fixture.sign(leader, newViewStatement(second));
    post(honest.slice(2), { type: 'new-view', ...second, justification: null, signature });
  }
  net.run(starting ? 150 : 1000);
  const commitments = new Map<number, SignedCommitment>([[leader, mine]]);
  for (const { from, message } of net.packets('commitment')) commitments.set(from, message.commitment);
  const draft = (
    index: number,
    inputs: readonly number[],
    falsely: number | null = null,
  ): MessageOf<'draft'> => {
    const sorted = [...inputs].sort((a, b) => a - b);
    const built =
      falsely === null
        ? { inputs: sorted.length, rows: [] }
        : buildConflictTable(
            sorted.length,
            [
              [
                new Uint8Array(8).fill(7),
                sorted.map((b) => (b === falsely ? new Uint8Array(16).fill(9) : null)),
              ],
            ],
            classRule(manifest),
          );
    const table = encodeConflictTable(built, classRule(manifest));
    const signed = sorted.map((bank) => commitments.get(bank)!);
    const common = own.common(key, new Set());
    const symbols = sorted.length < 4 ? own.keyed(key).sketch.symbols(0, FIRST_SYMBOLS) : new Uint8Array(0);
    const made: DraftProposal = {
      header: {
        epoch: 0,
        slot: { view: 0, index },
        parent: chain.parent,
        schedule: chain.schedule,
        vrfProof: proof,
        inputs: sorted,
        includedByRequest: [],
        commonRoot: saltedRoot(salt, common.root),
        commonRecords: common.size,
        tableDigest: tableDigest(salt, table),
        commitmentsDigest: commitmentsDigest(signed, []),
        symbolsDigest: symbolsDigest(salt, symbols),
      },
      saltProof,
      commitments: signed,
      openingSum: [],
      table,
      symbols,
    };
    const statement = proposalStatement(0, made.header.slot, draftDigest(made.header));
    return { type: 'draft', draft: made, inclusionRequests: [], signature: fixture.sign(leader, statement) };
  };
  const attesters = (message: MessageOf<'draft'>): number[] => {
    // Were a draft of the script malformed, nobody would attest it, and a test would show nothing.
    const codes = honest.flatMap((bank) => net.output(bank, 'refused').map(({ code }) => code));
    expect(codes.filter((code) => !EXPECTED_REFUSALS.has(code))).toEqual([]);
    const value = agreedValue(draftDigest(message.draft.header), agreedUnanimously(manifest, []));
    const votes = net
      .packets('vote')
      .filter(({ message: vote }) => vote.phase === 'prepare' && Buffer.from(vote.value).equals(value));
    return [...new Set(votes.map(({ from }) => from))];
  };
  const requestInclusion = (index: number): MessageOf<'inclusion-request'> => {
    const request = {
      epoch: 0,
      slot: { view: 0, index },
      commitment: mine,
      dataRoot: recordsIn(own, { newView: { sketchKey: key }, rows: new Map() } as unknown as DecodedDraft)
        .dataRoot,
      rows: [],
      symbols: own.keyed(key).sketch.symbols(0, maxRequestSymbols(0)),
    };
    return {
      type: 'inclusion-request',
      opening: [],
      ...request,
      signature: fixture.sign(leader, inclusionRequestStatement(request)),
    };
  };
  return {
    net,
    leader,
    honest,
    draft,
    post,
    attesters,
    requestInclusion,
    same,
    open,
    mine,
    own,
    commitments,
  };
}

function leaderOfViewZero(): number {
  return new Net(fixture).leader(0);
}

describe('a Byzantine leader that tries to leave out an honest victim', () => {
  it('control: has its partial draft refused when it does nothing else', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2] = honest as [number, number, number];
    const without = draft(0, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(8000);
    expect(net.packets('inclusion-request').length).toBeGreaterThan(0);
    expect(attesters(without)).toEqual([]);
  });

  it('cannot replace the notice of slot 1 with that of slot 0 before the victim has started', () => {
    const { net, leader, honest, draft, post, attesters, same } = scripted({ starting: [0, 1] });
    const [h1, h2, victim] = honest as [number, number, number];
    const higher = draft(1, [leader, h1, h2]);
    post([h1, h2], higher);
    post([h1, h2], draft(0, [leader, h1, h2]));
    net.run(DELTA / 2);
    const notices = net.packets('omitted').filter(({ from }) => from === h1);
    expect(notices.map(({ message }) => message.slot.index)).toEqual([1, 0]);
    net.input(victim, { type: 'start', dataset: same });
    net.run(8 * DELTA);
    expect(attesters(higher)).toEqual([]);
    expect(net.packets('refusal').map(({ message }) => message.slot.index)).toEqual([1, 1]);
  });

  it('cannot make the inclusion request late by withholding the draft, even with delays of almost Δ', () => {
    const { net, leader, honest, draft, post, attesters } = scripted({ delay: () => DELTA - 1 });
    const [h1, h2] = honest as [number, number, number];
    const without = draft(0, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(8 * DELTA);
    expect(attesters(without)).toEqual([]);
    expect(net.packets('refusal')).toHaveLength(2);
  });

  it('cannot stop the victim from requesting the draft by giving it both the draft and evidence', () => {
    const { net, leader, honest, draft, post } = scripted({
      delay: ({ message }) => (['evidence', 'timeout'].includes(message.type) ? null : 100),
    });
    const [h1, h2, victim] = honest as [number, number, number];
    const without = draft(0, [leader, h1, h2]);
    post([victim], without);
    post([victim], draft(0, [leader, h1, h2, victim]));
    net.run(DELTA / 2);
    post([h1], without);
    net.run(DELTA);
    expect(net.packets('forward-request').map(({ from, to }) => [from, to])).toEqual([[victim, h1]]);
  });

  it('cannot suppress the inclusion request by sending the victim a different draft for the slot', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    post([victim], draft(0, [leader, h1, h2, victim]));
    net.run(500);
    const without = draft(0, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(8000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('cannot silence the victim by giving evidence only to it, because the victim passes the evidence on', () => {
    const { net, leader, honest, draft, post } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    const other = draft(0, [leader, h1, h2, victim]);
    const without = draft(0, [leader, h1, h2]);
    post([victim], other);
    net.run(500);
    const signedStatement = ({ draft: { header }, signature }: MessageOf<'draft'>) => ({
      statement: proposalStatement(0, header.slot, draftDigest(header)),
      signature,
    });
    const [first, second] = [signedStatement(other), signedStatement(without)];
    const evidence = { kind: 'equivocation', accused: leader, first, second } as const;
    const shown = (from: number, message: Message) =>
      net
        .input(victim, { type: 'message', from, bytes: fixture.encode(message) })!
        .send.map(({ to, bytes }) => ({ to, type: fixture.decode(bytes).type }));
    shown(leader, { type: 'evidence', evidence });
    const forward = {
      type: 'forward',
      wantsAcknowledgement: false,
      newView: (({ type: _, ...rest }) => rest)(net.packets('new-view')[0]!.message),
      signedDraft: (({ type: _, ...rest }) => rest)(without),
    } as const;
    expect(shown(h1, forward)).toContainEqual({ to: h1, type: 'evidence' });
    expect(shown(h1, forward)).not.toContainEqual({ to: h1, type: 'evidence' });
    expect(shown(h2, forward)).toContainEqual({ to: h2, type: 'evidence' });
  });

  it('cannot suppress the inclusion request by sending the victim a different new-view proof', () => {
    const { net, leader, honest, draft, post, attesters } = scripted({ twoOpens: true });
    const [h1, h2] = honest as [number, number, number];
    const without = draft(0, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(8000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('cannot suppress the inclusion request by showing the victim a later slot first', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    post([victim], draft(1, [leader, h1, h2, victim]));
    net.run(500);
    const without = draft(0, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(8000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('fails if it first omits itself and sends its own inclusion request only to the victim', () => {
    const { net, leader, honest, draft, post, attesters, requestInclusion } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    post([h1, h2, victim], draft(0, [h1, h2, victim]));
    post([victim], requestInclusion(0));
    net.run(6000);
    const without = draft(1, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(6000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('fails if it sends the draft just before the victim’s view times out', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2] = honest as [number, number, number];
    net.run(11850 - net.now);
    const [first, second] = [draft(0, [leader, h1, h2]), draft(1, [leader, h1, h2])];
    post([h1, h2], first);
    net.run(6000);
    post([h1, h2], second);
    net.run(6000);
    for (const without of [first, second])
      expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('fails if it makes the victim’s refusal arrive before the refused draft', () => {
    const { net, leader, honest, draft, post, attesters, requestInclusion } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    const back = draft(0, [h1, h2, victim]);
    post([victim], back);
    post([victim], requestInclusion(0));
    net.run(2500);
    post([h1, h2], back);
    net.run(5000);
    const without = draft(1, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(6000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('cannot use up the inclusion request, or make the victim seem silent, with a first draft that only one bank sees', () => {
    for (const shown of [0, 1, 2]) {
      const { net, leader, honest, draft, post, attesters } = scripted();
      const [h1, h2, victim] = honest as [number, number, number];
      post([[h1], [h2], [victim]][shown]!, draft(0, [leader, h1, h2]));
      net.run(4000);
      const without = draft(1, [leader, h1, h2]);
      post([h1, h2], without);
      net.run(6000);
      expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
    }
  });

  it('fails if it shows the victim a later slot before the other banks have started', () => {
    const { net, leader, honest, draft, post, attesters, same, open, commitments } = scripted({
      starting: [2],
    });
    const [h1, h2, victim] = honest as [number, number, number];
    net.run(100);
    // The leader gets the commitments of h1 and h2 only when they begin: it must have its own draft of q inputs for the victim.
    for (const b of [h1, h2]) {
      const c = {
        bank: b,
        epoch: 0,
        baseRoot: wholeClaims(same).base.summary.root,
        records: same.size,
        statistics: new OwnData(
          wholeClaims(same),
          secrets[b]!.vault,
          placeOf(fixture, b, 0),
        ).statisticsCommitment('none'),
      };
      commitments.set(b, { ...c, signature: fixture.sign(b, commitmentStatement(c)) });
    }
    post([victim], draft(1, [leader, h1, h2, victim]));
    net.run(150);
    const without = draft(0, [leader, h1, h2]);
    net.post({
      from: leader,
      to: victim,
      message: {
        type: 'forward',
        wantsAcknowledgement: false,
        newView: (({ type: _, ...o }) => o)(open),
        signedDraft: (({ type: _, ...o }) => o)(without),
      },
    });
    net.run(150);
    net.run(100);
    for (const b of [h1, h2]) net.input(b, { type: 'start', dataset: same });
    net.run(100);
    post([h1, h2], without);
    net.run(8000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('fails if it first omits itself and sends its own inclusion request to all banks', () => {
    const { net, leader, honest, draft, post, attesters, requestInclusion } = scripted();
    const [h1, h2] = honest as [number, number, number];
    post(honest, draft(0, honest));
    post(honest, requestInclusion(0));
    net.run(6000);
    const without = draft(1, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(6000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('cannot use a second draft to displace the one for which the victim requests inclusion', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2, victim] = honest as [number, number, number];
    const [first, second] = [draft(0, [leader, h1, h2]), draft(1, honest, victim)];
    post([h1, h2], first);
    post([h1, h2], second);
    net.run(8000);
    expect(attesters(first)).not.toEqual(expect.arrayContaining([h1, h2]));
  });

  it('fails if it first provokes refusals with a draft that misstates its own records', () => {
    const { net, leader, honest, draft, post, attesters } = scripted();
    const [h1, h2] = honest as [number, number, number];
    post(honest, draft(0, [leader, ...honest], leader));
    net.run(6000);
    const without = draft(1, [leader, h1, h2]);
    post([h1, h2], without);
    net.run(6000);
    expect(attesters(without)).not.toEqual(expect.arrayContaining([h1, h2]));
  });
});
