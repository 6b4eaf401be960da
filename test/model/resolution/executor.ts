/** One executor of four with the production `FunctionCertifier` and log, on a real seal. Signatures are simulated. */

import { Outbox } from '../../../src/consortium/machine/effects.js';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { statementDigest } from '../../../src/consortium/signing/statement.js';
import { concatBytes, equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import {
  type LogEntry,
  logEntryCodec,
  WriteAheadLog,
} from '../../../src/protocol/effects/write-ahead-log.js';
import { inputOf, resultOf } from '../../../src/protocol/model/outcome/function-call.js';
import { reconcileByRules } from '../../../src/protocol/model/outcome/outcome.js';
import type { ReconcileRequest } from '../../../src/protocol/model/outcome/request.js';
import { answerSalt, callOf, resolveOutcome } from '../../../src/protocol/model/outcome/resolution.js';
import { type ResolutionClaim, resolutionStatement } from '../../../src/protocol/model/seal/resolution.js';
import { FunctionCertifier } from '../../../src/protocol/steps/resolve/function-certifier.js';
import type { EpochContext } from '../../../src/protocol/steps/shared/context.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { calm } from '../../campaign/epochs/calm-scenario.js';
import { networkOf } from '../../campaign/epochs/draw-scenario.js';
import { datasetsOf, idsOf } from '../../campaign/epochs/inputs.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';

export type SealedEpoch = Awaited<ReturnType<typeof sealEpoch>>;

/** Seals an epoch with one disputed key and no resolution, and prepares three different outputs for it. */
export async function sealEpoch(banks = 4) {
  const { suite, keysOf } = (await loadCryptography({ hasRealVrf: true }))();
  const scenario = { ...calm, banks, records: 1, divergence: 0, disputed: 1 };
  const { schema, datasets } = datasetsOf(scenario, 0);
  let request!: ReconcileRequest;
  const simulation = new SimulatedConsortium({
    schema,
    banks: idsOf(banks).map((id, i) => ({ id, dataset: datasets[i]! })),
    faults: 1,
    adversaries: new Map(),
    network: networkOf(scenario),
    suite,
    seed: 1,
    keys: idsOf(banks).map(keysOf),
    parameters: { statistics: 'none', reconcileFunction: { name: 'model', version: 1, timeLimitMs: 1000 } },
    callFunction: () => ({ after: 0, take: () => 'error' }),
    onOutput(_, output) {
      if (output.type === 'reconcile-by-rules') request = output.request;
    },
  });
  const { seal } = simulation.runEpoch().sealed[0]!;
  const { manifest, secrets } = simulation.consortium;
  const computed = { request, outcome: reconcileByRules(request) };
  const call = callOf(0, computed);
  const { disputes } = inputOf(call, computed.outcome.base, new AbortController().signal);
  const outputs = ['X', 'Y', 'Z'].map((beneficiary) => {
    const rows = disputes.map(({ key }) => ({ row: { ...key, beneficiary } }));
    const answer = resultOf(schema, call, rows).answer as Uint8Array;
    const { root, totals } = resolveOutcome(computed, answer);
    const output = concatBytes(answerSalt(computed.outcome), answer);
    return {
      answer,
      output,
      claim: { root, digest: hash('resolution', output), unresolved: totals.unresolved },
    };
  });
  /** Returns a bank's vote for the resolution of the seal with this root. */
  const voteOf = (bank: number, claim: ResolutionClaim, root = seal.root) => {
    const digest = statementDigest(manifest.consortiumId, resolutionStatement(0, root, claim));
    const signature = secrets[bank]!.use('bls', (key) => suite.bls.sign(key, digest));
    return { type: 'resolution-vote', epoch: 0, vote: { claim, signature }, failure: null } as const;
  };
  const certificateOf = (signers: number[], claim: ResolutionClaim, root = seal.root) => ({
    claim,
    signers,
    signature: suite.bls.aggregate(signers.map((bank) => voteOf(bank, claim, root).vote.signature)),
  });
  const codec = logEntryCodec(banks);
  return {
    manifest,
    chain: genesisChain(manifest),
    secrets,
    suite,
    seal,
    computed,
    outputs,
    voteOf,
    certificateOf,
    codec,
  };
}

/** The message of an executor whose function has thrown. */
export const FAILED: MessageOf<'resolution-vote'> = {
  type: 'resolution-vote',
  epoch: 0,
  vote: null,
  failure: 'error',
};

/** One life of a bank, from the moment at which it has the seal. No rate limit applies. */
export class Executor {
  readonly certifier: FunctionCertifier;
  readonly #outbox = new Outbox<Output>();
  readonly #sent: { readonly to: number | 'all'; readonly message: Message }[] = [];
  readonly #loopback: MessageOf<'resolution-vote'>[] = [];

  constructor(
    private readonly epoch: SealedEpoch,
    readonly self: number,
    log: readonly LogEntry[] = [],
    public isOvertaken = false,
  ) {
    const { manifest, suite, chain, secrets, seal } = epoch;
    const outbox = this.#outbox;
    const { consortiumId, size } = manifest;
    const wal = new WriteAheadLog({ banks: size, consortiumId, secrets: secrets[self]!, suite, outbox });
    for (const entry of log) wal.restore(entry);
    const sender = {
      send: (to: number, message: Message) => this.#sent.push({ to, message }),
      respond: (to: number, message: Message) => this.#sent.push({ to, message }),
      broadcast: (message: MessageOf<'resolution-vote'>) => {
        this.#sent.push({ to: 'all', message });
        this.#loopback.push(message);
      },
    };
    const context = {
      manifest,
      suite,
      chain,
      self,
      outbox,
      wal,
      sender,
      rateLimiter: { take: () => true },
      observe() {},
      isOvertaken: () => this.isOvertaken,
    };
    this.certifier = new FunctionCertifier(context as unknown as EpochContext, seal);
    this.certifier.begin(log);
  }

  /** Gives the certifier an input and then its own messages. Returns the effects since the last step. */
  step(input: (certifier: FunctionCertifier, bank: Executor) => void = () => {}) {
    input(this.certifier, this);
    for (let own = this.#loopback.shift(); own; own = this.#loopback.shift())
      this.certifier.onVote(this.self, own);
    const { persist, output } = this.#outbox.take();
    return {
      logged: persist.map((entry) => decode(this.epoch.codec, entry)),
      output,
      sent: this.#sent.splice(0),
    };
  }

  /** Returns the output that the bank serves for a digest, or undefined. */
  serves(digest: Uint8Array): Uint8Array | undefined {
    const [reply] = this.step((certifier) =>
      certifier.onRequest(1, { type: 'resolution-request', epoch: 0, digest }),
    ).sent;
    return reply?.message.type === 'resolution-output' ? reply.message.output : undefined;
  }

  /** Returns the place of a digest among the epoch's outputs, or −1. */
  placeOf(digest: Uint8Array | null | undefined): number {
    return digest ? this.epoch.outputs.findIndex(({ claim }) => equalBytes(claim.digest, digest)) : -1;
  }
}
