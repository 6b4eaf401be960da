/** Defines, reads and validates `node.json`. */

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { Cron } from 'croner';
import * as v from 'valibot';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { parseDay } from '../../data/schema/date.js';
import { integerIn } from '../../protocol/config/document-shapes.js';
import { failureLine } from '../../report/terminal/failure.js';
import { printable } from '../../report/terminal/printable.js';
import { CONDITION_FORM, parseCondition } from '../../sources/dialects/condition.js';
import { databaseUrl, isUrl } from '../../sources/locate.js';
import { systemReason, usageError } from '../../system/errors.js';
import { readJsonText } from '../../system/input.js';
import { findMember, formatJsonPath } from '../../system/json-position.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';

const text = v.pipe(v.string('must be a string'), v.nonEmpty('must not be empty'));
const flag = v.boolean('must be true or false');
const oneOf = <const T extends readonly string[]>(words: T) =>
  v.picklist(words, `must be one of ${words.join(', ')}`);

/**
 * Returns an object schema that reports every unknown member, whereas `v.strictObject` reports only the
 * first.
 */
export const strictSection = <const T extends v.ObjectEntries>(entries: T) =>
  v.objectWithRest(
    entries,
    v.never(`is unknown; there are ${Object.keys(entries).join(', ')}`),
    ({ input }) => (input === undefined ? 'is missing' : 'must be an object'),
  ) as unknown as v.ObjectSchema<T, undefined>;

/** Parses `host:port` or `[IPv6]:port`. Returns null for anything else. */
export function parseHostPort(text: string): { host: string; port: number } | null {
  const [, ipv6, name, port] = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(text) ?? [];
  return Number(port) >= 1 && Number(port) <= 65_535 ? { host: (ipv6 ?? name)!, port: Number(port) } : null;
}

/** The schema of an address that {@link parseHostPort} accepts. */
export const address = v.custom<string>(
  (value) => typeof value === 'string' && parseHostPort(value) !== null,
  'must be host:port, with a port from 1 to 65535',
);

function hasNextRun(pattern: string, timezone: string): boolean {
  try {
    // Croner would read a pattern with a colon as a date.
    return !pattern.includes(':') && new Cron(pattern, { timezone }).nextRun() !== null;
  } catch {
    return false;
  }
}

/**
 * The `epochs` section. A bank requests an epoch by `cron`, over HTTP or with `--once`, and the epoch begins
 * when f + 1 banks request it.
 */
export const epochsSchema = strictSection({
  /** A cron expression of five fields, or of six with the seconds first. */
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
  /** The banks to follow: this bank requests an epoch whenever one of them does. */
  follow: v.optional(v.array(text, 'must be a list of banks'), []),
  /** The time to wait for the remaining banks once a quorum is ready. The default is 2Δ. */
  gatherMs: v.optional(integerIn(0)),
  /** The longest additional wait for banks that are still requesting OPRF evaluations. */
  oprfWaitMs: v.optional(integerIn(0)),
  /**
   * The additional wait, in milliseconds, for each OPRF evaluation granted to such a bank. The default is 5
   * times the number of banks.
   */
  evaluationMs: v.optional(integerIn(0)),
  /**
   * Controls when OPRF outputs are requested ahead of an epoch. The default, `first`, does so only for the
   * first export under each OPRF key.
   */
  oprfPrefetch: v.optional(oneOf(['first', 'always', 'never'])),
});

/** The `replication` section, which turns on decisions and, with a `machine`, the replicated log. */
export const replicationSchema = strictSection({
  /** The ES module that exports the log's state machine as `machine`. It must be the same at all banks. */
  machine: v.optional(text),
  /** The first epoch of the manifest under which the log began, if that is not the genesis manifest. */
  firstEpoch: v.optional(integerIn(0)),
});

