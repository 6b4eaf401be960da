/**
 * Configures a replica for a consortium: picks the engine by name, derives its keys and domains from the
 * manifest, and verifies the audit logs of such replicas.
 */

import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS } from '../../../consortium/manifest/parameters.js';
import type { Role } from '../../../consortium/manifest/roles.js';
import type { SignatureCounts } from '../../../consortium/signing/counting-suite.js';
import { countingSuite } from '../../../consortium/signing/counting-suite.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { choiceOption, expectKnownOptions } from '../../../data/option-error.js';
import { type Authenticator, countingAuthenticator, identityAuthenticator } from './engine/authenticator.js';
import type { EngineFactory } from './engine/engine.js';
import { isCertified } from './linear/checkpoints.js';
import { votersOf } from './linear/context.js';
import { verifyLinearProof } from './linear/evidence.js';
import { linear } from './linear/linear.js';
import { type AuditChecks, checkAudit, type VerifiedAudit } from './operations/audit-export.js';
import type { LogConfiguration } from './operations/configuration.js';
import { isSignedByQuorum } from './pbft/checkpoints.js';
import { PBFT_DEFAULTS } from './pbft/context.js';
import { pbft } from './pbft/pbft.js';
import { PbftCommittee, verifyPbftProof } from './pbft/statements.js';
import { raft } from './raft/raft.js';

/** The names of the built-in engines. */
export const ENGINE_NAMES: readonly EngineName[] = ['linear', 'pbft', 'raft'];
/**
 * The consensus protocol that orders the operations.
 *
 * - `linear` tolerates fewer than a third of Byzantine banks, with a linear number of messages and BLS
 *   certificates.
 * - `pbft` tolerates the same, with two message delays fewer and a quadratic number of messages (Castro and
 *   Liskov, 1999).
 * - `raft` tolerates fewer than half of crashed banks, and **no** Byzantine one (Ongaro and Ousterhout,
 *   2014).
 * @category Running a replica
 * @experimental
 */
export type EngineName = 'linear' | 'pbft' | 'raft';

/** The options of {@link replicaSetup}: one bank of a consortium. */
export interface SetupOptions {
  /** The verified manifest. */
  readonly manifest: Manifest;
  /** The manifests under which the log ran before this one, oldest first. Default: none. */
  readonly predecessors?: readonly Manifest[];
  /** The cryptographic suite. */
  readonly suite: Suite;
  /** The bank's index in the manifest. */
  readonly index: number;
  /** The bank's secret keys. */
  readonly secrets: BankSecrets;
  /** A multiplier for the engine's timeouts, whose defaults suit a wide-area network. Default: 1. */
  readonly pace?: number;
}

/**
 * The replica options that follow from a manifest. The host adds the state machine, the store and the links.
 */
export interface ReplicaSetup {
  /** The engine, configured with this bank's keys. */
  readonly engine: EngineFactory;
  /** This bank's index. */
  readonly index: number;
  /** The number of replicas, n. */
  readonly replicas: number;
  /**
   * Signs batches and audit exports. Its signatures are bound to the operations log of this engine, so they
   * are valid neither as an engine's votes nor in a log on another engine.
   */
  readonly authenticator: Authenticator;
  /** The id of the log's first manifest, which identifies the log through all reconfigurations. */
  readonly consortium: Uint8Array;
  /** The manifest's banks and its predecessors. */
  readonly configuration: LogConfiguration;
  /** The manifest's roles, or null. */
  readonly roles: readonly Role[] | null;
  /** The numbers of signatures that the engine has made and verified so far. An aggregate counts once. */
  readonly engineWork: { readonly signatures: number; readonly verifications: number };
}

/** Returns the multiplier for the engines' timeouts that follows from a manifest's Δ. */
export const paceOf = (manifest: Manifest): number => manifest.parameters.delta / DEFAULT_PARAMETERS.delta;

/** The time for which the linear engine waits for a leader before it replaces it, at a pace of 1. */
export const LINEAR_TIMEOUT_MS = 5000;

type PublicKeys = Pick<SetupOptions, 'manifest' | 'suite'>;

const signerFor = (
  { manifest, suite }: PublicKeys,
  purpose: string,
  secrets: BankSecrets | null,
): Authenticator => identityAuthenticator({ manifest, identity: suite.identity, secrets, purpose });
/** Creates an authenticator without a secret key. It verifies, and throws if asked to sign. */
const verifierFor = (keys: PublicKeys, purpose: string): Authenticator => signerFor(keys, purpose, null);
const logPurpose = (engine: string): string => `operations/${engine}/1`;

interface EngineKind {
  create(options: SetupOptions, ms: (usual: number) => number, engineWork: SignatureCounts): EngineFactory;
  checkpointVerifier(keys: PublicKeys): AuditChecks['isProven'];
  /** Returns the index of the replica that the proof shows to be faulty, or null. */
  provenFaulty(keys: PublicKeys, proof: Uint8Array): number | null;
}

const PBFT_TIMEOUTS = ['request', 'prePrepare', 'prepare', 'commit', 'viewChange', 'retransmit'] as const;

