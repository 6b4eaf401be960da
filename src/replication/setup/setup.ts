import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import type { Role } from '../../protocol/consortium/roles.js';
import type { Suite } from '../../protocol/statements/suite.js';
import { type Authenticator, identityAuthenticator } from '../engine/authenticator.js';
import type { EngineError, EngineFactory } from '../engine/engine.js';
import { type AuditChecks, checkAudit, type VerifiedAudit } from '../operations/audit-export.js';
import { raft } from '../raft/index.js';

/** The engines that there are. */
export const ENGINE_NAMES = ['raft'] as const;
/** One of {@link ENGINE_NAMES}. */
export type EngineName = (typeof ENGINE_NAMES)[number];

/** One bank of a consortium. */
export interface SetupOptions {
  /** Verified. */
  readonly manifest: Manifest;
  /** The cryptography. */
  readonly suite: Suite;
  /** Of the bank in the manifest. */
  readonly index: number;
  /** The bank's keys. */
  readonly secrets: BankSecrets;
  /** Factor on the engine's timeouts, which suit a wide-area network; 1 by default. */
  readonly pace?: number;
}

/** The options of a replica that follow from a manifest: a host adds state machine, store and links. */
export interface ReplicaSetup {
  /** With this bank's keys. */
  readonly engine: EngineFactory;
  /** Of this bank. */
  readonly index: number;
  /** n. */
  readonly replicas: number;
  /** For batches and exports. What it signs holds for no engine, nor in the log of another one. */
  readonly authenticator: Authenticator;
  /** The manifest's digest. */
  readonly consortium: Uint8Array;
  /** The manifest's. */
  readonly roles: readonly Role[] | null;
  /** Signatures that the engine has made and checked so far; an aggregate counts once. */
  readonly engineWork: { readonly signatures: number; readonly verifications: number };
}

type Public = Pick<SetupOptions, 'manifest' | 'suite'>;

const signing = ({ manifest, suite }: Public, purpose: string, secretKey: Uint8Array): Authenticator =>
  identityAuthenticator({ manifest, identity: suite.identity, secretKey, purpose });
const checking = (keys: Public, purpose: string): Pick<Authenticator, 'verify'> =>
  signing(keys, purpose, new Uint8Array(0));
const logPurpose = (engine: string): string => `operations/${engine}/1`;

interface Kind {
  make(options: SetupOptions, ms: (usual: number) => number): Pick<ReplicaSetup, 'engine' | 'engineWork'>;
  proof(keys: Public): AuditChecks['isProven'];
}

const KINDS: Readonly<Record<EngineName, Kind>> = {
  raft: {
    make: (_, ms) => ({
      engine: raft({ election: ms(5000), heartbeat: ms(2000) }),
      engineWork: { signatures: 0, verifications: 0 },
    }),
    proof: () => null,
  },
};

/**
 * One bank's replica on the engine of this name. A manifest has one log an engine: signatures of two would hold in both.
 * @throws `EngineError` `ENGINE_OPTION`
 */
export function replicaSetup(engine: EngineName, options: SetupOptions): ReplicaSetup {
  if (!ENGINE_NAMES.includes(engine))
    throw new ConcordatError<EngineError>(
      { code: 'ENGINE_OPTION', option: 'engine' },
      `the engine is none of ${ENGINE_NAMES.join(', ')}`,
    );
  const { manifest, index, secrets, pace = 1 } = options;
  return {
    ...KINDS[engine].make(options, (usual) => Math.ceil(usual * pace)),
    index,
    replicas: manifest.size,
    authenticator: signing(options, logPurpose(engine), secrets.identity),
    consortium: manifest.consortiumId,
    roles: manifest.body.roles ?? null,
  };
}

/**
 * {@link checkAudit} for the log of replicas that {@link replicaSetup} made: it takes nothing but the manifest.
 * @throws `AuditExportError`, `AuditError`, or an encoding error
 */
export function verifyAuditDocument(json: unknown, manifest: Manifest, suite: Suite): VerifiedAudit {
  const keys = { manifest, suite };
  return checkAudit(json, manifest.consortiumId, (name) => {
    const engine = ENGINE_NAMES.find((each) => each === name);
    return engine
      ? { authenticator: checking(keys, logPurpose(engine)), isProven: KINDS[engine].proof(keys) }
      : null;
  });
}