/** The schema of `node.json`. Relative paths are resolved against its folder. */
export const configSchema = strictSection({
  bank: text,
  /** The genesis manifest, also after a reconfiguration. */
  manifest: v.optional(text, 'manifest.json'),
  /** Either a `keystore` file or the socket of a remote `signer`. */
  keys: strictSection({
    keystore: v.optional(text),
    passwordFile: v.optional(text),
    maxKdfCost: v.optional(integerIn(1, 24)),
    signer: v.optional(text),
  }),
  /**
   * The state folder. It holds one store for each manifest in `from-E`, where E is its first epoch. `node
   * init` or `--log new` creates `from-0`.
   */
  directory: v.optional(text, 'state'),
  /**
   * The results folder. It holds a folder for each epoch, such as `000000`, with at least `seal.json` and
   * `epoch.json`.
   */
  results: v.optional(text, 'results'),
  /** The number of newest result folders to keep. By default all are kept. */
  keepResults: v.optional(integerIn(1)),
  /** The folder of the break ledger: its journal, promises and overrides. It must be backed up. */
  ledger: v.optional(text, 'ledger'),
  /**
   * Whether to also write `breaks-unmasked.csv` if the schema has sensitive fields. That file is never served
   * over HTTP.
   */
  unmaskedBreaks: v.optional(flag, false),
  /**
   * The folder that the node watches for reconfigurations. `E.manifest.json` there is the operator's consent
   * to that manifest from epoch E on, and `E.keystore.json` holds the bank's new keys, if they change. The
   * nodes then sign, collect a quorum of signatures, write `E.succession.json` and switch over.
   */
  successors: v.optional(text, 'successors'),
  transport: v.optional(oneOf(['tls', 'libp2p']), 'tls'),
  listen: address,
  /** The address of each bank, by name. This bank may be included. */
  peers: v.record(text, address, 'must be an object of addresses by bank'),
  /** The bank's records. Without them the node takes part in no epoch. */
  data: v.optional(
    strictSection({
      /**
       * The export: the source of the bank's records for each epoch. `{epoch}` stands for the epoch's number.
       */
      source: text,
      skipBadRows: v.optional(flag, false),
      /** The last day whose rows are read: a date, or a number of days before the day of the epoch. */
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
      /** The age above which an export is rejected. */
      maxAgeSeconds: v.optional(integerIn(1)),
    }),
  ),
  epochs: v.optional(epochsSchema, {}),
  replication: v.optional(replicationSchema),
  /** The ceremony's `proving.zkey`, if the manifest requires proofs. */
  proofKeys: v.optional(text),
  /** The maximum number of threads for OPRF arithmetic. The default is the number of cores. */
  oprfThreads: v.optional(integerIn(0, 256)),
  http: v.optional(strictSection({ listen: address, tokenFile: text })),
  /** The number of sealed epochs that the store keeps for banks that need to catch up. */
  keepEpochs: v.optional(integerIn(2), 1000),
  /** The time that a stopping node waits for the current epoch to end. */
  stopMs: v.optional(integerIn(0), 60_000),
  logLevel: v.optional(oneOf(['debug', 'info', 'warn', 'error']), 'info'),
});

/** The contents of `node.json`, with defaults applied. */
export type NodeConfig = v.InferOutput<typeof configSchema>;

/** An error in a configuration file, with its position. */
export interface ConfigProblem {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The path of the member, such as `peers.north`. */
  readonly member: string;
  readonly reason: string;
}

/** Formats a problem as `file:line:column: member: reason`. */
export const formatProblem = ({ file, line, column, member, reason }: ConfigProblem): string =>
  printable(`${file}:${line}:${column}: ${member || 'the file'}: ${reason}`);

/** The former names of members, with their current names. */
const RENAMED_MEMBERS: ReadonlyMap<unknown, string> = new Map([
  ['tagBudget', 'oprfBudget'],
  ['tagAllowance', 'oprfAllowance'],
  ['tagPeriod', 'oprfPeriod'],
  ['tagAhead', 'oprfPrefetch'],
  ['taggingMs', 'oprfWaitMs'],
  ['tagThreads', 'oprfThreads'],
]);

/**
 * A JSON file that is validated against a schema. It collects all problems, so that they can be fixed in one
 * go.
 */
