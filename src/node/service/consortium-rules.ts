/** The interface through which the commands that set up a consortium follow the rules of its kind. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Profile } from '../../consortium/manifest/parameters.js';
import type { ProofsMode } from '../../consortium/manifest/proof-terms.js';
import type { Schema } from '../../data/schema/schema-types.js';
import type { ConsortiumTerms } from './consortium-terms.js';
import type { Inspection } from './inspection.js';
import type { Job, JobContext } from './job.js';
import type { Succession } from './reconfiguration.js';

/** The settings with which a consortium is created. */
export interface Settings extends Omit<ConsortiumTerms, 'profile'> {
  readonly profile?: Profile | undefined;
  /**
   * Whether column totals need proofs: `required` or `none`.
   * @defaultValue `none`
   */
  readonly proofs?: ProofsMode | undefined;
  /** The folder of the finished ceremony that made the keys for proofs. */
  readonly ceremony?: string | undefined;
  /**
   * The time allowed to generate and verify proofs, in milliseconds.
   * @defaultValue 180000, and more with more rows or columns
   */
  readonly provingTime?: number | undefined;
  /**
   * The most differing keys that proofs cover. An epoch with more has no totals.
   * @defaultValue 1024
   */
  readonly provenRows?: number | undefined;
  /**
   * The file that says who may submit which operations to the replicated log.
   * @defaultValue unrestricted
   */
  readonly roles?: string | undefined;
}

/** The name of a setting. */
export type SettingName = keyof Settings;

/** The options of a setup that are not settings, and that both commands and programs have. */
export type SetupOptionName =
  'schema' | 'dialect' | 'address' | 'bank' | 'listen' | 'rows' | 'role' | 'lostShare' | 'lostKeys';

/**
 * Formats a setting or an option, with a value if one is given, as the user has to write it. Error messages
 * use it.
 */
export type Spelling = (name: SettingName | SetupOptionName, value?: string) => string;

/** The consortium that is being created. */
export interface NewConsortium {
  readonly schema: Schema;
  /** The banks, in the order in which they will be given to `proposeManifest`. */
  readonly banks: readonly { readonly id: string }[];
  /** The manifest in force, if this is its successor. */
  readonly predecessor?: Manifest | undefined;
  readonly spell: Spelling;
}

/** The members of `consortium.json` that decide what a node does. */
export interface NodeTerms {
  readonly epochs?: object | undefined;
  readonly replication?: { readonly machine?: string | undefined } | undefined;
}

/** The rules of one kind of consortium. Each method that expects something throws `USAGE_INVALID`. */
export interface ConsortiumRules {
  /** Returns whether a consortium with this schema is of this kind. */
  isFor(schema: Schema): boolean;
  readonly succession: Succession;
  /** Whether a node can be given records. */
  readonly takesRecords: boolean;
  /** Returns whether a node with these terms cannot run without records. */
  needsRecords(terms: NodeTerms): boolean;
  /** Checks the settings of a manifest, before anybody signs it. */
  expectSettings?(settings: Settings, consortium: NewConsortium): void;
}

/** The setup of a job that runs beside the main one, if a node's terms turn it on. */
export interface SideJob {
  /** Checks that a node could run the job with these terms, whose paths are resolved. */
  expectNodeTerms(terms: NodeTerms): Promise<void>;
  /** Creates the files that a new node needs in its state folder. */
  createState(directory: string, terms: NodeTerms): void;
  /** Reports what the job lacks in a node's configuration, and returns the function that creates it. */
  inspect(inspection: Inspection): Promise<(context: JobContext) => Job>;
}