const ENGINE_KINDS: Readonly<Record<EngineName, EngineKind>> = {
  linear: {
    create({ manifest, suite, secrets }, ms, engineWork) {
      const { bls } = countingSuite(suite, engineWork);
      const sign = (digest: Uint8Array): Uint8Array => secrets.use('bls', (key) => bls.sign(key, digest));
      return linear({ manifest, bls, sign, timeout: ms(LINEAR_TIMEOUT_MS), heartbeat: ms(1000) });
    },
    checkpointVerifier:
      ({ manifest, suite }) =>
      (checkpoint) =>
        isCertified(votersOf(manifest), suite.bls, checkpoint),
    provenFaulty: ({ manifest, suite }, proof) => verifyLinearProof({ manifest, bls: suite.bls }, proof),
  },
  pbft: {
    create(options, ms, engineWork) {
      const authenticator = countingAuthenticator(signerFor(options, 'pbft/1', options.secrets), engineWork);
      const times = Object.fromEntries(PBFT_TIMEOUTS.map((name) => [name, ms(PBFT_DEFAULTS[name])]));
      return pbft({ authenticator, ...times });
    },
    checkpointVerifier: (keys) => (checkpoint) =>
      isSignedByQuorum(new PbftCommittee(0, keys.manifest.size, verifierFor(keys, 'pbft/1')), checkpoint),
    provenFaulty: (keys, proof) => verifyPbftProof(proof, verifierFor(keys, 'pbft/1'))?.replica ?? null,
  },
  raft: {
    create: (_, ms) => raft({ election: ms(5000), heartbeat: ms(2000) }),
    checkpointVerifier: () => null,
    provenFaulty: () => null,
  },
};

function configurationOf(
  engine: EngineName,
  { manifest, predecessors = [], suite }: Pick<SetupOptions, 'manifest' | 'predecessors' | 'suite'>,
): LogConfiguration {
  return {
    id: manifest.consortiumId,
    banks: manifest.banks.map(({ id }) => id),
    quorum: manifest.quorum,
    predecessors: predecessors.map((each) => ({
      id: each.consortiumId,
      isProven: ENGINE_KINDS[engine].checkpointVerifier({ manifest: each, suite }),
    })),
  };
}

/**
 * Returns the options for one bank's replica on the named engine. Run at most one log per engine under a
 * manifest, because signatures from two such logs would be valid in both.
 * @throws `EngineError` `ENGINE_OPTION`
 */
export function replicaSetup(engine: EngineName, options: SetupOptions): ReplicaSetup {
  const { manifest, index, secrets, pace = 1 } = options;
  const engineWork = { signatures: 0, verifications: 0 };
  return {
    engine: ENGINE_KINDS[engine].create(options, (usual) => Math.ceil(usual * pace), engineWork),
    engineWork,
    index,
    replicas: manifest.size,
    authenticator: signerFor(options, logPurpose(engine), secrets),
    consortium: (options.predecessors?.[0] ?? manifest).consortiumId,
    configuration: configurationOf(engine, options),
    roles: manifest.body.roles ?? null,
  };
}

/**
 * Verifies an audit export of replicas that {@link replicaSetup} configured, using only the manifest. See
 * {@link checkAudit}.
 * @param manifest the manifest under which the log was exported
 * @param predecessors the log's earlier manifests, oldest first. The export proves that each closed the log
 * for the next.
 * @throws `AuditExportError`, `AuditError`, or an encoding error
 */
export function verifyAuditDocument(
  json: unknown,
  manifest: Manifest,
  suite: Suite,
  predecessors: readonly Manifest[] = [],
): VerifiedAudit {
  const keys = { manifest, suite };
  return checkAudit(json, (predecessors[0] ?? manifest).consortiumId, (name) => {
    const engine = ENGINE_NAMES.find((each) => each === name);
    return engine
      ? {
          authenticator: verifierFor(keys, logPurpose(engine)),
          isProven: ENGINE_KINDS[engine].checkpointVerifier(keys),
          configuration: configurationOf(engine, { ...keys, predecessors }),
        }
      : null;
  });
}

/**
 * Verifies an exported audit log offline: the exporter's signature, the hash chain of the records, and the
 * checkpoint at which they end. Before you rely on it, check `certified` and `complete`: an export verifies
 * even if it lacks the beginning of the log, and one from a Raft log rests on the exporter's word alone.
 *
 * @param manifest the manifest under which the log was exported
 * @param document untrusted parsed JSON
 * @param options `predecessors` are the earlier manifests of the log, oldest first
 * @throws an `AUDIT_…` code, or an encoding error
 * @category Auditing
 * @experimental
 */
export async function verifyAuditLog(
  manifest: Manifest,
  document: unknown,
  options: { readonly predecessors?: readonly Manifest[] } = {},
): Promise<VerifiedAudit> {
  expectKnownOptions(options, { predecessors: true });
  return verifyAuditDocument(document, manifest, await loadSuite(), options.predecessors);
}

/**
 * Verifies offline the `proof` of a replica's `evidence` event: that a bank signed two conflicting votes. A
 * proof does not show intent, because a bank that lost its log may do the same. Raft signs no votes, so it
 * has no proofs.
 *
 * @returns the name of the faulty bank, or null if the bytes prove nothing under this manifest and engine
 * @throws `OPTION_INVALID` for an unknown engine
 * @category Auditing
 * @experimental
 */
export async function verifyReplicaEvidence(
  manifest: Manifest,
  engine: EngineName,
  proof: Uint8Array,
): Promise<string | null> {
  const kind = ENGINE_KINDS[choiceOption('engine', engine, ENGINE_NAMES)];
  const index = kind.provenFaulty({ manifest, suite: await loadSuite() }, proof);
  return index === null ? null : manifest.banks[index]!.id;
}