export class CheckedFile<T extends v.ObjectEntries> {
  readonly problems: ConfigProblem[] = [];
  /** The top-level members that passed validation. An unknown member inside one does not exclude it. */
  readonly valid: Partial<v.InferOutput<v.ObjectSchema<T, undefined>>>;
  readonly #text: string;

  /** @throws `INPUT_UNREADABLE` if the file is not JSON */
  constructor(
    readonly file: string,
    schema: v.ObjectSchema<T, undefined>,
  ) {
    const { json, text } = readJsonText(file);
    this.#text = text;
    const { issues = [], output } = v.safeParse(schema, json);
    const valid: Record<string, unknown> = typeof output === 'object' ? { ...output } : {};
    for (const { path = [], message, type } of issues) {
      const newName = type === 'never' && RENAMED_MEMBERS.get(path.at(-1)?.key);
      this.report(
        formatJsonPath(path.map(({ key }) => key)),
        newName ? `was renamed to ${newName}` : message,
      );
      if (type !== 'never') delete valid[String(path[0]?.key)];
    }
    this.valid = valid as typeof this.valid;
  }

  report(member: string, reason: string): void {
    this.problems.push({ file: this.file, ...findMember(this.#text, member), member, reason });
  }

  /**
   * Returns the result of `run`. If it throws, reports the error as a problem of `member` and returns
   * undefined.
   */
  async check<R>(member: string, run: () => R | Promise<R>): Promise<R | undefined> {
    try {
      return await run();
    } catch (error) {
      this.report(member, isConcordatError(error) ? failureLine(error) : systemReason(error));
      return undefined;
    }
  }

  /**
   * Returns the whole file.
   * @throws `USAGE_INVALID`, listing every problem, if there is any
   */
  orThrow(): v.InferOutput<v.ObjectSchema<T, undefined>> {
    if (this.problems.length > 0) usageError(this.problems.map(formatProblem).join('; '));
    return this.valid as v.InferOutput<v.ObjectSchema<T, undefined>>;
  }
}

/**
 * Reads `node.json`, validates its shape and makes its paths absolute.
 * @throws `INPUT_UNREADABLE`
 */
export function readConfig(file: string): CheckedFile<typeof configSchema.entries> {
  const checked = new CheckedFile(file, configSchema);
  const { valid } = checked;
  const anchor = <K extends string>(
    part: { [key in K]?: string | undefined } | undefined,
    ...keys: K[]
  ): void => {
    for (const key of keys) {
      const path = part?.[key];
      if (part && path && !/^\w+:\/\//.test(path)) part[key] = resolve(dirname(file), path);
    }
  };
  anchor(valid, 'manifest', 'directory', 'results', 'ledger', 'successors', 'proofKeys');
  anchor(valid.keys, 'keystore', 'passwordFile', 'signer');
  // Rejects a database URL that contains a password before any message can show it.
  if (valid.data && isUrl(valid.data.source)) databaseUrl(valid.data.source);
  anchor(valid.data, 'source');
  anchor(valid.replication, 'machine');
  anchor(valid.http, 'tokenFile');
  return checked;
}

/** Returns the folder of the store for the manifest whose first epoch is `first`. */
export const storeFolder = (directory: string, first: number): string => join(directory, `from-${first}`);

/**
 * Returns the keystore for a configuration: the latest one that came with a successor manifest, else the
 * original one.
 */
export function keystoreFile(
  { keys, successors }: Pick<NodeConfig, 'keys' | 'successors'>,
  consortium: ConsortiumConfiguration,
): string {
  const files = [...consortium.earlierEpochs, consortium.chain.epoch].map((epoch) =>
    join(successors, `${epoch}.keystore.json`),
  );
  return files.findLast((file) => existsSync(file)) ?? keys.keystore!;
}

/** Returns whether the store for the manifest whose first epoch is `first` has a write-ahead log. */
export const hasLog = (directory: string, first: number): boolean =>
  existsSync(join(storeFolder(directory, first), 'log'));
