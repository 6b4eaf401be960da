// Runs one epoch among honest banks in one process: a dry run. It creates a consortium with every bank's keys, obtains OPRF
// outputs under the `private` profile, and runs each bank's `EpochMachine` on a virtual network, as the simulator does.
//
// There are no adversaries, crashes or invariant checks here. The simulator in `src/sim` adds those.

import { genesisChain } from '../consortium/manifest/chain.js';
import { countingSuite, type SignatureCounts } from '../consortium/signing/counting-suite.js';
import { decode } from '../crypto/encoding/encoding.js';
import { siblingBases } from '../data/base/base-store.js';
import { nextTurn } from '../data/records/row-loader.js';
import { Bank } from '../protocol/bank.js';
import {
  type BankKeys,
  type Consortium,
  createConsortium,
  drawKeys,
  freshBytes,
  freshKeys,
} from '../protocol/local/consortium.js';
import {
  beginRecord,
  countsAsDelay,
  type EpochRecord,
  endRecord,
  recordDelivery,
  recordOutput,
} from '../protocol/local/epoch-record.js';
import { memoisedSuite } from '../protocol/local/memoised-suite.js';
import type { BankDataset, DryRunSetup } from '../protocol/local/options.js';
import { dryRunProofTerms, ProofHost } from '../protocol/local/proof-host.js';
import { Random } from '../protocol/local/random.js';
import { messageCodec, messageTypeOf } from '../protocol/wire/message-codec.js';
import { INCARNATION_LENGTH } from '../protocol/wire/statements.js';
import { BankProcess } from '../virtual/bank-process.js';
import { gather } from '../virtual/gather.js';
import { synchronousNetwork } from '../virtual/network.js';
import { SharedCall } from '../virtual/shared-call.js';
import { World } from '../virtual/world.js';
import { evaluateLocally } from './local-oprf.js';

/** The virtual links between local banks. They are the simulator's default, so that one seed gives the same seal in both. */
export const LOCAL_NETWORK = synchronousNetwork(50);

/** The time after which an unsealed epoch is given up, in units of Δ plus the proving time. */
const TIME_LIMIT_DELTAS = 2000;
/** The time that messages in flight get to arrive after the last bank has sealed, in Δ. */
const DRAIN_DELTAS = 4;
/** The number of deliveries between two reports of progress. */
export const PROGRESS_EVERY = 25;

/** The wall-clock milliseconds of work after which a dry run returns to the event loop. */
const TURN_MS = 25;

/**
 * The state of a dry run of `reconcile`, as `onProgress` receives it.
 *
 * @category Reconciling
 * @stable
 */
export interface ReconcileProgress {
  /**
   * The current stage. Stages come in this order:
   * - `setup`: the keys and the manifest are created.
   * - `oprf`: banks obtain blinded digests of their records, only under the `private` profile.
   * - `agreement`: banks compare their datasets, and agree on the differences.
   * - `result`: banks compute the result and sign it.
   * - `sealed`: every bank has the seal.
   */
  readonly stage: 'setup' | 'oprf' | 'agreement' | 'result' | 'sealed';
  /** The number of banks. */
  readonly banks: number;
  /** The number of messages delivered so far. The `oprf` stage has a count of its own. */
  readonly messages: number;
}

/** The ways in which a caller observes and stops a dry run. None of them changes its result. */
export interface DryRunControl {
  /** Returns wall-clock milliseconds, to measure proofs and to pace the returns to the event loop. */
  readonly clock: () => number;
  readonly signal?: AbortSignal | undefined;
  /** Receives the error of a reconcile function that has failed for some keys. */
  readonly onError?: ((error: Error) => void) | undefined;
  readonly onProgress?: ((progress: ReconcileProgress) => void) | undefined;
}

/** Returns a function to await between steps. It lets the event loop run now and then, and throws once aborted. */
function pacer({ clock, signal }: DryRunControl): () => Promise<void> {
  let resumedAt = clock();
  return async () => {
    if (clock() - resumedAt >= TURN_MS) {
      await nextTurn();
      resumedAt = clock();
    }
    signal?.throwIfAborted();
  };
}

/**
 * Runs one epoch to its seal, or to the time limit if the banks cannot agree.
 * @throws `OPTION_INVALID`, the reason of the signal, and `FUNCTION_FAILED` if the reconcile function fails as a whole
 */
