// Puts seals together and signs them, without running an epoch.

import { type ChainState, genesisChain, leaderOf } from '../../../src/consortium/manifest/chain.js';
import { seedVrfInput } from '../../../src/protocol/model/draft/new-view.js';
import { executorsOf, type Seal } from '../../../src/protocol/model/seal/seal.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import { bytesOf, range, signSeal, suite, valueOfSeal } from '../signing.js';
import { infinity } from './describe.js';

export type SealChanges = Partial<Omit<Seal, 'header' | 'commit'>> & {
  header?: Partial<Seal['header']>;
  commit?: Partial<Seal['commit']>;
};

export const UNSIGNED = infinity(96);
export const ascending = (banks: readonly number[]) => banks.toSorted((a, b) => a - b);

/** Signs the next seal of a chain with these changes. The digests that a verifier cannot open are arbitrary. */
export function sealOf(
  consortium: Consortium,
  changes: SealChanges = {},
  chain: ChainState = genesisChain(consortium.manifest),
): Seal {
  const { manifest, secrets } = consortium;
  const slot = changes.header?.slot ?? { view: 0, index: 0 };
  const leader = secrets[leaderOf(chain, slot.view)]!;
  const header = {
    epoch: chain.epoch,
    slot,
    parent: chain.parent,
    schedule: chain.schedule,
    vrfProof: leader.use('vrf', (key) => suite.vrf.prove(key, seedVrfInput(manifest, chain, slot.view))),
    inputs: range(manifest.size),
    includedByRequest: [],
    commonRoot: bytesOf('common root'),
    commonRecords: 200,
    tableDigest: bytesOf('table'),
    commitmentsDigest: bytesOf('commitments'),
    symbolsDigest: bytesOf('symbols'),
    ...changes.header,
  };
  const { agreed = { holdings: [], summed: [] } } = changes;
  return signSeal(consortium, {
    consortiumId: manifest.consortiumId,
    agreed,
    root: bytesOf('root'),
    base: { root: bytesOf('base'), leaves: 205, rows: 204 },
    totals: { unanimous: 200, settled: 4, disputed: 2, unvouched: 1, unresolved: 2 },
    unopened: header.inputs.map(() => 0),
    executors: ascending(executorsOf(header, manifest.quorum)),
    signature: UNSIGNED,
    ...changes,
    header,
    commit: {
      phase: 'commit',
      epoch: header.epoch,
      slot,
      value: valueOfSeal({ header, agreed }),
      attested: false,
      signers: range(manifest.size).slice(-manifest.quorum),
      signature: UNSIGNED,
      ...changes.commit,
    },
  });
}

export const slices = (dealers: number[], summed: number[] = []) => ({
  agreed: { holdings: dealers.map((dealer) => ({ dealer, root: bytesOf(`slices ${dealer}`) })), summed },
});
export const resolvedBy = (signers: number[], root = bytesOf('resolved')) => ({
  resolution: {
    claim: { root, digest: bytesOf('answer'), unresolved: 1 },
    signers,
    signature: UNSIGNED,
  },
});

/** Returns the banks at these places of the first schedule. */
export const leaders = ({ manifest }: Consortium, from: number, to: number) =>
  ascending(genesisChain(manifest).schedule.slice(from, to));
