/** The properties of `DecisionHost`, as scripts that both its test file and the mutation tests run. */

import { ok, deepStrictEqual as same } from 'node:assert';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { verifyDecision } from '../../../../src/extensions/replication/core/decisions/document.js';
import { raftRule } from '../../../../src/extensions/replication/core/decisions/terms.js';
import {
  DecisionHost,
  type DecisionHostOptions,
  MAX_QUESTIONS,
  ROTATION_MS,
  type VoteOptions,
} from '../../../../src/extensions/replication/node/decision-host.js';
import type { Clock } from '../../../../src/host/clock.js';
import { Disk, systemError } from '../../../host/storage/disk.js';
import { consortium } from '../../../protocol/fixtures/network.js';

const { manifest } = await consortium(4, 1);
const { manifest: FIVE } = await consortium(5, 1);
const { manifest: EIGHT, secrets, suite } = await consortium(8, 1);
const { manifest: THREE } = await consortium(3, 0);
const { manifest: FOUR_AGAIN } = await consortium(4, 1, { name: 'again' });
const { manifest: EIGHT_AGAIN } = await consortium(8, 1, { name: 'again' });
const APPROVE: VoteOptions = { id: 'fee', subject: 'Raise the fee', choice: 'approve' };
const REJECT: VoteOptions = { ...APPROVE, choice: 'reject' };
/** A quorum of eight banks that shares no bank with the quorum of banks 0 to 2. */
const LAST_FIVE = [3, 4, 5, 6, 7];

/** Returns the code with which a call fails, or `done`. */
const endOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error) => error.code,
  );

/** Decision hosts with disks in memory, on a clock that the script advances. */
class Banks {
  readonly hosts: DecisionHost[] = [];
  readonly disks = secrets.map(() => new Disk());
  /** The number of messages that each bank has sent. */
  readonly sent = secrets.map(() => 0);
  /** The number of further messages of each bank that arrive. */
  readonly delivers = secrets.map(() => Number.POSITIVE_INFINITY);
  readonly failures: unknown[] = [];
  readonly refusedFrom: number[] = [];
  readonly receivers = new Map<number, (from: number, bytes: Uint8Array) => void>();
  readonly #timers = new Set<{ at: number; callback: () => void }>();
  #now = 0;
  readonly #clock: Clock = {
    after: (milliseconds, callback) => {
      const timer = { at: this.#now + milliseconds, callback };
      this.#timers.add(timer);
      return () => void this.#timers.delete(timer);
    },
  };

  /** Starts or restarts a bank's host. */
  async open(index: number, options: Partial<DecisionHostOptions> = {}): Promise<DecisionHost> {
    await this.hosts[index]?.close();
    this.hosts[index] = await DecisionHost.open({
      manifest,
      suite,
      index,
      secrets: secrets[index]!,
      directory: '/decisions',
      fileSystem: this.disks[index]!,
      clock: this.#clock,
      transport: {
        start: (receive) => void this.receivers.set(index, receive),
        send: (to, bytes) => {
          this.sent[index]!++;
          if (this.delivers[index]!-- > 0) this.receivers.get(to)?.(index, bytes);
        },
        stop: () => void this.receivers.delete(index),
      },
      onOutput: (output) => output.type === 'refused' && this.refusedFrom.push(output.from),
      onFailure: (failure) => this.failures.push(failure),
      ...options,
    });
    return this.hosts[index];
  }

  /** Returns the size of all files on a bank's disk. */
  storedBytes(index: number): number {
    const disk = this.disks[index]!;
    return disk.names().reduce((sum, path) => sum + disk.content(path).length, 0);
  }

  /** Stops all hosts, and starts some under the last of the manifests that follow the first one. */
  async changeTo(successors: readonly Manifest[], banks: readonly number[]): Promise<void> {
    for (const host of this.hosts) await host?.close();
    const predecessors = [manifest, ...successors.slice(0, -1)];
    for (const bank of banks)
      await this.open(bank, { manifest: successors.at(-1)!, predecessors, log: 'init' });
    await this.pass(2 * ROTATION_MS);
  }

