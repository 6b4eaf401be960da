// The measured sections of the documents.

import { COSTS_PAGE, SIMULATOR_GUIDE } from './passages.js';

/** A program whose output is a passage of the page. It prints its progress to standard error. */
export interface Section {
  /** Times need an idle machine. Counts are seeded, and so the same on every machine and under any load. */
  readonly kind: 'times' | 'counts';
  /** The arguments of `node`, separated by spaces. */
  readonly program: string;
  /** The arguments of the program for the page. */
  readonly full?: string;
  /** The arguments of the program for a quick trial. */
  readonly trial?: string;
  /** The method, unless the program prints it. */
  readonly legend?: string;
  /** The document that has the passage. The default is the page on costs. */
  readonly page?: string;
}

const timed = (benchmark: string) =>
  ({ kind: 'times', program: `out/bench/tools/bench/main.js ${benchmark}` }) as const;
const counted = (file: string) =>
  ({ kind: 'counts', program: `tools/run.mjs tools/measurements/${file}.ts` }) as const;

/** The sections by name, in the order in which they run. */
export const SECTIONS: Readonly<Record<string, Section>> = {
  profiles: { ...timed('nodes profiles'), trial: '--records 2000 --private-records 2500' },
  'kept-epochs': { ...timed('kept-epochs'), trial: '60' },
  readers: { ...timed('readers'), trial: '--smallest' },
  infer: { ...timed('infer --no-budget'), full: 'small tall wide', trial: 'small' },
  primitives: timed('primitives'),
  report: { ...timed('report'), trial: '--rows 200' },
  'busy-days': { ...timed('nodes busy-days'), trial: '--records 10000 --pairs 1' },
  'owned-nights': { ...timed('nodes owners'), trial: '--records 10000' },
  reconcile: { ...timed('nodes reconcile'), trial: '--records 8000' },
  differences: { ...timed('nodes differences'), trial: '--records 50000' },

  'bad-days': {
    ...counted('bad-days'),
    trial: '--trial',
    legend:
      'Each row is one epoch of `simulate` under `shared`, with an error at one bank on 1% of the keys, except in the random halves. The bytes count every message, without framing and TLS. "Compressed" is naive broadcast with brotli, and nobody attacks the broadcasts. To find the costliest attacks, *f* of seven banks ran each built-in strategy for two epochs, ranked by what honest banks sent. This is no upper bound: another size, seed or mix of strategies may cost more.',
  },
  'whole-day': {
    ...counted('whole-day'),
    trial: '--trial',
    legend:
      'Whole nodes run as services on simulated computers, under `shared`, with default settings and one epoch a day. Their messages are replayed over the real link layer on a fake clock. The bytes are those of all banks, with the headers of TLS, TCP, IPv4 and Ethernet, and without the first handshakes. The generated tables have an error at one bank on 1% of the keys, and no honest bank\'s table changes. "Compressed" counts only the messages of one broadcast, with no header, heartbeat or attacker. The ratio is that of the second day. "Compressed changes" is that day\'s broadcast if banks send only their changed rows. The last column exceeds the figure that `npm start` prints, which counts no headers. [Its second epoch still costs much](../../examples/bank-branches/README.md#why-the-second-day-still-costs-so-much), because the tables still differ.',
  },
  'owned-changes': {
    ...counted('owners'),
    trial: '--trial',
    legend:
      'Each row is the second epoch of a generated directory of 2,000 accounts under `guarded`, in which only the owners have changed rows. In the broadcast, each owner sends its changed rows to all others as CSV, compressed with brotli. That agrees on nothing, and has no signature.',
  },
  'later-epochs': {
    ...counted('later-epochs'),
    page: SIMULATOR_GUIDE,
    trial: '--trial',
    legend:
      'Each row is the second epoch of `simulate --epochs 2` among honest banks. 1% of the rows change, and the errors move to another 1%. `npm run measure -- later-epochs` repeats it.',
  },
  banks: {
    ...counted('simulations'),
    legend: 'Each row is one epoch of `concordat simulate` with these options.',
  },
  'slow-links': {
    ...counted('slow-links'),
    trial: '--trial',
    legend:
      'Whole nodes run on simulated computers, and each bank sends and receives at the given rate. The first epochs run at a Δ of one second, and the other tasks at the advised one. The new bank fetches the table, and in the disputes half of the banks have another value for every key. Messages count until 20 s after the task. The warnings are those that fast links do not cause.',
  },
  'after-seal': {
    ...counted('after-seal'),
    full: '31 dispute-storm',
    trial: '4 dispute-storm',
    legend:
      "Here *f* banks run a strategy in a first epoch with 1,000 records. For 1,030Δ more, they ask every honest bank for the draft, the slices, the records, the table and the result's list whenever the rate limits allow it. Only the bytes of honest banks count. A longer wait, a larger table or another strategy may draw more.",
  },
  'late-dealers': {
    ...counted('late-dealers'),
    legend:
      'Every bank holds its own version of one of 100 keys, and every message takes Δ/10. Some banks send no slices, and otherwise follow the protocol. The bytes and the time cover the phases after the start barrier.',
  },
  'leader-schedule': {
    ...counted('leader-schedule'),
    trial: '--epochs 100 --runs 1',
    legend: 'The table gives the share of epochs in which a Byzantine bank leads first, for each strategy.',
  },
  privacy: {
    ...counted('privacy'),
    trial: '--epochs 2',
    legend:
      'Seven banks run 20 epochs on data that is easy to guess. The columns count records by the number of honest banks that hold them.',
  },
};

/** Returns the names of the sections whose passages stand in a document. */
export const sectionsIn = (file: string): string[] =>
  Object.entries(SECTIONS)
    .filter(([, { page = COSTS_PAGE }]) => page === file)
    .map(([name]) => name);
