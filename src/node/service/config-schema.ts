import { Cron } from 'croner';
import * as v from 'valibot';
import { parseDay } from '../../data/schema/date.js';
import { CONDITION_FORM, parseCondition } from '../../sources/dialects/condition.js';

const text = v.pipe(v.string('must be a text'), v.nonEmpty('must not be empty'));
const flag = v.boolean('must be true or false');
const oneOf = <const T extends readonly string[]>(words: T) =>
  v.picklist(words, `must be one of ${words.join(', ')}`);

/** A whole number within bounds. */
export const integerIn = (least: number, most = 2 ** 31 - 1) =>
  v.custom<number>(
    (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
    `must be a whole number from ${least} to ${most}`,
  );

/** An object that names every member it does not know: `strictObject` names the first alone. */
export const strictSection = <const T extends v.ObjectEntries>(entries: T) =>
  v.objectWithRest(
    entries,
    v.never(`is unknown; there are ${Object.keys(entries).join(', ')}`),
    ({ input }) => (input === undefined ? 'is missing' : 'must be an object'),
  ) as unknown as v.ObjectSchema<T, undefined>;

/** Host and port of `host:port` or `[IPv6]:port`; null for anything else. */
export function parseHostPort(written: string): { host: string; port: number } | null {
  const [, six, name, port] = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(written) ?? [];
  return Number(port) >= 1 && Number(port) <= 65_535 ? { host: (six ?? name)!, port: Number(port) } : null;
}

/** What {@link parseHostPort} takes. */
export const address = v.custom<string>(
  (value) => typeof value === 'string' && parseHostPort(value) !== null,
  'must be host:port, with a port from 1 to 65535',
);

function hasNextRun(pattern: string, timezone: string): boolean {
  try {
    // With a colon the library would read a date.
    return !pattern.includes(':') && new Cron(pattern, { timezone }).nextRun() !== null;
  } catch {
    return false;
  }
}

/** When this bank asks for an epoch. One begins when f + 1 banks ask: by `cron`, by a request, or by `--once`. */
export const epochsSchema = strictSection({
  /** Five fields, or six with seconds first. */
  cron: v.optional(
    v.pipe(
      text,
      v.check(
        (cron) => hasNextRun(cron, 'UTC'),
        'must be a cron expression whose time comes, such as "30 18 * * 1-5"',
      ),
    ),
  ),
  timezone: v.optional(
    v.pipe(
      text,
      v.check((zone) => hasNextRun('* * * * *', zone), 'must be a time zone, such as Europe/Zurich'),
    ),
    'UTC',
  ),
  /** Banks with which this one asks, whenever they do. */
  follow: v.optional(v.array(text, 'must be a list of banks'), []),
  /** How long a quorum that has read its records waits for the other banks; 2Δ by default. */
  gatherMs: v.optional(integerIn(0)),
  /** How much longer it waits for banks that are buying tags, at most. */
  oprfWaitMs: v.optional(integerIn(0)),
  /** And for each evaluation that it has granted one of them; 5 times the number of banks by default. */
  evaluationMs: v.optional(integerIn(0)),
  /** Which exports are tagged before an epoch is wanted: the `first` under a key, by default; `always`; `never`. */
  oprfPrefetch: v.optional(oneOf(['first', 'always', 'never'])),
});

/** `node.json`. Paths count from its folder. */
export const configSchema = strictSection({
  bank: text,
  /** The manifest of the founding, also after it was succeeded. */
  manifest: v.optional(text, 'manifest.json'),
  /** Either `keystore`, or the socket of a `signer`. */
  keys: strictSection({
    keystore: v.optional(text),
    passwordFile: v.optional(text),
    maxKdfCost: v.optional(integerIn(1, 24)),
    signer: v.optional(text),
  }),
  /** Has the store of each manifest in `from-E`, E being its first epoch. `node init` or `--log new` makes `from-0`. */
  directory: v.optional(text, 'state'),
  /** Has a folder for each epoch, `000000` and so on, with `seal.json` and `epoch.json` at least. */
  results: v.optional(text, 'results'),
  /** So many of the newest of these stay, and older ones are deleted; without it, all stay. */
  keepResults: v.optional(integerIn(1)),
  /** Has what is signed about breaks: the journal, promises and overrides. To be backed up. */
  ledger: v.optional(text, 'ledger'),
  /** Where fields are sensitive: each of these also gets `breaks-unmasked.csv`, which is never served. */
  unmaskedBreaks: v.optional(flag, false),
  /**
   * Looked at while the node runs. `E.manifest.json` there is the operator's consent that this manifest is in force from epoch E,
   * and `E.keystore.json` has the bank's keys if they change. Nodes sign, collect a quorum, write `E.succession.json`, and go over.
   */
  successors: v.optional(text, 'successors'),
  transport: v.optional(oneOf(['tls', 'libp2p']), 'tls'),
  listen: address,
  /** By the bank's name; this bank may be among them. */
  peers: v.record(text, address, 'must be an object of addresses by bank'),
  data: strictSection({
    /** Read anew for each epoch; `{epoch}` stands for its number. */
    source: text,
    skipBadRows: v.optional(flag, false),
    /** A day, or how many days before that of the epoch: rows are read up to it. */
    asOf: v.optional(
      v.union(
        [integerIn(0, 3660), v.custom<string>((day) => typeof day === 'string' && parseDay(day) !== null)],
        'must be a day as yyyy-mm-dd, or a number of days before that of the epoch',
      ),
    ),
    /** Conditions that rows must meet. */
    where: v.optional(
      v.array(
        v.custom<string>((each) => parseCondition(each) !== null, `must be ${CONDITION_FORM}`),
        'must be a list of conditions',
      ),
    ),
    /** An older export is not taken. */
    maxAgeSeconds: v.optional(integerIn(1)),
  }),
  epochs: v.optional(epochsSchema, {}),
  /** Where the manifest requires proofs: the `proving.zkey` of the ceremony. */
  proofKeys: v.optional(text),
  /** Most threads for the arithmetic of tags; as many as there are cores by default. */
  oprfThreads: v.optional(integerIn(0, 256)),
  http: v.optional(strictSection({ listen: address, tokenFile: text })),
  /** Sealed epochs that the store keeps for banks that are away. */
  keepEpochs: v.optional(integerIn(2), 1000),
  /** How long a node that is told to stop waits for the epoch under way. */
  stopMs: v.optional(integerIn(0), 60_000),
  logLevel: v.optional(oneOf(['debug', 'info', 'warn', 'error']), 'info'),
});

/** A configuration with its defaults. */
export type NodeConfig = v.InferOutput<typeof configSchema>;