  /** Lets only bank 2 get a certificate, by dropping what it sends after two rounds. Banks 0 and 1 hold the lock. */
  async hideCertificate(): Promise<void> {
    this.delivers[2] = 2 * (manifest.size - 1);
    await this.vote([0, 1, 2]);
    same([await this.outcome(0), await this.outcome(2)], ['pending', 'approved']);
  }

  async vote(banks: readonly number[], ballot = APPROVE): Promise<void> {
    for (const bank of banks) await this.hosts[bank]!.vote(ballot);
    await this.settle();
  }

  /** Waits until the hosts have handled all messages, and send no more. */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.sent.join();
      for (const host of this.hosts) await host?.settled();
    } while (before !== this.sent.join());
  }

  /** Lets time pass in steps of half a second. */
  async pass(milliseconds: number): Promise<void> {
    for (const end = this.#now + milliseconds; this.#now < end;) {
      this.#now += 500;
      for (const timer of [...this.#timers])
        if (timer.at <= this.#now && this.#timers.delete(timer)) timer.callback();
      await this.settle();
    }
  }

  async outcome(bank: number, id = APPROVE.id): Promise<string | undefined> {
    return (await this.hosts[bank]!.get(id))?.outcome;
  }
}

export const ATTACKS: Readonly<Record<string, (banks: Banks) => Promise<void>>> = {
  async 'a bank learns of a question from a vote, and keeps a certificate that it did not sign'(banks) {
    await banks.vote([0]);
    const [heard] = await banks.hosts[3]!.list();
    same([heard?.terms.subject, heard?.attempt, heard?.heardFrom], [APPROVE.subject, 0, 0]);
    const decided = banks.hosts[3]!.decided(APPROVE.id);
    await banks.vote([1, 2]);
    same(verifyDecision(manifest, await decided).outcome, 'approved');
    for (const host of banks.hosts) await host.close();
    await banks.open(3);
    same(await banks.outcome(3), 'approved', 'durability: a certificate is forgotten');
  },

  async 'a restarted bank repeats its vote, and signs no other'(banks) {
    await banks.vote([0]);
    const host = await banks.open(0);
    const size = banks.storedBytes(0);
    const changed = await endOf(host.vote({ ...APPROVE, choice: 'reject' }));
    same(changed, 'DECISION_ALREADY_VOTED', 'equivocation: two choices in one attempt');
    const other = await endOf(host.vote({ ...APPROVE, subject: 'Lower the fee' }));
    same(other, 'DECISION_ID_USED', 'equivocation: two questions under one id');
    same([(await host.vote(APPROVE)).attempt, banks.storedBytes(0)], [1, size]);
  },

  async 'a vote that could not be written is never sent'(banks) {
    banks.disks[0]!.fault = (operation) => {
      if (operation === 'fsync') throw systemError('ENOSPC');
    };
    const decided = endOf(banks.hosts[0]!.decided(APPROVE.id));
    same(await endOf(banks.hosts[0]!.vote(APPROVE)), 'LOG_FAILED');
    await banks.vote([1, 2]);
    await banks.pass(60_000);
    same(banks.sent[0], 0, 'durability: a vote was sent before it was written');
    same([await decided, banks.failures.length], ['LOG_FAILED', 1]);
  },

  async 'votes that are hours apart decide, although a voter has forgotten the earlier ones'(banks) {
    await banks.vote([0, 1]);
    await banks.pass(120_000);
    same(await banks.outcome(0), 'timeout');
    await banks.open(2);
    await banks.vote([2]);
    await banks.pass(ROTATION_MS);
    same(await banks.outcome(2), 'approved', 'termination: earlier votes are not resent');
  },

  async 'a peer that reconnects gets the open votes soon, and only once'(banks) {
    await banks.vote([0]);
    await banks.open(1);
    const before = banks.sent[0]!;
    for (let i = 0; i < 10; i++) banks.hosts[0]!.resend();
    await banks.pass(1000);
    same([await banks.outcome(1), banks.sent[0]! - before], ['pending', manifest.size - 1]);
  },

  async 'a vote without an attempt joins the one that f + 1 banks have reached'(banks) {
    await banks.vote([0, 1], { ...APPROVE, choice: 'reject' });
    await banks.vote([2]);
    await banks.vote([0, 1], { ...APPROVE, attempt: 2 });
    same((await banks.hosts[2]!.get(APPROVE.id))?.invited, 2);
    await banks.vote([2]);
    same((await banks.hosts[3]!.decided(APPROVE.id)).attempt, 2);
  },

  async 'a bank that lost its log gets the certificates back, and votes only where it never has'(banks) {
    const earlier = ['first', 'second'];
    for (const id of earlier) await banks.vote([0, 1, 2], { ...APPROVE, id });
    await banks.vote([0]);
    await banks.hosts[0]!.close();
    banks.disks[0] = new Disk();
    same(await endOf(banks.open(0)), 'LOG_MISSING');
    await banks.open(0, { log: 'lost' });
    const host = await banks.open(0);
    const again = await endOf(host.vote({ ...APPROVE, choice: 'reject' }));
    same(again, 'DECISION_VOTES_LOST', 'equivocation: a bank votes again after it lost its log');
    await banks.pass(earlier.length * ROTATION_MS);
    for (const id of earlier) same(await banks.outcome(0, id), 'approved');
    await banks.vote([0, 1, 2], { ...APPROVE, id: 'later', neverVoted: true });
    same(await banks.outcome(0, 'later'), 'approved');
  },

  async 'a flood of questions takes bounded memory and no disk, and displaces only its own'(banks) {
    await banks.vote([1]);
    const victim = banks.hosts[0]!;
    const size = banks.storedBytes(0);
    for (let i = 0; i < MAX_QUESTIONS + 5; i++) await banks.vote([3], { ...APPROVE, id: `spam-${i}` });
    // By changing its vote, the flooder makes the victim hold a proof, which a voter would write to its log.
    await banks.open(3, { log: 'lost' });
    await banks.vote([3], { ...APPROVE, id: `spam-${MAX_QUESTIONS}`, choice: 'reject', neverVoted: true });
    same((await victim.get(`spam-${MAX_QUESTIONS}`))?.proofs.length, 1);
    same(banks.storedBytes(0), size, 'disk: a peer makes the log grow');
    const fromFlooder = (await victim.list()).filter(({ heardFrom }) => heardFrom === 3);
    same(fromFlooder.length, MAX_QUESTIONS, 'memory: the questions of a peer are not bounded');
    ok(await victim.get(APPROVE.id), 'the question of another peer was displaced');
  },

  async 'a peer cannot take an id by proposing another subject first'(banks) {
    await banks.vote([3], { ...APPROVE, subject: 'Pay bank-3' });
    await banks.vote([0, 1, 2]);
    for (const host of banks.hosts) same((await host.decided(APPROVE.id)).subject, APPROVE.subject);
  },

  async 'malformed messages and votes under another rule are refused, and open no question'(banks) {
    await banks.open(3, { rule: raftRule });
    await banks.vote([3]);
    for (const bytes of [new Uint8Array(0), new Uint8Array(3), new Uint8Array(99).fill(255)])
      banks.receivers.get(0)!(2, bytes);
    await banks.settle();
    same(await banks.hosts[0]!.list(), []);
    same([banks.refusedFrom, banks.failures], [[3, 3, 3, 2, 2, 2], []]);
  },

  async 'an open question keeps its votes through a new manifest, a failed write, and a bank that sleeps'(
    banks,
  ) {
    await banks.vote([0, 1]);
    await banks.hosts[0]!.close();
    await banks.open(0, { manifest: FIVE, predecessors: [manifest] });
    banks.disks[0]!.fault = (operation) => {
      if (operation === 'write') throw systemError('ENOSPC');
    };
    await banks.settle();
    same(banks.failures.length, 1, 'termination: the vote is not repeated under the new manifest');
    banks.disks[0]!.fault = () => {};
    await banks.changeTo([FIVE], [0, 2, 3, 4]);
    await banks.vote([2, 4]);
    same(await banks.outcome(4), 'pending');
    await banks.changeTo([FIVE], [0, 1, 2, 3, 4]);
    same(verifyDecision(FIVE, await banks.hosts[3]!.decided(APPROVE.id)).outcome, 'approved');
    same(await endOf(banks.open(0)), 'DECISION_LOG_INVALID', 'a bank returned to an earlier manifest');
  },

  async 'a certificate stays final under its own manifest, and reaches a newcomer'(banks) {
    await banks.vote([0, 1, 2]);
    await banks.changeTo([FIVE], [0, 4]);
    await banks.vote([4], { ...APPROVE, choice: 'reject' });
    same(await banks.outcome(4), 'approved', 'finality: a newcomer votes on a decided question');
    same(verifyDecision(manifest, await banks.hosts[4]!.decided(APPROVE.id)).outcome, 'approved');
  },

  async 'a restarted bank answers a late vote with its certificate at once'(banks) {
    await banks.vote([0, 1, 2]);
    await banks.changeTo([FIVE], []);
    for (const bank of [0, 4])
      await banks.open(bank, { manifest: FIVE, predecessors: [manifest], log: 'init' });
    await banks.vote([4]);
    same(await banks.outcome(4), 'approved', 'termination: a restored certificate waits for its turn');
  },

  async 'a peer cannot hide an inherited lock by proposing another subject first'(banks) {
    await banks.hideCertificate();
    await banks.changeTo([FIVE], [3, 4]);
    await banks.vote([3], { ...APPROVE, subject: 'Pay bank-3' });
    await banks.open(0, { manifest: FIVE, predecessors: [manifest] });
    await banks.settle();
    same((await banks.hosts[4]!.get(APPROVE.id))?.terms.subject, APPROVE.subject);
  },

  async 'an earlier lock binds a newcomer for good, and does not let a bank with a lost log vote blindly'(
    banks,
  ) {
    await banks.hideCertificate();
    await banks.changeTo([FIVE], [0, 4]);
    const lost = await banks.open(1, { manifest: FIVE, predecessors: [manifest], log: 'lost' });
    await banks.pass(2 * ROTATION_MS);
    same((await lost.get(APPROVE.id))?.lockedOn, 'approve');
    same(await endOf(lost.vote(APPROVE)), 'DECISION_VOTES_LOST', 'equivocation: a lock passes for a vote');
    await banks.changeTo([FIVE], [4]);
    const { votes } = await banks.hosts[4]!.vote({ ...APPROVE, choice: 'reject' });
    same(votes[0]!.choice, 'approve', 'durability: an inherited lock is forgotten');
  },

  async 'a quorum of newcomers waits for the handover, and then follows the earlier lock'(banks) {
    await banks.hideCertificate();
    await banks.changeTo([EIGHT], LAST_FIVE);
    await banks.vote(LAST_FIVE, REJECT);
    same(await banks.outcome(4), 'pending', 'agreement: newcomers decide before the handover');
    same((await banks.hosts[4]!.get(APPROVE.id))?.awaitsHandoverFrom, [0, 1, 2]);
    await banks.changeTo([EIGHT], [0, 1, ...LAST_FIVE]);
    same(await banks.outcome(4), 'pending', 'agreement: votes from before the handover overrule the lock');
    await banks.vote(LAST_FIVE, { ...REJECT, attempt: 2 });
    same(await banks.outcome(4), 'approved');
  },

  async 'a quorum of newcomers cannot certify another subject under a used id'(banks) {
    await banks.hosts[3]!.close();
    await banks.hideCertificate();
    await banks.changeTo([EIGHT], LAST_FIVE);
    await banks.vote(LAST_FIVE, { ...APPROVE, subject: 'Pay bank-3' });
    await banks.changeTo([EIGHT], [0, 1, ...LAST_FIVE]);
    same(await banks.outcome(4), 'pending', 'agreement: one id is certified for two subjects');
  },

  async 'a complete handover outlasts a restart, and is passed on without the earlier members'(banks) {
    await banks.vote([0, 1, 2]);
    await banks.changeTo([EIGHT], [0, 1, 2, 4, 5]);
    await banks.changeTo([EIGHT], LAST_FIVE);
    await banks.vote(LAST_FIVE, { ...REJECT, id: 'new' });
    same(await banks.outcome(7, 'new'), 'rejected', 'termination: the earlier members are needed again');
    same(await banks.outcome(7), 'approved');
  },

  async 'a bank fetches more certificates from f + 1 senders than it remembers questions'(banks) {
    const count = MAX_QUESTIONS + 6;
    await banks.changeTo([THREE], [0, 1, 2]);
    await banks.hosts[0]!.close();
    for (let i = 0; i < count; i++) await banks.vote([1, 2], { ...APPROVE, id: `old-${i}` });
    // With f = 2, the two signers prove nothing, so three banks must send each certificate.
    const successors = [THREE, FOUR_AGAIN, (await consortium(7, 2)).manifest];
    await banks.changeTo(successors.slice(0, 2), [0, 1]);
    await banks.changeTo(successors, [0, 1, 2, 4]);
    const certified = (await banks.hosts[4]!.list()).filter(({ certificate }) => certificate);
    same(certified.length, count, 'termination: old certificates do not reach a newcomer');
  },

  async 'a peer that keeps asking for the inventory gets few answers'(banks) {
    await banks.changeTo([FIVE], [0]);
    const before = banks.sent[0]!;
    for (let i = 0; i < 10; i++) {
      await banks.open(1, { manifest: FIVE, predecessors: [manifest] });
      await banks.settle();
    }
    same(banks.sent[0]! - before, 4, 'amplification: every request is answered');
  },

  async 'an outcome is contested if all its holders leave at once, and one returns'(banks) {
    await banks.changeTo([EIGHT], [1, 2, ...LAST_FIVE]);
    await banks.changeTo([EIGHT], LAST_FIVE);
    await banks.vote(LAST_FIVE);
    await banks.changeTo([EIGHT, THREE], [0, 1, 2]);
    await banks.vote([0, 1], REJECT);
    same([await banks.outcome(0), (await banks.hosts[0]!.get(APPROVE.id))?.isContested], ['rejected', false]);
    await banks.changeTo([EIGHT, THREE, EIGHT_AGAIN], [0, 4]);
    for (const bank of [0, 4])
      ok((await banks.hosts[bank]!.get(APPROVE.id))?.isContested, 'silence: two outcomes, and no warning');
  },

  async 'a certificate of retired keys counts only if f + 1 members send it'(banks) {
    await banks.changeTo([EIGHT], [1, 2, ...LAST_FIVE]);
    await banks.vote([3, 4, 5, 6, 7]);
    const successors = [EIGHT, FOUR_AGAIN];
    await banks.changeTo(successors, [0, 3]);
    same(await banks.outcome(0), 'pending', 'forgery: one member and four former ones decide a question');
    await banks.changeTo(successors, [0, 2, 3]);
    same(await banks.outcome(0), 'approved');
  },

  async 'a second host on one folder, and keys of another bank, are refused'(banks) {
    same(await endOf(banks.open(1, { fileSystem: banks.disks[0]! })), 'LOG_LOCKED');
    same(await endOf(banks.open(1, { secrets: secrets[2]! })), 'NODE_KEYS_MISMATCH');
  },
};

/** Runs one script on four new hosts. It rejects if the property does not hold. */
export async function attack(title: string): Promise<void> {
  const banks = new Banks();
  for (const index of manifest.banks.keys()) await banks.open(index, { log: 'new' });
  await ATTACKS[title]!(banks);
}
