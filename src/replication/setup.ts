import { decode } from '../crypto/encoding/encoding.js';
import { ConcordatError } from '../crypto/encoding/error.js';
import type { BankSecrets } from '../crypto/keys/keys.js';
import type { Manifest } from '../protocol/config/manifest.js';
import type { Role } from '../protocol/config/roles.js';
import { countingSuite } from '../protocol/signing/counting-suite.js';
import type { Suite } from '../protocol/signing/suite.js';
import { type Authenticator, countedAuthenticator, identityAuthenticator } from './engine/authenticator.js';
import type { EngineError, EngineFactory } from './engine/engine.js';
import { isCertified } from './linear/checkpoints.js';
import { votersOf } from './linear/context.js';
import { linear } from './linear/index.js';
import { type AuditChecks, checkAudit, type VerifiedAudit } from './operations/audit-export.js';
import { pbft } from './pbft/index.js';
import { PBFT_DEFAULTS } from './pbft/settings.js';
import { certificateCodec, isSame, PbftCommittee } from './pbft/statements.js';
import { raft } from './raft/index.js';

/** The engines that there are. */
export const ENGINE_NAMES = ['linear', 'pbft', 'raft'] as const;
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

type PublicKeys = Pick<SetupOptions, 'manifest' | 'suite'>;

const signerFor = ({ manifest, suite }: PublicKeys, purpose: string, secretKey: Uint8Array): Authenticator =>
  identityAuthenticator({ manifest, identity: suite.identity, secretKey, purpose });
/** Without a key: it verifies, and throws when it is asked to sign. */
const verifierFor = (keys: PublicKeys, purpose: string): Authenticator =>
  signerFor(keys, purpose, new Uint8Array(0));
const logPurpose = (engine: string): string => `operations/${engine}/1`;

interface EngineKind {
  create(options: SetupOptions, ms: (usual: number) => number): Pick<ReplicaSetup, 'engine' | 'engineWork'>;
  checkpointVerifier(keys: PublicKeys): AuditChecks['isProven'];
}

const PBFT_TIMEOUTS = ['request', 'prePrepare', 'prepare', 'commit', 'viewChange', 'retransmit'] as const;

const ENGINE_KINDS: Readonly<Record<EngineName, EngineKind>> = {
  linear: {
    create({ manifest, suite, secrets }, ms) {
      const engineWork = { signatures: 0, verifications: 0 };
      const { bls } = countingSuite(suite, engineWork);
      const sign = (digest: Uint8Array): Uint8Array => secrets.use('bls', (key) => bls.sign(key, digest));
      return { engine: linear({ manifest, bls, sign, timeout: ms(5000), heartbeat: ms(1000) }), engineWork };
    },
    checkpointVerifier:
      ({ manifest, suite }) =>
      (checkpoint) =>
        isCertified(votersOf(manifest), suite.bls, checkpoint),
  },
  pbft: {
    create(options, ms) {
      const authenticator = countedAuthenticator(signerFor(options, 'pbft/1', options.secrets.identity));
      const times = Object.fromEntries(PBFT_TIMEOUTS.map((name) => [name, ms(PBFT_DEFAULTS[name])]));
      return { engine: pbft({ authenticator, ...times }), engineWork: authenticator };
    },
    checkpointVerifier:
      (keys) =>
      ({ index, root, proof }) => {
        const certificate = decode(certificateCodec, proof);
        const committee = new PbftCommittee(0, keys.manifest.size, verifierFor(keys, 'pbft/1'));
        return (
          isSame(certificate, { kind: 'checkpoint', view: 0, index, digest: root }) &&
          committee.verifyCertificate(certificate, 'checkpoint')
        );
      },
  },
  raft: {
    create: (_, ms) => ({
      engine: raft({ election: ms(5000), heartbeat: ms(2000) }),
      engineWork: { signatures: 0, verifications: 0 },
    }),
    checkpointVerifier: () => null,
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
    ...ENGINE_KINDS[engine].create(options, (usual) => Math.ceil(usual * pace)),
    index,
    replicas: manifest.size,
    authenticator: signerFor(options, logPurpose(engine), secrets.identity),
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
      ? {
          authenticator: verifierFor(keys, logPurpose(engine)),
          isProven: ENGINE_KINDS[engine].checkpointVerifier(keys),
        }
      : null;
  });
}
