import type { ProofSystem } from '../../../node/service/proof-system.js';

/** The Groth16 prover and its ceremony. A running node needs only the first, so each is imported on use. */
export const GROTH16: ProofSystem = {
  openProver: async (options) => (await import('../index.js')).openProver(options),
  verifyCeremony: async (options, banks) =>
    (await import('../ceremony/ceremony.js')).verifyCeremony(options, banks),
};
