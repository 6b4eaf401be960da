import type { VoteRoute } from '../../../src/consortium/consensus/committee.js';
import {
  genesisCommitment,
  Manifest,
  type ManifestBody,
  manifestDigest,
} from '../../../src/consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS } from '../../../src/consortium/manifest/parameters.js';
import { PROTOCOL_VERSION } from '../../../src/consortium/manifest/protocol-version.js';
import { uint64 } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { BankSecrets, publicKeys } from '../../../src/crypto/keys/keys.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';
import { withVoteRoute } from '../epochs/routes.js';
import type { simulatedSuite } from './signatures.js';

/** A consortium for consensus on opaque values, with simulated signatures. */
export interface ConsensusConsortium {
  readonly manifest: Manifest;
  readonly secrets: readonly BankSecrets[];
  readonly suite: ReturnType<typeof simulatedSuite>;
}

/** Creates a consortium of this size. The result is deterministic. */
export function consensusConsortium(
  suite: ConsensusConsortium['suite'],
  banks: number,
  faults: number,
  delta: number,
  votes?: VoteRoute,
  { schema = PAYMENTS, names = [] }: { readonly schema?: Schema; readonly names?: readonly string[] } = {},
): ConsensusConsortium {
  const random = new Random(`engine/${banks}`);
  const secrets = Array.from({ length: banks }, () => {
    const draw = (): Uint8Array => random.bytes(32);
    return new BankSecrets({ bls: draw(), identity: draw(), vrf: draw(), x25519: draw(), vault: draw() });
  });
  const publicKey = (suite.identity as unknown as { publicKey(secret: Uint8Array): Uint8Array }).publicKey;
  const body: ManifestBody = {
    protocol: PROTOCOL_VERSION,
    name: 'engine',
    faults,
    schema,
    parameters: { ...DEFAULT_PARAMETERS, delta },
    dryRun: true,
    banks: secrets.map((secret, i) => {
      const share = hash('simulation', uint64(i));
      const { vrf, x25519 } = publicKeys(suite.bls, secret);
      const id = names[i] ?? `bank-${i}`;
      return {
        id,
        bls: suite.bls.publicKey(secret.bls),
        possession: suite.bls.provePossession(secret.bls),
        identity: publicKey(secret.identity),
        vrf,
        x25519,
        genesisCommitment: genesisCommitment(id, share),
        genesisShare: share,
      };
    }),
  };
  const digest = manifestDigest(body);
  const signatures = secrets.map(({ identity }) => suite.identity.sign(identity, digest));
  return { manifest: withVoteRoute(Manifest.assemble(body, signatures, suite), votes), secrets, suite };
}
