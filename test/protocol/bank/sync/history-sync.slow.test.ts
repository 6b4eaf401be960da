import { beforeAll, describe, expect, it } from 'vitest';
import { type ChainState, genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { expectTolerance } from '../../../../src/consortium/manifest/quorum.js';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import type { BankCoreOptions } from '../../../../src/protocol/bank/bank.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { checkpointsAt, selectCheckpoint } from '../../../../src/protocol/bank/sync/checkpoints.js';
import {
  CHECKPOINT_TIMER,
  encodeSealedEpoch,
  HISTORY_TIMER,
  historyPageOf,
  recoveryQuorum,
} from '../../../../src/protocol/bank/sync/history-sync.js';
import { askingNonce, withAnswer } from '../../../../src/protocol/bank/sync/untouched.js';
import type { Effects } from '../../../../src/protocol/effects/effects.js';
import {
  type LogEntry,
  logEntryCodec,
  recoveryLog,
} from '../../../../src/protocol/effects/write-ahead-log.js';
import { commitmentStatement } from '../../../../src/protocol/model/commitment/commitment.js';
import {
  extendChain,
  type SealedEpoch,
  sealedEpochCodec,
} from '../../../../src/protocol/model/seal/sealed-epoch.js';
import type { Message, MessageOf } from '../../../../src/protocol/wire/messages.js';
import { RATE_LIMIT_TIMER } from '../../../../src/protocol/wire/response-rate-limiter.js';
import { PAGE_EPOCHS } from '../../../../src/protocol/wire/statements.js';
import { coded, codeOf } from '../../../code-of.js';
import { consortium, type Fixture, Net } from '../../fixtures/network.js';

const EPOCHS = 4;
const LIFE = new Uint8Array(16).fill(5);
let fixture: Fixture;
let sealed: SealedEpoch[];
let pages: Uint8Array[];
/** The chain before each epoch, and after the last. */
let chains: ChainState[];
/** Epochs of a consortium of the same banks, created again. */
let foreign: SealedEpoch[];

function epochsOf(of: Fixture, count: number): SealedEpoch[] {
  const net = new Net(of);
  for (let epoch = 0; epoch < count; epoch++) net.start().run();
  return net.output(0, 'sealed').map(({ seal }) => ({ seal }));
}

beforeAll(async () => {
  const options = { parameters: { statistics: 'none' as const } };
  fixture = await consortium(4, 1, options);
  sealed = epochsOf(fixture, EPOCHS);
  pages = sealed.map((epoch) => encodeSealedEpoch(fixture.manifest, epoch));
  foreign = epochsOf(await consortium(4, 1, { ...options, name: 'founded anew' }), 2);
  chains = [genesisChain(fixture.manifest)];
  for (const epoch of sealed) chains.push(extendChain({ ...fixture, chain: chains.at(-1)! }, epoch));
});

const extend = (epoch: SealedEpoch, chain = chains[0]!): string =>
  codeOf(() => extendChain({ ...fixture, chain }, epoch));

describe('a sealed epoch', () => {
  it('leads to the chain that every bank goes on with, and round-trips through its encoding', () => {
    const net = new Net(fixture);
    for (let epoch = 0; epoch < 2; epoch++) net.start().run();
    expect(chains[1]).toEqual(net.banks[0]!.chain);
    for (const [i, bytes] of pages.entries()) expect(decode(sealedEpochCodec(4), bytes)).toEqual(sealed[i]);
  });

  it('is not taken in another place of the chain, or of another consortium', () => {
    expect(extend(sealed[0]!)).toBe('none');
    expect(extend(sealed[1]!)).toBe('SEALED_EPOCH_INVALID');
    expect(extend(sealed[0]!, chains[1])).toBe('SEALED_EPOCH_INVALID');
    expect(extend(foreign[0]!)).toBe('SEALED_EPOCH_INVALID');
    expect(extend(foreign[1]!, chains[1])).toBe('SEALED_EPOCH_INVALID');
    const relabelled = (change: object) => {
      const seal = { ...foreign[0]!.seal, consortiumId: fixture.manifest.consortiumId };
      return { ...foreign[0]!, seal: { ...seal, header: { ...seal.header, ...change } } };
    };
    const { parent, schedule } = chains[0]!;
    expect(extend(relabelled({}))).toBe('SEALED_EPOCH_INVALID');
    expect(extend(relabelled({ parent, schedule: [...schedule].reverse() }))).toBe('SEALED_EPOCH_INVALID');
    expect(extend(relabelled({ parent, schedule }))).toBe('SEAL_COMMIT_INVALID');
  });

  it('is refused with any part of it altered, left out or exchanged', () => {
    const [first, second] = sealed as [SealedEpoch, SealedEpoch];
    const { seal } = first;
    const { header, commit } = seal;
    const other = new Uint8Array(32).fill(1);
    const forged: SealedEpoch[] = [
      { ...seal, root: other },
      { ...seal, executors: seal.executors.slice(1) },
      { ...seal, signature: second.seal.signature },
      { ...seal, commit: { ...commit, signers: commit.signers.slice(1) } },
      { ...seal, commit: second.seal.commit },
      { ...seal, header: { ...header, commonRecords: 0 } },
      // With another VRF proof, or made in another view, the next leaders would come in another order.
      { ...seal, header: { ...header, vrfProof: second.seal.header.vrfProof } },
      { ...seal, header: { ...header, slot: { view: header.slot.view + 1, index: header.slot.index } } },
    ].map((each) => ({ seal: each }));
    for (const [i, epoch] of forged.entries())
      expect(
        ['SEALED_EPOCH_INVALID', 'SEAL_COMMIT_INVALID', 'SEAL_RESULT_INVALID', 'SEAL_HEADER_INVALID'],
        `${i}`,
      ).toContain(extend(epoch));
    for (let cut = 1; cut < 40; cut++)
      expect(() => decode(sealedEpochCodec(4), pages[0]!.subarray(0, pages[0]!.length - cut))).toThrow(
        coded('ENCODING_TRUNCATED'),
      );
  });
});

/** A bank on its own: what it sends is looked at, and answered by hand. */
class Alone {
  readonly bank: Bank;
  readonly effects: Effects[] = [];

  constructor(options: Partial<BankCoreOptions> = {}) {
    const { manifest, secrets, suite } = fixture;
    this.bank = new Bank({ manifest, index: 0, secrets: secrets[0]!, suite, incarnation: LIFE, ...options });
  }

  step(...input: Parameters<Bank['step']>): Effects {
    const effects = this.bank.step(...input);
    this.effects.push(effects);
    return effects;
  }

  hear(from: number, message: Message): Effects {
    return this.step({ type: 'message', from, bytes: fixture.encode(message) });
  }

  answer(
    from: number,
    epoch: number,
    epochs: readonly Uint8Array[],
    incarnation: Uint8Array = LIFE,
  ): Effects {
    return this.hear(from, { type: 'history-response', epoch, incarnation, epochs });
  }

  /** Whom the last step asked, for which epoch. */
  get asked(): [number, number][] {
    return this.effects.at(-1)!.send.flatMap(({ to, bytes }) => {
      const message = fixture.decode(bytes);
      return message.type === 'history-request' ? [[to, message.epoch] as [number, number]] : [];
    });
  }

  get refused(): string[] {
    return this.effects.at(-1)!.output.flatMap((o) => (o.type === 'refused' ? [o.code] : []));
  }

  get logged(): string[] {
    const codec = logEntryCodec(4);
    return this.effects.flatMap(({ persist }) =>
      persist.map((entry) => (decode(codec, entry) as LogEntry).type),
    );
  }
}

describe('a bank that was away', () => {
  it('asks one bank after the other, and goes on with what one of them shows', () => {
    const net = new Net(fixture, { absent: [0] });
    for (let epoch = 0; epoch < 3; epoch++) net.start().run();
    const missed = net.output(1, 'sealed').map((epoch) => encodeSealedEpoch(fixture.manifest, epoch));
    const alone = new Alone();
    alone.step({ type: 'catch-up' });
    expect(alone.asked).toEqual([[1, 0]]);
    alone.answer(1, 0, missed.slice(0, 2));
    expect(alone.bank.chain.epoch).toBe(2);
    expect(alone.effects.at(-1)!.output.map(({ type }) => type)).toEqual(['sealed', 'sealed']);
    const [[next]] = alone.asked as [[number, number]];
    alone.answer(next, 2, missed.slice(2));
    for (let turn = 0; turn < 4 && alone.asked.length > 0; turn++) alone.answer(alone.asked[0]![0], 2, []);
    expect(alone.asked).toEqual([]);
    expect(alone.logged).toEqual(['sealed']);
    expect(alone.bank.hasAmnesia).toBe(false);
  });

  it('takes nothing of an answer that is forged, reordered, gappy, foreign or not asked for, and asks another', () => {
    const foreignPages = foreign.map((epoch) => encodeSealedEpoch(fixture.manifest, epoch));
    const altered = pages[1]!.slice();
    altered[altered.length - 70]! ^= 1;
    for (const epochs of [
      [pages[1]!, pages[0]!],
      [pages[0]!, pages[2]!],
      [pages[0]!, pages[0]!],
      [pages[0]!, pages[1]!, pages[3]!],
      [pages[0]!, altered],
      [pages[0]!, pages[1]!.subarray(0, 500)],
      [pages[0]!, new Uint8Array(0)],
      foreignPages,
      [pages[0]!, foreignPages[1]!],
    ]) {
      const alone = new Alone();
      alone.step({ type: 'catch-up' });
      alone.answer(1, 0, epochs);
      expect(alone.refused).toHaveLength(1);
      expect(alone.bank.chain).toEqual(chains[0]);
      expect(alone.asked).toEqual([[2, 0]]);
      alone.answer(2, 0, pages);
      expect(alone.bank.chain).toEqual(chains[4]);
    }
    const alone = new Alone();
    alone.answer(1, 0, pages);
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    alone.step({ type: 'catch-up' });
    alone.answer(2, 0, pages);
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    alone.answer(1, 1, pages.slice(1));
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    alone.answer(1, 0, pages, new Uint8Array(16));
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    expect(alone.bank.chain).toEqual(chains[0]);
  });

  it('takes one late answer to each request, without blaming the peer', () => {
    const net = new Net(fixture, { absent: [0] });
    for (let epoch = 0; epoch < 2; epoch++) net.start().run();
    const missed = net.output(1, 'sealed').map((epoch) => encodeSealedEpoch(fixture.manifest, epoch));
    const alone = new Alone();
    alone.step({ type: 'catch-up' });
    alone.step({ type: 'timer', id: HISTORY_TIMER });
    alone.answer(1, 0, missed);
    expect(alone.refused).toEqual([]);
    expect(alone.bank.chain.epoch).toBe(2);
    alone.answer(1, 0, missed);
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
  });

  it('does not wait for one that is silent', () => {
    const alone = new Alone();
    alone.step({ type: 'catch-up' });
    for (const next of [2, 3]) {
      alone.step({ type: 'timer', id: HISTORY_TIMER });
      expect(alone.asked).toEqual([[next, 0]]);
    }
    alone.step({ type: 'timer', id: HISTORY_TIMER });
    expect(alone.asked).toEqual([]);
  });

  it('queries a peer that is two epochs ahead, and abandons its own epoch only if the next one is sealed too', () => {
    const net = new Net(fixture);
    for (let epoch = 0; epoch < 3; epoch++) net.start().run();
    const late = net.packets('new-view').find(({ message }) => message.epoch === 2)!;
    const soon = net.packets('new-view').find(({ message }) => message.epoch === 1)!;
    const alone = new Alone();
    alone.step({ type: 'start', dataset: fixture.datasets[0]! });
    const from = late.from === 0 ? 1 : late.from;
    alone.hear(from, soon.message);
    expect(alone.asked).toEqual([]);
    alone.hear(from, late.message);
    expect(alone.asked).toEqual([[from, 0]]);
    alone.hear(from, late.message);
    expect(alone.asked).toEqual([]);
    alone.answer(from, 0, pages.slice(0, 1));
    expect(alone.bank.chain.epoch).toBe(0);
    alone.step({ type: 'timer', id: HISTORY_TIMER });
    alone.hear(from, late.message);
    alone.answer(from, 0, pages.slice(0, 2));
    expect(alone.bank.chain).toEqual(chains[2]);
  });

  it('is answered in pages of bounded size, with repeats limited to a burst of two and then one per 4Δ', () => {
    const alone = new Alone();
    const request = { type: 'history-request', epoch: 0, incarnation: LIFE } as const;
    let asked = 0;
    for (let i = 0; i < 100; i++)
      asked += alone.hear(3, request).output.filter(({ type }) => type === 'history-request').length;
    expect(asked).toBe(3);
    const { send } = alone.step({ type: 'history-response', request: { ...request, to: 3 }, epochs: pages });
    expect(fixture.decode(send[0]!.bytes)).toEqual({
      type: 'history-response',
      epoch: 0,
      incarnation: LIFE,
      epochs: pages,
    });
    const asks = (epoch: number): boolean =>
      alone.hear(3, { ...request, epoch }).output.some(({ type }) => type === 'history-request');
    const after = pages.length;
    expect([asks(after), asks(after), asks(0)]).toEqual([true, false, false]);
    alone.step({ type: 'timer', id: RATE_LIMIT_TIMER });
    expect([asks(0), asks(0)]).toEqual([true, false]);
    const many = Array.from({ length: 100 }, () => pages[0]!).values();
    const answer = alone.step({ type: 'history-response', request: { ...request, to: 3 }, epochs: many });
    expect(fixture.decode(answer.send[0]!.bytes)).toHaveProperty('epochs.length', PAGE_EPOCHS);
    expect(historyPageOf([new Uint8Array(1 << 23), pages[0]!]).length).toBe(1);
    expect(historyPageOf([])).toEqual([]);
  });
});

describe('a bank that lost its log', () => {
  const lost = (): Alone => new Alone({ log: recoveryLog(4) });
  const uniqueTypes = new Set([
    'new-view',
    'commitment',
    'sketch',
    'draft',
    'vote',
    'timeout',
    'result',
    'slices',
  ]);
  const signs = (effects: readonly Effects[]): Message[] =>
    effects
      .flatMap(({ send }) => send.map(({ bytes }) => fixture.decode(bytes)))
      .filter(({ type }) => uniqueTypes.has(type));

  it('repeats its requests at intervals that double from 4Δ to 32Δ', () => {
    const alone = lost();
    const steps = [
      alone.step({ type: 'catch-up' }),
      ...Array.from({ length: 4 }, () => alone.step({ type: 'timer', id: HISTORY_TIMER })),
    ];
    const waits = steps.map(({ timers }) => timers.findLast(({ id }) => id === HISTORY_TIMER)!.after!);
    expect(waits.map((wait) => wait / fixture.manifest.parameters.delta)).toEqual([4, 8, 16, 32, 32]);
  });

  it('starts no epoch and answers no request until enough peers have sent their full history', () => {
    const alone = lost();
    alone.step({ type: 'start', dataset: fixture.datasets[0]! });
    alone.step({ type: 'catch-up' });
    expect(alone.asked).toEqual([
      [1, 0],
      [2, 0],
      [3, 0],
    ]);
    expect(alone.hear(1, { type: 'history-request', epoch: 0, incarnation: LIFE }).output).toEqual([]);
    alone.answer(1, 0, []);
    alone.answer(2, 0, pages.slice(0, 1));
    expect(alone.bank.chain).toEqual(chains[1]);
    alone.answer(2, 1, []);
    expect(alone.bank.hasAmnesia).toBe(true);
    // The same bank twice is one, and a Byzantine bank is none.
    alone.answer(1, 1, []);
    alone.answer(3, 0, [pages[1]!]);
    expect(alone.bank.hasAmnesia).toBe(true);
    alone.step({ type: 'timer', id: HISTORY_TIMER });
    expect(alone.asked).toEqual([[3, 1]]);
    expect(alone.answer(3, 1, []).output).toContainEqual({ type: 'recovered', epoch: 1, through: 3 });
    expect(alone.bank.hasAmnesia).toBe(false);
    expect(alone.bank.abstains).toBe(true);
    expect(alone.logged.filter((type) => type === 'abstained')).toHaveLength(1);
    expect(signs(alone.effects)).toEqual([]);
  });

  it('ignores answers that were meant for an earlier incarnation', () => {
    const alone = lost();
    alone.step({ type: 'catch-up' });
    for (const from of [1, 2, 3]) alone.answer(from, 0, [], new Uint8Array(16).fill(6));
    expect(alone.bank.hasAmnesia).toBe(true);
    const { manifest, secrets, suite } = fixture;
    const nameless = { manifest, index: 0, secrets: secrets[0]!, suite, log: recoveryLog(4) };
    expect(codeOf(() => new Bank(nameless))).toBe('BANK_WITHOUT_INCARNATION');
  });

  it('believes that an epoch is untouched only for the loss with which its process began', () => {
    const incarnation = askingNonce(LIFE);
    const alone = new Alone({ log: recoveryLog(4), incarnation });
    const callUntouched = (epoch: number) =>
      [1, 2, 3].flatMap(
        (from) => alone.answer(from, epoch, [], withAnswer({ epoch, incarnation }, epoch).incarnation).output,
      );
    alone.step({ type: 'catch-up' });
    expect(callUntouched(0)).toContainEqual({ type: 'recovered', epoch: 0, through: 0 });

    // These seals have signatures that the log lacks, and the nonce is older than they are.
    alone.step({ type: 'catch-up' });
    expect(alone.answer(1, 0, pages, incarnation).output).toContainEqual({ type: 'amnesia', epoch: 1 });
    expect(callUntouched(4)).toContainEqual({ type: 'recovered', epoch: 4, through: 6 });
  });

  it('remembers the loss across a restart, both during and after recovery', () => {
    const before = lost();
    before.step({ type: 'catch-up' });
    const log = [...recoveryLog(4), ...before.effects.flatMap(({ persist }) => persist)];
    expect(new Alone({ log }).bank.hasAmnesia).toBe(true);
    for (const from of [1, 2, 3]) before.answer(from, 0, []);
    const all = [...recoveryLog(4), ...before.effects.flatMap(({ persist }) => persist)];
    const after = new Alone({ log: all });
    expect(after.bank.hasAmnesia).toBe(false);
    expect(after.bank.abstains).toBe(true);
    expect(signs([after.step({ type: 'start', dataset: fixture.datasets[0]! })])).toEqual([]);
  });

  it('detects the loss from seals that it signed, and starts recovery', () => {
    const forgetful = new Alone();
    forgetful.step({ type: 'catch-up' });
    forgetful.answer(1, 0, pages);
    expect(forgetful.effects.at(-1)!.output).toContainEqual({ type: 'amnesia', epoch: 0 });
    expect([forgetful.bank.hasAmnesia, forgetful.bank.chain]).toEqual([true, chains[4]]);
    expect(forgetful.asked.map(([bank]) => bank).sort()).toEqual([1, 2, 3]);
    for (const from of [1, 2, 3]) forgetful.answer(from, 4, []);
    forgetful.step({ type: 'start', dataset: fixture.datasets[0]! });
    expect(signs(forgetful.effects)).toEqual([]);
    // With the log of the epochs in question it is one that merely was away.
    const net = new Net(fixture);
    for (let epoch = 0; epoch < 2; epoch++) net.start().run();
    const remembers = new Alone({ log: net.logs[0]! });
    remembers.step({ type: 'catch-up' });
    remembers.answer(1, 0, pages.slice(0, 2));
    expect(remembers.bank.hasAmnesia).toBe(false);
  });

  it('detects the loss from a signature of its own that is not in the log, and stops signing at once', () => {
    // A draft has the banks' signatures only after view 0, so the first leader is absent.
    const net = new Net(fixture, { absent: [new Net(fixture).leader(0)] });
    net.start().run();
    const draft = net.packets('draft')[0]!;
    const self = draft.message.draft.header.inputs.find((bank) => bank !== draft.from)!;
    const { manifest, secrets, suite } = fixture;
    const amnesiac = new Bank({ manifest, index: self, secrets: secrets[self]!, suite, incarnation: LIFE });
    const effects: Effects[] = [amnesiac.step({ type: 'start', dataset: fixture.datasets[self]! })];
    for (const { from, message } of net.sent.filter(({ to }) => to === self)) {
      if (message.type === 'new-view') continue; // so that it commits to nothing itself
      effects.push(amnesiac.step({ type: 'message', from, bytes: fixture.encode(message) }));
    }
    // With the new-view message it makes the same commitment again: nothing is foreign then. With other records it is.
    const other = new Bank({ manifest, index: self, secrets: secrets[self]!, suite, incarnation: LIFE });
    const seen: Effects[] = [other.step({ type: 'start', dataset: fixture.datasets[(self + 1) % 4]! })];
    for (const { from, message } of net.sent.filter(({ to }) => to === self))
      seen.push(other.step({ type: 'message', from, bytes: fixture.encode(message) }));
    const outputs = seen.flatMap(({ output }) => output);
    expect(outputs.some(({ type }) => type === 'amnesia')).toBe(true);
    expect(other.hasAmnesia).toBe(true);
    const first = seen.findIndex(({ output }) => output.some(({ type }) => type === 'amnesia'));
    expect(signs(seen.slice(first))).toEqual([]);
  });

  it('cannot be silenced by a commitment that it did not sign', () => {
    const net = new Net(fixture);
    net.start().run();
    const byzantine = net.leader(0);
    const victim = (byzantine + 1) % 4;
    const draft = net.packets('draft')[0]!.message as MessageOf<'draft'>;
    const sent = net.packets('commitment').find(({ from }) => from === victim)!;
    const forged = { ...sent.message.commitment, records: 1 };
    const signature = fixture.sign(byzantine, commitmentStatement(forged));
    const commitments = draft.draft.commitments.with(victim, { ...forged, signature });
    const { manifest, secrets, suite } = fixture;
    const bank = new Bank({ manifest, index: victim, secrets: secrets[victim]!, suite, incarnation: LIFE });
    bank.step({ type: 'start', dataset: fixture.datasets[victim]! });
    for (const { from, message } of net.sent.filter(({ to }) => to === victim)) {
      const shown =
        message.type === 'draft' ? { ...message, draft: { ...message.draft, commitments } } : message;
      bank.step({ type: 'message', from, bytes: fixture.encode(shown) });
    }
    expect(bank.hasAmnesia).toBe(false);
  });
});

describe('the banks of a recovery quorum', () => {
  it('include an honest member of every sealing quorum, and suffice with f − 1 banks silent, for every n and f', () => {
    let cases = 0;
    for (let n = 2; n <= 100; n++)
      for (let f = 0; 3 * f + 1 <= n; f++) {
        expectTolerance(n, f);
        const quorum = Math.ceil((n + f + 1) / 2);
        const needed = recoveryQuorum({ size: n, quorum, faults: f } as Fixture['manifest']);
        // Least overlap of the others of a quorum with those heard, less the Byzantine banks; all others are as many as there are.
        const overlap = quorum - 1 + needed - (n - 1);
        if (needed < n - 1) expect(overlap, `${n}, ${f}`).toBeGreaterThanOrEqual(f + 1);
        else expect(overlap).toBe(quorum - 1);
        expect(quorum - 1).toBeGreaterThanOrEqual(f === 0 ? 0 : f + 1);
        if (f > 0) expect(needed).toBeLessThanOrEqual(n - 1 - (f - 1));
        cases++;
      }
    expect(cases).toBeGreaterThan(1000);
  });
});

describe('a checkpoint', () => {
  const at = (epoch: number): ChainState => ({ ...chains[0]!, epoch });
  const offer = (first: number, ...epochs: number[]) => ({ first, checkpoints: epochs.map(at) });
  const pruned = (checkpoints: ChainState[], incarnation = LIFE): Message => ({
    type: 'pruned',
    epoch: 0,
    incarnation,
    first: 2,
    checkpoints,
  });
  const asking = (options: Partial<BankCoreOptions> = {}): Alone => {
    const alone = new Alone(options);
    alone.step({ type: 'catch-up' });
    return alone;
  };

  it('is shared by any two hosts and is no older than the gap between them, although each keeps only a few', () => {
    const kept: ChainState[][] = [[]];
    for (let epoch = 1; epoch <= 1100; epoch++) kept.push(checkpointsAt(at(epoch), kept.at(-1)!));
    expect(Math.max(...kept.map(({ length }) => length))).toBeLessThanOrEqual(22);
    for (const apart of [1, 3, 10, 90])
      for (let epoch = 200; epoch < 1000; epoch++) {
        const common = kept[epoch]!.findLast((chain) => kept[epoch + apart]!.includes(chain))!;
        expect(epoch - common.epoch).toBeLessThanOrEqual(apart);
      }
  });

  it('needs offers from f + 1 banks that lack the next seal, is at least two epochs ahead, and skips the fewest seals', () => {
    const chosen = (...offers: ReturnType<typeof offer>[]) => selectCheckpoint(offers, 1, 4)?.epoch;
    expect(chosen(offer(8, 8, 8), offer(8, 9))).toBeUndefined();
    expect(chosen(offer(8, 8), offer(4, 8))).toBeUndefined();
    expect(chosen(offer(8, 2, 4, 5), offer(8, 2, 4, 5))).toBeUndefined();
    for (const lie of [5, 99]) expect(chosen(offer(7, 6, 8, 9), offer(7, 6, 8, 9), offer(lie, 6, 9))).toBe(8);
    expect(chosen(offer(20, 6, 8), offer(20, 6, 8))).toBe(8);
  });

  it('is refused if it is unrequested or for an earlier incarnation, or if the offers differ in a penalty', () => {
    const alone = asking();
    alone.hear(2, pruned([chains[2]!]));
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    alone.hear(1, pruned([chains[2]!], new Uint8Array(16)));
    expect(alone.refused).toEqual(['HISTORY_INVALID']);
    alone.hear(1, pruned([chains[2]!]));
    alone.hear(2, pruned([{ ...chains[2]!, disclosurePenalties: [1, 0, 0, 0] }]));
    alone.step({ type: 'timer', id: CHECKPOINT_TIMER });
    expect([alone.bank.next.epoch, alone.asked]).toEqual([0, []]);
  });

  it('is adopted only after a limited wait for a bank that may still have the seals', () => {
    for (const tells of [true, false]) {
      const alone = asking();
      for (const from of [1, 2]) alone.hear(from, pruned([chains[2]!, chains[4]!]));
      if (tells) alone.answer(3, 0, pages.slice(0, 2));
      const { output } = alone.step({ type: 'timer', id: CHECKPOINT_TIMER });
      expect(output).toEqual(tells ? [] : [{ type: 'skipped', since: 0, chain: chains[2] }]);
      expect(alone.bank.next).toEqual(chains[2]);
    }
  });

  it('does not end the recovery of a bank that lost its log, which must still fetch the later history', () => {
    const alone = asking({ log: recoveryLog(4) });
    for (const from of [1, 2, 3]) alone.hear(from, pruned([chains[2]!]));
    expect([alone.bank.hasAmnesia, alone.asked]).toEqual([true, [1, 2, 3].map((bank) => [bank, 2])]);
  });
});