export async function runLocally(
  setup: DryRunSetup,
  banks: readonly BankDataset[],
  control: DryRunControl,
): Promise<{ readonly consortium: Consortium; readonly record: EpochRecord }> {
  const { schema, faults, prover } = setup;
  const { deltaMs } = LOCAL_NETWORK;
  const pause = pacer(control);
  const report = (stage: ReconcileProgress['stage'], messages: number): void =>
    control.onProgress?.({ stage, banks: banks.length, messages });
  report('setup', 0);
  const random = new Random(setup.seed ?? freshBytes());
  const suite = memoisedSuite(setup.suite);
  const proofs = prover && { prover, clock: control.clock, onProgress: setup.onProgress };
  const founding = random.fork('consortium');
  const keys: BankKeys[] = [];
  for (const { id } of banks) {
    await pause();
    // The seeded generator is predictable, so an unseeded dry run must not derive its keys from it.
    keys.push(
      setup.seed === null ? freshKeys(suite.bls) : drawKeys(suite.bls, founding.fork(`mnemonic/${id}`)),
    );
  }
  const consortium = createConsortium({
    name: schema.name,
    ids: banks.map(({ id }) => id),
    faults,
    schema,
    suite,
    random: founding,
    parameters: { delta: deltaMs, ...setup.manifestParameters },
    keys,
    oprf: setup.oprfLimits,
    proofs: proofs && dryRunProofTerms(proofs, schema, deltaMs),
  });
  const { manifest, secrets } = consortium;
  const plain = banks.map(({ dataset }) => dataset);
  const inputs = setup.oprfLimits
    ? await evaluateLocally(consortium, setup.suite, plain, {
        pause,
        onMessages: (count) => count % PROGRESS_EVERY === 0 && report('oprf', count),
      })
    : { datasets: plain };
  const work = banks.map((): SignatureCounts => ({ signatures: 0, verifications: 0 }));
  const incarnations = random.fork('lives');
  const createBases = siblingBases(manifest);
  const running = beginRecord({ epoch: 0, ...inputs, before: null, work });
  const proofHost = new ProofHost(manifest, proofs, random.fork('proofs'));
  let stage: ReconcileProgress['stage'] = 'agreement';
  let delivered = 0;
  const call = setup.reconcileFunction && new SharedCall(setup.reconcileFunction);
  const processes = secrets.map(
    (secret, index) =>
      new BankProcess({
        create: (stored) =>
          new Bank({
            ...stored,
            manifest,
            index,
            secrets: secret,
            suite: countingSuite(suite, work[index]!),
            incarnation: incarnations.bytes(INCARNATION_LENGTH),
          }),
        manifest,
        chain: genesisChain(manifest),
        bases: createBases(),
        dataset: inputs.datasets[index]!,
        callFunction: call?.request,
        prove: (request) => proofHost.answer(index, request, running.proofCosts[index]!),
        onOutput(bank, output) {
          recordOutput(running, { bank, isHonest: true, delays: world.depthOf(bank) }, output);
          if (output.type !== 'agreed' || stage !== 'agreement') return;
          stage = 'result';
          report(stage, delivered);
        },
      }),
  );
  const codec = messageCodec(banks.length);
  const world: World = new World({
    nodes: processes,
    network: LOCAL_NETWORK,
    random: random.fork('network'),
    label: messageTypeOf,
    countsAsDelay,
    onTrace(event) {
      if (event.kind !== 'deliver') return;
      const { from, label, bytes } = event;
      const proposes = ['draft', 'proposal', 'reproposal'].includes(label);
      recordDelivery(running, { from, isToHonest: true }, proposes ? decode(codec, bytes) : null);
      if (label === 'proof') running.proofCosts[from]!.bytes = bytes.length;
      if (++delivered % PROGRESS_EVERY === 0) report(stage, delivered);
    },
  });
  report('agreement', 0);
  running.barrier = gather(processes, inputs.datasets, LOCAL_NETWORK, random.fork('barrier/0'));
  const until = () => running.finished.size === banks.length;
  const maxTimeMs = TIME_LIMIT_DELTAS * (deltaMs + (manifest.proofs?.provingTime ?? 0));
  while (world.run({ until, maxTimeMs, maxEvents: 1 }) === 'events') {
    await call?.finish(control.signal);
    await pause();
  }
  const failure = call?.error;
  if (failure && failure.detail.failure !== 'key') throw failure;
  if (failure) control.onError?.(failure);
  const tookMs = world.now;
  while (world.run({ maxTimeMs: tookMs + DRAIN_DELTAS * deltaMs, maxEvents: 1 }) === 'events') await pause();
  if (until()) report('sealed', delivered);
  control.signal?.throwIfAborted();
  const record = endRecord(running, {
    complete: until(),
    tookMs,
    traffic: world.traffic,
    work,
    evidence: processes.map(({ bank }) => [...bank.evidence]),
  });
  return { consortium, record };
}
