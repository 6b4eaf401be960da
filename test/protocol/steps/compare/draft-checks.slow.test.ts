import { beforeAll, describe, expect, it } from 'vitest';
import { DEFAULT_PARAMETERS } from '../../../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../../../src/consortium/manifest/quorum.js';
import { equalBytes, toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import {
  commitmentStatement,
  isSignedCommitment,
  listedCommitmentsCodec,
  type SignedCommitment,
} from '../../../../src/protocol/model/commitment/commitment.js';
import { type ConflictTable, encodeConflictTable } from '../../../../src/protocol/model/conflict/conflict.js';
import {
  agreedUnanimously,
  agreedValue,
  classRule,
  commitmentsDigest,
  type DraftHeader,
  type DraftProposal,
  differenceLimit,
  draftDigest,
  draftHeaderCodec,
  draftSalt,
  MAX_TABLE_ROWS,
  matchesHeader,
  maxTableRows,
  proposalStatement,
  tableDigest,
} from '../../../../src/protocol/model/draft/draft.js';
import type { MessageOf } from '../../../../src/protocol/wire/messages.js';
import { codeOf } from '../../../code-of.js';
import {
  consortium,
  dealingConsortium,
  type Fixture,
  Net,
  type NetOptions,
  others,
  sampleDataset,
} from '../../fixtures/network.js';

let fixture: Fixture;
let leader: number;
let honest: DraftProposal;
let table: ConflictTable;
/** The commitment that each bank signs. */
let signed: SignedCommitment[];
beforeAll(async () => {
  fixture = await consortium(4, 1);
  const net = new Net(fixture).start().run();
  leader = net.leader(0);
  honest = net.packets('draft')[0]!.message.draft;
  table = net.output(0, 'sealed')[0]!.table!;
  signed = afterViewChange(fixture).commitments.filter(isSignedCommitment);
});

/** Returns the draft of view 1, after that of view 0 was lost. */
function afterViewChange(of: Fixture, options: NetOptions = {}): DraftProposal {
  const net = new Net(of, {
    ...options,
    delay: ({ message }) => (message.type === 'draft' && message.draft.header.slot.view === 0 ? null : 100),
  });
  return net.start().run().packets('draft').at(-1)!.message.draft;
}

const flip = (bytes: Uint8Array, at = 0): Uint8Array => bytes.map((byte, i) => (i === at ? byte ^ 1 : byte));
/** A draft whose header names its parts, whatever these are. */
const consistent = (draft: DraftProposal, header: Partial<DraftHeader> = {}): DraftProposal => ({
  ...draft,
  header: {
    ...draft.header,
    tableDigest: tableDigest(draftSalt(draft.saltProof), draft.table),
    commitmentsDigest: commitmentsDigest(draft.commitments, draft.openingSum),
    ...header,
  },
});

/** Returns a draft that lists this commitment, with the signature of `signer`. */
function withCommitment(draft: DraftProposal, commitment: SignedCommitment, signer: number): DraftProposal {
  const signature = fixture.sign(signer, commitmentStatement(commitment));
  return consistent({
    ...draft,
    commitments: draft.commitments.with(commitment.bank, { ...commitment, signature }),
  });
}

/** Returns the honest banks' refusals and votes when their leader sends an altered draft. */
function answers(alter: (draft: DraftProposal) => DraftProposal): { codes: Set<string>; votes: Set<number> } {
  const digests: Uint8Array[] = [];
  const attests = ({ value, holdings }: MessageOf<'vote'>): boolean =>
    holdings !== null &&
    digests.some((digest) =>
      equalBytes(agreedValue(digest, agreedUnanimously(fixture.manifest, holdings)), value),
    );
  const net = new Net(fixture, {
    byzantine: {
      [leader]: (packet) => {
        const { message } = packet;
        if (message.type !== 'draft' || message.draft.header.slot.index > 0) return [packet];
        const draft = alter(message.draft);
        digests.push(draftDigest(draft.header));
        const statement = proposalStatement(0, draft.header.slot, draftDigest(draft.header));
        return [{ ...packet, message: { ...message, draft, signature: fixture.sign(leader, statement) } }];
      },
    },
  });
  net.start().run(700);
  const followers = others(fixture, leader);
  return {
    codes: new Set(followers.flatMap((bank) => net.output(bank, 'refused').map(({ code }) => code))),
    votes: new Set(
      net
        .packets('vote')
        .filter(({ from, message }) => from !== leader && attests(message))
        .map(({ from }) => from),
    ),
  };
}

describe('a conflict table', () => {
  it('cannot be filled by f Byzantine banks that differ as much as an input may, however many banks there are', () => {
    for (let banks = 1; banks <= 256; banks++) {
      const manifest = { faults: maxFaults(banks), parameters: DEFAULT_PARAMETERS };
      expect(manifest.faults * differenceLimit(manifest)).toBeLessThan(maxTableRows(manifest));
      expect(maxTableRows(manifest)).toBeLessThanOrEqual(MAX_TABLE_ROWS);
    }
  });
});

describe('the commitments in a draft', () => {
  const signersOf = ({ commitments }: DraftProposal) =>
    commitments.filter(isSignedCommitment).map(({ bank }) => bank);
  const equal = { datasets: [0, 1, 2, 3].map(() => sampleDataset()) };

  it('are shortened in view 0, also for the banks that deal', async () => {
    // Bank 0 lacks a key, of which the others hold three versions.
    const oneLacks = {
      datasets: [sampleDataset({}, 19), ...[1, 2, 3].map((bank) => sampleDataset({ 19: bank }, 20))],
    };
    const nets = [
      new Net(fixture, equal),
      new Net(fixture, oneLacks),
      new Net(await dealingConsortium(4, 1), equal),
    ];
    const found = nets.map((net) => {
      const { draft } = net.start().run().packets('draft')[0]!.message;
      expect(net.sealed([0, 1, 2, 3])).toBe(true);
      expect(signersOf(draft)).toEqual([]);
      return [...new Set(net.packets('slices').map(({ from }) => from))].sort();
    });
    expect(found).toEqual([[], [1, 2, 3], [0, 1, 2, 3]]);
  });

  it('are all signed in a later view, or the draft is refused', () => {
    expect(signersOf(afterViewChange(fixture, equal))).toEqual([0, 1, 2, 3]);
    const second = new Net(fixture).leader(1);
    const net = new Net(fixture, {
      ...equal,
      delay: ({ message }) => (message.type === 'draft' && message.draft.header.slot.view === 0 ? null : 100),
      byzantine: {
        [second]: (packet) => {
          const { message } = packet;
          if (message.type !== 'draft') return [packet];
          const commitments = message.draft.commitments.map(({ statistics }) => ({ statistics }));
          const draft = consistent({ ...message.draft, commitments });
          const signature = fixture.sign(
            second,
            proposalStatement(0, draft.header.slot, draftDigest(draft.header)),
          );
          return [{ ...packet, message: { ...message, draft, signature } }];
        },
      },
    });
    net.start().run();
    for (const bank of others(fixture, second))
      expect(net.output(bank, 'refused').map(({ code }) => code)).toContain('commitment-withheld');
  });

  it('take 32 bytes and a bit each when shortened, and decode strictly', () => {
    const shortened = Array.from({ length: 256 }, () => ({ statistics: signed[0]!.statistics }));
    expect(encode(listedCommitmentsCodec, shortened)).toHaveLength(2 + 256 / 8 + 256 * 32);
    const mixed = [shortened[0]!, signed[1]!, shortened[0]!];
    const bytes = encode(listedCommitmentsCodec, mixed);
    expect(decode(listedCommitmentsCodec, bytes)).toEqual(mixed);
    const refusalOf = (encoded: Uint8Array) => codeOf(() => decode(listedCommitmentsCodec, encoded));
    expect(refusalOf(bytes.with(1, 0b1010))).toBe('ENCODING_NOT_CANONICAL');
    expect(refusalOf(Uint8Array.of(0x81, 0x02))).toBe('ENCODING_OUT_OF_RANGE');
  });
});

describe('a draft', () => {
  it('is attested by all inputs when it is what they hold', () => {
    const { codes, votes } = answers((draft) => draft);
    expect([...codes]).toEqual([]);
    expect(votes.size).toBe(3);
  });

  it('is attested by nobody when its header or a part of it is wrong', () => {
    const inHeader = (change: Partial<DraftHeader>) => (draft: DraftProposal) => consistent(draft, change);
    const recommitted = (change: Partial<SignedCommitment>, signer: number) => (draft: DraftProposal) =>
      withCommitment(draft, { ...signed[leader]!, ...change }, signer);
    const retabled = (rows: ConflictTable['rows']) => (draft: DraftProposal) =>
      consistent({ ...draft, table: encodeConflictTable({ inputs: 4, rows }, classRule(fixture.manifest)) });
    const cases: readonly (readonly [string, string, (draft: DraftProposal) => DraftProposal])[] = [
      ['another parent', 'wrong-chain', inHeader({ parent: new Uint8Array(32) })],
      ['another schedule', 'wrong-chain', inHeader({ schedule: [...honest.header.schedule].reverse() })],
      ['another opening', 'wrong-vrf-proof', inHeader({ vrfProof: flip(honest.header.vrfProof) })],
      ['another common root', 'common-root-wrong', inHeader({ commonRoot: flip(honest.header.commonRoot) })],
      ['another count', 'common-root-wrong', inHeader({ commonRecords: honest.header.commonRecords + 1 })],
      ['a commitment unsigned', 'commitment-invalid', recommitted({ records: 999 }, (leader + 1) % 4)],
      ['a commitment of another epoch', 'commitment-invalid', recommitted({ epoch: 1 }, leader)],
      ['a table of another digest', 'header-mismatch', (draft) => ({ ...draft, table: Uint8Array.of(0) })],
      [
        'a commitment missing',
        'header-mismatch',
        (draft) => consistent({ ...draft, commitments: draft.commitments.slice(1) }),
      ],
      [
        'commitments out of order',
        'header-mismatch',
        (draft) => consistent({ ...draft, commitments: signed.toReversed() }),
      ],
      [
        'a table cut short',
        'table-malformed',
        (draft) => consistent({ ...draft, table: draft.table.subarray(0, -1) }),
      ],
      [
        'a malformed table',
        'table-malformed',
        (draft) => consistent({ ...draft, table: new Uint8Array(40).fill(7) }),
      ],
      ['no table', 'common-root-wrong', retabled([])],
      ['a row left out', 'common-root-wrong', retabled(table.rows.slice(1))],
    ];
    for (const [what, code, alter] of cases) {
      const { codes, votes } = answers(alter);
      expect([...codes], what).toContain(code);
      expect([...votes], what).toEqual([]);
    }
  });

  it('is not attested by the banks whose column or commitment it misstates', () => {
    const victim = others(fixture, leader)[0]!;
    const row = table.rows.find(({ column }) => column[victim] !== column[(victim + 1) % 4])!;
    const swapped = answers((draft) => {
      const column = row.column.map((version) => (version === 1 ? 2 : 1));
      const rows = table.rows.map((each) => (each === row ? { ...row, column } : each));
      return consistent({
        ...draft,
        table: encodeConflictTable({ inputs: 4, rows }, classRule(fixture.manifest)),
      });
    });
    expect(swapped.votes.has(victim)).toBe(false);
    const foreign = answers((draft) => withCommitment(draft, { ...signed[victim]!, records: 999 }, victim));
    expect([...foreign.codes]).toContain('own-commitment-wrong');
    expect(foreign.votes.has(victim)).toBe(false);
  });

  it('of fewer inputs than a quorum is refused', () => {
    const { codes, votes } = answers((draft) =>
      consistent({ ...draft, commitments: draft.commitments.slice(0, 2) }, { inputs: [0, 1] }),
    );
    expect([...codes]).toEqual(['too-few-inputs']);
    expect(votes.size).toBe(0);
  });

  it('matches its header only with the table and commitments that the header names', () => {
    expect(matchesHeader(honest)).toBe(true);
    expect(matchesHeader({ ...honest, table: flip(honest.table) })).toBe(false);
    expect(matchesHeader({ ...honest, commitments: honest.commitments.slice(1) })).toBe(false);
    expect(matchesHeader({ ...honest, header: { ...honest.header, inputs: [0, 1, 2] } })).toBe(false);
  });

  it('has another value for every field of its header', () => {
    const { header } = honest;
    const encoded = encode(draftHeaderCodec(4), header);
    const changes: Partial<DraftHeader>[] = [
      {},
      { epoch: 1 },
      { slot: { view: 0, index: 1 } },
      { parent: flip(header.parent) },
      { schedule: [...header.schedule].reverse() },
      { vrfProof: flip(header.vrfProof) },
      { inputs: [0, 1, 2] },
      { commonRoot: flip(header.commonRoot) },
      { commonRecords: 0 },
      { tableDigest: flip(header.tableDigest) },
      { commitmentsDigest: flip(header.commitmentsDigest) },
      { symbolsDigest: flip(header.symbolsDigest) },
    ];
    const values = changes.map((change) => toHex(draftDigest({ ...header, ...change })));
    expect(new Set(values).size).toBe(changes.length);
    expect(encoded.length).toBeGreaterThan(200);
  });

  it('stands without the attestation of a bank that falls silent, and keeps it as an input', () => {
    const mute = others(fixture, leader)[0]!;
    const net = new Net(fixture, {
      delay: ({ from, message }) => (from === mute && message.type === 'vote' ? null : 100),
      datasets: [0, 1, 2, 3].map(() => sampleDataset()),
    });
    net.start().run();
    expect(net.sealed([0, 1, 2, 3])).toBe(true);
    const drafts = net.packets('draft').filter(({ to }) => to === mute);
    expect(drafts.map(({ message }) => message.draft.header.inputs)).toEqual([[0, 1, 2, 3]]);
    // What it signed before stands in for its attestation, in the proposal of the agreed slices.
    const [proposal] = net.packets('proposal');
    expect(proposal!.message.attestations.nonAttesters.map(({ commitment }) => commitment.bank)).toEqual([
      mute,
    ]);
    expect(net.output(leader, 'sealed')[0]!.inputs).toEqual([0, 1, 2, 3]);
  });
});
