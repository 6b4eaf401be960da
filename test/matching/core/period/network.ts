import { EventQueue } from '../../../../src/consortium/machine/event-queue.js';
import { loadSuite } from '../../../../src/consortium/manifest/load-suite.js';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import { defineSchema } from '../../../../src/data/schema/schema-json.js';
import { MatchingBank } from '../../../../src/matching/core/bank.js';
import {
  needsLog,
  type PeriodOperation,
  periodMachine,
  periodOperation,
  periodOperationCodec,
} from '../../../../src/matching/core/period/machine.js';
import { envelopeCodec, type PeriodMessage } from '../../../../src/matching/core/period/messages.js';
import type { MatchingInput, MatchingOutput, PeriodEnd } from '../../../../src/matching/core/period/types.js';
import type { PairInput } from '../../../../src/matching/core/types.js';
import { type Consortium, createConsortium } from '../../../../src/protocol/local/consortium.js';
import { Random } from '../../../../src/protocol/local/random.js';
import { MemoryState } from './memory-state.js';

export const suite = await loadSuite();

const schema = defineSchema({
  name: 'flows',
  version: 1,
  fields: { counterparty: { type: 'string' }, hour: { type: 'string' }, flow: { type: 'integer' } },
  matching: {
    counterparty: 'counterparty',
    amount: 'flow',
    mirror: { flow: 'negate' },
    passes: [{ key: ['hour'] }],
  },
});
const keyCache = new Map();
const consortia = new Map<string, Consortium>();

/** Returns a consortium of banks with the names `b0`, `b1` and so on. Its Δ is 1, so all times are in Δ. */
export function consortiumOf(size: number, name = 'test'): Consortium {
  const ids = Array.from({ length: size }, (_, bank) => `b${bank}`);
  const faults = Math.floor((size - 1) / 3);
  const options = {
    name,
    ids,
    faults,
    schema,
    suite,
    keyCache,
    parameters: { delta: 1 },
    random: new Random(1),
  };
  if (!consortia.has(name + size)) consortia.set(name + size, createConsortium(options));
  return consortia.get(name + size)!;
}

/** One bank's process and disk. */
interface Host {
  bank: MatchingBank | null;
  records: Uint8Array[];
  /** The latest request for each timer. */
  readonly timers: Map<string, object>;
  readonly outputs: (MatchingOutput & { readonly at: number })[];
}

/** Banks on links with a delay of Δ, and an ideal log that takes 3Δ for an operation. */
export class Network {
  readonly consortium: Consortium;
  readonly log = new MemoryState();
  readonly hosts: Host[];
  /** The types of all operations that were executed successfully. */
  readonly executed: string[] = [];
  now = 0;
  /** Whether hosts answer `ended`. */
  stores = true;
  drops = (_from: number, _to: number, _message: PeriodMessage): boolean => false;
  censors = (_bank: number, _operation: PeriodOperation): boolean => false;
  readonly #queue = new EventQueue<() => void>();

  constructor(readonly size: number) {
    this.consortium = consortiumOf(size);
    this.hosts = Array.from({ length: size }, () => ({
      bank: null,
      records: [],
      timers: new Map(),
      outputs: [],
    }));
    for (const bank of this.hosts.keys()) this.restart(bank);
  }

  crash(bank: number): void {
    this.hosts[bank]!.bank = null;
  }

  restart(index: number): void {
    const host = this.hosts[index]!;
    const { manifest, secrets } = this.consortium;
    const log = needsLog(manifest) ? this.log : null;
    host.bank = new MatchingBank({
      manifest,
      suite,
      index,
      secrets: secrets[index]!,
      log,
      records: host.records,
    });
    host.timers.clear();
    this.step(index, { type: 'start' });
  }

  /** Has banks begin their period, each with one row that matches for every other bank. */
  begin(banks: Iterable<number> = this.hosts.keys()): void {
    for (const bank of banks) {
      const pairs = new Map<string, PairInput>();
      for (const peer of this.hosts.keys()) {
        const row = {
          id: `${peer}`,
          counterparty: `b${peer}`,
          values: [`b${peer}`, 'noon', BigInt(bank - peer)],
        };
        pairs.set(`b${peer}`, { rows: [row], manual: [] });
      }
      this.step(bank, { type: 'begin', period: this.hosts[bank]!.bank!.status.period, pairs });
    }
  }

  step(index: number, input: MatchingInput): void {
    const host = this.hosts[index]!;
    if (!host.bank) return;
    const { persist, supersedes, send, timers, submit, output } = host.bank.step(input);
    host.records = [...(supersedes ? [] : host.records), ...persist];
    for (const { to, bytes } of send)
      if (!this.drops(index, to, decode(envelopeCodec(this.size), bytes).message))
        this.#queue.add(this.now + 1, () => this.step(to, { type: 'message', from: index, bytes }));
    for (const timer of timers) {
      host.timers.set(timer.id, timer);
      if (timer.after !== null)
        this.#queue.add(
          this.now + timer.after,
          () => host.timers.get(timer.id) === timer && this.step(index, { type: 'timer', id: timer.id }),
        );
    }
    for (const { payload } of submit) this.submit(index, decode(periodOperationCodec(this.size), payload));
    for (const event of output) {
      host.outputs.push({ ...event, at: this.now });
      if (event.type === 'ended' && this.stores) this.step(index, { type: 'stored', period: event.period });
    }
  }

  submit(bank: number, operation: PeriodOperation): void {
    if (this.censors(bank, operation)) return;
    this.#queue.add(this.now + 3, () => {
      const machine = periodMachine(this.consortium.manifest, suite);
      if (this.log.execute(machine, `b${bank}`, periodOperation(this.size, operation)) === 'done')
        this.executed.push(operation.type);
      for (const index of this.hosts.keys()) this.step(index, { type: 'log' });
    });
  }

  /** Lets `duration` pass. */
  run(duration: number): void {
    const until = this.now + duration;
    while (this.#queue.size > 0 && this.#queue.nextAt! <= until) {
      this.now = this.#queue.nextAt!;
      this.#queue.take()!();
    }
    this.now = until;
  }

  /** Returns the ends that a bank has reported, each with its time. */
  ends(bank: number): (PeriodEnd & { readonly at: number })[] {
    return this.hosts[bank]!.outputs.filter((output) => output.type === 'ended');
  }

  /** Returns the peers of each bank's confirmed pairs in a period, or null if it has not reported the end. */
  confirmed(period = 1): (number[] | null)[] {
    return this.hosts.map(
      (_, bank) =>
        this.ends(bank)
          .findLast((end) => end.period === period)
          ?.confirmed.map(({ peer }) => peer) ?? null,
    );
  }
}
