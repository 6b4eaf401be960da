// Attacks on the time that a transfer of a base takes, and on the allowances of the banks that serve it.

import { Outbox } from '../../src/consortium/machine/effects.js';
import type { Base, BaseStore } from '../../src/data/base/base.js';
import { memoryBases, PagedBaseStore } from '../../src/data/base/base-store.js';
import { MemoryPageStore } from '../../src/data/base/page-store.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { BASE_FETCH_TIMER, BaseFetcher } from '../../src/protocol/bank/sync/base-fetcher.js';
import { BaseServer } from '../../src/protocol/bank/sync/base-server.js';
import type { Output } from '../../src/protocol/effects/effects.js';
import {
  type BasePartMessage,
  type BaseRequestMessage,
  bytesOfChildren,
  STEP_HEIGHT,
} from '../../src/protocol/wire/base-messages.js';
import { type Attacks, once } from './attack.js';

const DELTA = 10_000;
/** The time in Δ in which an honest peer answers. */
const QUICK = 0.005;
/** The time in Δ after which a transfer counts as endless. */
const PATIENCE = 2000;

const schema = defineSchema({
  name: 'notes',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, note: { type: 'string', maxLength: 16_384 } },
});
const format = { schema, oprf: null };
/** The store of all peers. */
const served = memoryBases(format);

function tableOf(rows: number, note: string): Base {
  const records = Array.from({ length: rows }, (_, id) => [BigInt(id), note]);
  const { entries } = Dataset.fromRecords(schema, records);
  return served.empty.apply({ salt: new Uint8Array(32), records: entries, removed: [], suspended: [] });
}

/** A table of 24 parts. */
const largeTable = once(() => tableOf(24 * 64 - 1, 'x'.repeat(16_384)));
const smallTable = once(() => tableOf(400, 'small'));

const DISK_FULL = new Error('the disk is full');

/** Pages that cannot be written while `isFull` says so. It is told how many have been written. */
class FullPages extends MemoryPageStore {
  #written = 0;

  constructor(private readonly isFull: (written: number) => boolean) {
    super();
  }

