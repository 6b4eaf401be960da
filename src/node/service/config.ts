import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import * as v from 'valibot';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { failureLine } from '../../report/terminal/failure.js';
import { printable } from '../../report/terminal/printable.js';
import { databaseUrl, isUrl } from '../../sources/locate.js';
import { systemReason, usageError } from '../../system/errors.js';
import { readJsonText } from '../../system/input.js';
import { findMember, formatJsonPath } from '../../system/json-position.js';
import { configSchema, type NodeConfig } from './config-schema.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';

/** Something wrong, and where. */
export interface ConfigProblem {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** Such as `peers.north`. */
  readonly member: string;
  readonly reason: string;
}

/** A mistake as editors find it. */
export const formatProblem = ({ file, line, column, member, reason }: ConfigProblem): string =>
  printable(`${file}:${line}:${column}: ${member || 'the file'}: ${reason}`);

/** A JSON file and all that is found wrong with it, so that nobody mends one mistake a run. */
export class CheckedFile<T extends v.ObjectEntries> {
  readonly problems: ConfigProblem[] = [];
  /** The members that have the right form, unknown ones within them aside. */
  readonly valid: Partial<v.InferOutput<v.ObjectSchema<T, undefined>>>;
  readonly #text: string;

  /** @throws `INPUT_UNREADABLE` for what is no JSON */
  constructor(
    readonly file: string,
    schema: v.ObjectSchema<T, undefined>,
  ) {
    const { json, text } = readJsonText(file);
    this.#text = text;
    const { issues = [], output } = v.safeParse(schema, json);
    const sound: Record<string, unknown> = typeof output === 'object' ? { ...output } : {};
    for (const { path = [], message, type } of issues) {
      this.report(formatJsonPath(path.map(({ key }) => key)), message);
      if (type !== 'never') delete sound[String(path[0]?.key)];
    }
    this.valid = sound as typeof this.valid;
  }

  report(member: string, reason: string): void {
    this.problems.push({ file: this.file, ...findMember(this.#text, member), member, reason });
  }

  /** What `look` gives; what it throws is a mistake of this member. */
  async check<R>(member: string, look: () => R | Promise<R>): Promise<R | undefined> {
    try {
      return await look();
    } catch (error) {
      this.report(member, isConcordatError(error) ? failureLine(error) : systemReason(error));
      return undefined;
    }
  }

  /** @throws `USAGE_INVALID` with every mistake */
  orThrow(): v.InferOutput<v.ObjectSchema<T, undefined>> {
    if (this.problems.length > 0) usageError(this.problems.map(formatProblem).join('; '));
    return this.valid as v.InferOutput<v.ObjectSchema<T, undefined>>;
  }
}

/** A configuration as far as its form goes, with paths that hold from anywhere. @throws `INPUT_UNREADABLE` */
export function readConfig(file: string): CheckedFile<typeof configSchema.entries> {
  const checked = new CheckedFile(file, configSchema);
  const { valid: sound } = checked;
  const anchor = <K extends string>(
    part: { [key in K]?: string | undefined } | undefined,
    ...keys: K[]
  ): void => {
    for (const key of keys) {
      const path = part?.[key];
      if (part && path && !/^\w+:\/\//.test(path)) part[key] = resolve(dirname(file), path);
    }
  };
  anchor(sound, 'manifest', 'directory', 'results', 'ledger', 'successors', 'proofKeys');
  anchor(sound.keys, 'keystore', 'passwordFile', 'signer');
  // Before anything can show a URL that holds a password.
  if (sound.data && isUrl(sound.data.source)) databaseUrl(sound.data.source);
  anchor(sound.data, 'source');
  anchor(sound.http, 'tokenFile');
  return checked;
}

/** The store of the manifest that is in force from this epoch on. */
export const storeFolder = (directory: string, first: number): string => join(directory, `from-${first}`);

/** The keystore of an era: the last one that came with a successor, else the first. */
export function keystoreFile(
  { keys, successors }: Pick<NodeConfig, 'keys' | 'successors'>,
  era: ConsortiumConfiguration,
): string {
  const files = [...era.earlierEpochs, era.chain.epoch].map((epoch) =>
    join(successors, `${epoch}.keystore.json`),
  );
  return files.findLast((file) => existsSync(file)) ?? keys.keystore!;
}

/** Whether the store of the manifest that begins with this epoch has its log. */
export const hasLog = (directory: string, first: number): boolean =>
  existsSync(join(storeFolder(directory, first), 'log'));
