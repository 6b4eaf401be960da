import { signOprfMessage } from '../../../src/protocol/oprf/messages.js';
import type { NeedFigures } from '../../../src/protocol/oprf/need-tally.js';
import { endOf, type NetworkAttack, noon, type OprfNetwork } from './oprf-network.js';

/** Bank 1's server, and the bucket that it keeps for bank 0. A table of 100 has a capacity of 210 and a floor of 16. */
class Bucket {
  #day = 0;
  #sequence = 0;

  constructor(readonly net: OprfNetwork) {}

  state(need: number, tableSize = 100): this {
    this.net.runServer(1, this.net.servers[1]!.setOwnFigures({ need, tableSize }));
    return this;
  }

  hear(banks: readonly number[], need: number, changes: Partial<NeedFigures> = {}): this {
    const figures = { periodEnd: endOf(this.#day), need, periodNeed: need, tableSize: 100, ...changes };
    for (const client of banks) {
      const header = { type: 'announcement', client, server: 1, version: 1, wantsReply: false } as const;
      const bytes = signOprfMessage(this.net.party(client), { ...header, ...figures });
      this.net.runServer(1, this.net.servers[1]!.receive(client, bytes));
    }
    return this;
  }

  nextDay(): this {
    this.net.servers[1]!.advance(noon(++this.#day));
    return this;
  }

  restart(counts: Uint8Array | 'lost' = this.net.disks[1]!): this {
    this.net.restart(1, { counts, now: noon(this.#day) });
    return this;
  }

  /** Spends all tokens on a progress report, and returns their number. */
  drain(): number {
    const server = this.net.servers[1]!;
    const before = server.usage()[0]!.total;
    const header = { client: 0, server: 1, version: 1, periodEnd: server.renewsAt / 1000 };
    const report = { sequence: ++this.#sequence, batch: this.net.digests(1), count: 60_000 };
    this.net.serve(signOprfMessage(this.net.party(0), { type: 'progress', ...header, ...report }));
    return server.usage()[0]!.total - before;
  }
}

const DEFAULTS = { minTableSize: 0 };

/** Returns the bucket for a table of 100 records, after its first tokens have been spent. */
function emptied(net: OprfNetwork): Bucket {
  const bucket = new Bucket(net).state(0);
  bucket.drain();
  return bucket;
}

/** Attempts to make a budget grant more or less than the table calls for. */
export const attacksOnBudgets: Readonly<Record<string, NetworkAttack>> = {
  'a bucket follows the exports of its server'({ network, check }) {
    const bucket = new Bucket(network(DEFAULTS));
    check(bucket.state(0, 1000).drain(), 2100, 'at first');
    check(bucket.state(200, 1000).drain(), 210, 'for own need');
    check(bucket.restart().state(200, 999).drain(), 0, 'for the same need again');
    check(bucket.nextDay().drain(), 50, 'as the floor');
    check(bucket.state(9000, 1000).drain(), 2100, 'for more than it holds');
    bucket.state(9000, 100).nextDay().drain();
    check(bucket.state(9000, 1000).drain(), 50 - 16, 'for a size that falls and rises');
  },

  'f + 1 announcements set a budget, and f do not'({ network, check }) {
    const bucket = emptied(network(DEFAULTS));
    const huge = Number.MAX_SAFE_INTEGER;
    check(bucket.hear([3], huge, { tableSize: huge }).drain(), 0, 'for one announcement');
    check(bucket.hear([2], 40).restart().drain(), 42, 'for two announcements');
    check(bucket.hear([2], 20).hear([2], 40).nextDay().drain(), 16, 'for replays');
    check(bucket.hear([2], 80, { periodEnd: endOf(2) }).drain(), 0, 'for a later period');
    check(
      bucket.hear([3], huge, { tableSize: huge }).hear([2], 40, { periodNeed: 0, tableSize: 200 }).drain(),
      210,
      'for a larger table',
    );
  },

  'new need counts in every period, and late need once'({ network, check }) {
    const bucket = emptied(network(DEFAULTS));
    bucket.hear([0, 2], 0).state(100).nextDay().drain();
    check(bucket.hear([0, 2], 20).drain(), 21, 'for banks that are behind');
    bucket.state(160).nextDay().drain();
    // The two banks needed 80 yesterday, of which the server's own need has covered 60.
    check(bucket.hear([0, 2], 80, { periodNeed: 0 }).drain(), 21, 'for late need');
    bucket.nextDay().drain();
    check(bucket.hear([0, 2], 20).drain(), 21, 'for banks that lost their counts');
  },

  'need that was held back is not granted in one period'({ network, check }) {
    const bucket = emptied(network(DEFAULTS));
    for (const need of [200, 400, 600]) bucket.hear([2], need, { periodNeed: 200 }).nextDay();
    const grants = [200, 400, 600].map((need) => bucket.hear([3], need).drain());
    check(grants, [210, 16, 0], 'in one period');
  },

  'lost counts credit no change twice'({ network, check }) {
    const bucket = emptied(network(DEFAULTS)).restart('lost');
    bucket.state(100).state(140).nextDay().hear([0, 2], 140);
    check(bucket.nextDay().drain(), 16, 'after the loss');
    check(bucket.hear([0, 2], 160, { periodNeed: 20 }).nextDay().drain(), 21 + 16, 'for new need');
  },

  'an intruder leaves no figures behind for the next manifest'({ network, check }) {
    const lie = 1_000_000;
    const before = emptied(network(DEFAULTS)).hear([3], lie, { tableSize: lie }).hear([0], 40);
    before.drain();
    const after = new Bucket(network({ ...DEFAULTS, sharing: 1 })).restart(before.net.disks[1]!);
    check(after.hear([2], lie, { tableSize: lie }).drain(), 0, 'for one intruder under each manifest');
  },

  'unconfirmed need counts when it is announced again under the next manifest'({ network, check }) {
    const before = emptied(network(DEFAULTS)).hear([0], 100).hear([2], 40);
    before.drain();
    const after = new Bucket(network({ ...DEFAULTS, sharing: 1 })).restart(before.net.disks[1]!);
    check(after.hear([0, 2], 100).drain(), 63, 'for the rest');
  },

  'a newcomer starts with a full bucket'({ network, check }) {
    const { net } = emptied(network(DEFAULTS));
    const next = network({ ...DEFAULTS, faults: 2 });
    next.restart(1, { counts: net.disks[1]! });
    const usage = next.servers[1]!.usage();
    check([usage[0]!.left, usage[6]!.left], [0, 210], 'left');
  },

  'the manifest sets a least size and a ceiling'({ network, check }) {
    const bucket = new Bucket(network({ minTableSize: 200, maxDailyGain: 50 }));
    check(bucket.state(0).drain(), 420, 'for the least size');
    check(bucket.nextDay().state(60).drain(), 50, 'under the ceiling');
    check(bucket.nextDay().drain(), 16 + 63 - 50 + 16, 'on the next day');
  },

  'a refused client resumes without a timeout'({ network, check }) {
    for (const loss of [0, 1]) {
      const net = network(DEFAULTS);
      net.run(net.client.request(net.digests(14)));
      check(net.client.status.state, 'exhausted', 'at first');
      net.loss = loss;
      for (const bank of [0, 1])
        net.runServer(bank, net.servers[bank]!.setOwnFigures({ need: 19, tableSize: 7 }));
      net.loss = 0;
      if (loss > 0) {
        net.run(net.client.tick());
        net.runServer(2, net.servers[2]!.tick());
      }
      check(net.client.status.state, 'done', loss > 0 ? 'after a poll' : 'after the announcements');
    }
  },
};