  override put(space: number, key: number, bytes: Uint8Array): void {
    if (this.isFull(this.#written)) throw DISK_FULL;
    this.#written++;
    super.put(space, key, bytes);
  }
}

/** Returns the context of a bank whose messages are not encoded, but collected in `sent`. */
function contextOf<Message>(size: number, self: number) {
  const sent: { to: number; message: Message }[] = [];
  const send = (to: number, message: Message) => sent.push({ to, message });
  const banks = Array.from({ length: size });
  const manifest = { size, banks, faults: Math.floor((size - 1) / 3), parameters: { delta: DELTA } };
  const outbox = new Outbox<Output>();
  const isDiskFailure = (error: unknown) => error === DISK_FULL;
  const context = { manifest, self, outbox, isDiskFailure, sender: { send, respond: send } };
  return { sent, outbox, context: context as never };
}

/**
 * Returns after how many Δ a peer sends a correct part. `'lacks'` refuses at once, and infinity is silence.
 * @param now the time of the request in Δ
 * @param timeout the time in Δ that the bank allows, which a Byzantine peer can work out
 */
type Peers = (peer: number, now: number, timeout: number) => number | 'lacks';

/** The fetcher of bank 0 on virtual time, which is counted in Δ. */
class Transfer {
  now = 0;
  readonly #bank;
  readonly #fetcher: BaseFetcher;
  /** The pending events, by the name of their timer or else by themselves. */
  readonly #events = new Map<unknown, { at: number; run: () => void }>();

  constructor(
    private readonly size: number,
    private readonly peers: Peers,
    store: BaseStore = memoryBases(format),
  ) {
    this.#bank = contextOf<BaseRequestMessage>(size, 0);
    this.#fetcher = new BaseFetcher(this.#bank.context, store, () => {});
  }

  /** Tells the bank at this time that these peers have connected. */
  linkAt(at: number, peers: readonly number[]): this {
    for (const peer of peers) this.#add(at, () => this.#fetcher.onPeerLinked(peer));
    return this;
  }

  /** Fetches a base, and returns the time at which the bank has it. */
  fetch(base: Base): number {
    this.#fetcher.want(base.summary);
    while (this.#fetcher.isFetching && this.now < PATIENCE) {
      this.#takeEffects();
      const [key, event] = [...this.#events].reduce((a, b) => (b[1].at < a[1].at ? b : a));
      this.#events.delete(key);
      this.now = event.at;
      event.run();
    }
    return this.now;
  }

  #add(at: number, run: () => void, key: unknown = run): void {
    this.#events.set(key, { at, run });
  }

  #takeEffects(): void {
    const fetcher = this.#fetcher;
    for (const { id, after } of this.#bank.outbox.take().timers) {
      const fire = () => (id === BASE_FETCH_TIMER ? fetcher.onTimer() : fetcher.times.onTimer());
      if (after === null) this.#events.delete(id);
      else this.#add(this.now + after / DELTA, fire, id);
    }

    for (const { to, message } of this.#bank.sent.splice(0)) {
      const delay = this.peers(to, this.now, this.#events.get(BASE_FETCH_TIMER)!.at - this.now);
      const answer = () => fetcher.onPart(to, this.#answer(to, message, delay === 'lacks'));
      this.#add(this.now + (delay === 'lacks' ? 0 : delay), answer);
    }
  }

  #answer(peer: number, request: BaseRequestMessage, isLacking: boolean): BasePartMessage {
    const { context, sent } = contextOf<BasePartMessage>(this.size, peer);
    new BaseServer(context, isLacking ? memoryBases(format) : served).onRequest(0, request);
    return sent[0]!.message;
  }
}

const delayIf = (deltas: number, limit: number): string[] =>
  deltas > limit ? [`delay: the transfer takes ${deltas.toFixed(1)}Δ, and not at most ${limit}Δ`] : [];

/** One honest bank's server, from which bank 0 draws the small table. */
class Beggar {
  readonly server: BaseServer;
  readonly #sent;

  constructor(size: number) {
    const { context, sent } = contextOf<BasePartMessage>(size, 1);
    this.server = new BaseServer(context, served);
    this.#sent = sent;
  }

  /** Asks until the server has long stopped answering, and returns how many tables it has sent. */
  draw({ summary, leafBytes }: Base = smallTable()): number {
    for (let i = 0; i < 200; i++) {
      this.server.onRequest(0, { root: summary.root, height: STEP_HEIGHT, subtrees: [1] });
    }
    const children = this.#sent.splice(0).flatMap(({ message }) => message.children.flat());
    return bytesOfChildren(children) / leafBytes;
  }
}

const amplificationIf = (tables: number, limit: number): string[] =>
  tables > limit ? [`amplification: a bank draws ${tables.toFixed(2)} tables, and not at most ${limit}`] : [];

export function transferAttacks(): Attacks {
  return {
    'a peer sends each part just in time'() {
      const transfer = new Transfer(4, (peer) => (peer === 1 ? 3.9 : QUICK));
      return delayIf(transfer.fetch(largeTable()), 4.1);
    },

    'a peer sends each part twenty times as slowly as the others'() {
      const transfer = new Transfer(4, (peer) => (peer === 1 ? 20 * QUICK : QUICK));
      return delayIf(transfer.fetch(largeTable()), 50 * QUICK);
    },

    'a slow peer is asked in many short transfers'() {
      const transfer = new Transfer(4, (peer) => (peer === 1 ? 3.9 : QUICK));
      for (let i = 0; i < 10; i++) transfer.fetch(tableOf(20, `table ${i}`));
      return delayIf(transfer.now, 4.1);
    },

    'a slow peer is there before the honest ones'() {
      const arrival = 10;
      const honest = (now: number) => (now < arrival ? Infinity : QUICK);
      const transfer = new Transfer(4, (peer, now) => (peer === 1 ? 3.9 : honest(now)));
      return delayIf(transfer.fetch(largeTable()) - arrival, 16);
    },

    'a slow peer uses the time that grew while the honest ones were away'() {
      const delays = [150, 170, 190].map((arrival) => {
        const honest = (now: number) => (now < arrival ? Infinity : QUICK);
        const transfer = new Transfer(4, (peer, now, timeout) => (peer === 1 ? timeout - 0.1 : honest(now)));
        return transfer.linkAt(arrival, [2, 3]).fetch(largeTable()) - arrival;
      });
      return delayIf(Math.max(...delays), 4.1);
    },

    'a peer reconnects again and again to shorten the time on a slow link'() {
      const [usual, attacked] = [0, 500].map((reconnections) => {
        let requests = 0;
        const transfer = new Transfer(4, () => (requests++ < 3 ? QUICK : 10));
        for (let at = 0; at < reconnections; at++) transfer.linkAt(at, [1]);
        transfer.fetch(largeTable());
        return requests;
      });
      return attacked! > usual!
        ? [`amplification: the bank sends ${attacked} requests, and not ${usual}`]
        : [];
    },

    'a peer refuses at once to save up time, and spends it when the link has become fast'() {
      let refusals = 0;
      let changedAt = Infinity;
      const transfer = new Transfer(4, (peer, now) => {
        if (peer !== 1) return now < changedAt ? 2 : QUICK;
        if (refusals++ < 2) return 'lacks';
        changedAt = Math.min(changedAt, now);
        return 3.9;
      });
      const end = transfer.fetch(largeTable());
      return changedAt < end ? delayIf(end - changedAt, 8) : ['the attack has not run'];
    },

    'the disk fills up at any write of a transfer'() {
      const table = tableOf(200, 'x'.repeat(16_384));
      const fetchWithRoomFor = (pages: number) => {
        let requests = 0;
        const answer = () => {
          requests++;
          return QUICK;
        };
        const store = new PagedBaseStore(
          format,
          new FullPages((written) => written >= pages && transfer.now < 100),
        );
        const transfer: Transfer = new Transfer(4, answer, store);
        const hasWaited = transfer.fetch(table) > 100;
        const fetched = store.get(table.summary.root);
        return { requests, hasWaited, isWhole: fetched && [...table.differencesFrom(fetched)].length === 0 };
      };

      const usual = fetchWithRoomFor(Infinity).requests;
      for (let pages = 0; ; pages += 3) {
        const { requests, hasWaited, isWhole } = fetchWithRoomFor(pages);
        if (!isWhole) return [`loss: the table is not stored after room for ${pages} pages`];
        if (requests > usual) return [`waste: the bank sends ${requests} requests, and not ${usual}`];
        if (!hasWaited) return pages > 0 ? [] : ['the attack has not run'];
      }
    },

    'a bank says in every epoch that it lacks the table, and begs'() {
      const beggar = new Beggar(7);
      const epochs = 5;
      let tables = 0;
      for (let epoch = 1; epoch <= epochs; epoch++) {
        beggar.server.onEpoch(epoch, false);
        for (let repeats = 0; repeats < 3; repeats++) {
          tables += beggar.draw();
          beggar.server.onAwaited(0, smallTable().summary.root);
        }
      }
      return amplificationIf(tables, 1.5 * (epochs + 1));
    },

    'a bank has used up its allowance when the next epoch waits for it'() {
      const beggar = new Beggar(7);
      const old = tableOf(400, 'old');
      beggar.draw(old);
      beggar.server.onAwaited(0, smallTable().summary.root);
      const forOld = beggar.draw(old);
      return beggar.draw() < 1 ? ['starvation: the bank gets no table in time'] : amplificationIf(forOld, 0);
    },

    'a bank begs in consortia of every size'() {
      return [7, 8, 9, 10, 13, 31, 100].flatMap((size) => {
        const faults = Math.floor((size - 1) / 3);
        const tables = new Beggar(size).draw();
        const isStarved = tables < 1.2 || tables * (size - 1 - faults) < 5.8;
        return isStarved
          ? [`starvation: ${size} banks serve ${tables} tables each`]
          : amplificationIf(tables, 1.5);
      });
    },

    'an older member fetches a table that few banks have, and then begs for the current one'() {
      const old = tableOf(400, 'old');
      const [forOld, forCurrent] = [old, smallTable()].map((base) => {
        const beggar = new Beggar(10);
        beggar.server.grant(0, { root: old.summary.root, bases: served, servers: 3 });
        return beggar.draw(base);
      });
      return forOld! < 2.9
        ? ['starvation: an old table is served as if all had it']
        : amplificationIf(forCurrent!, 1.25);
    },
  };
}
