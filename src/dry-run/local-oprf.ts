import { invariant } from '../consortium/signing/invariant.js';
import type { Suite } from '../consortium/signing/suite.js';
import { OprfElementCache } from '../data/oprf/element-cache.js';
import type { Dataset } from '../data/records/dataset.js';
import type { Consortium } from '../protocol/local/consortium.js';
import type { OprfRecord } from '../protocol/local/epoch-record.js';
import { Random } from '../protocol/local/random.js';
import { oprfTermsOf } from '../protocol/oprf/oprf.js';
import type { OprfOutput, OprfParticipant } from '../protocol/oprf/participant.js';
import { synchronousNetwork } from '../virtual/network.js';
import { OprfProcess } from '../virtual/oprf-process.js';
import { World } from '../virtual/world.js';

/** The limits with which a world takes one event. */
const ONE_EVENT = { maxTimeMs: Number.POSITIVE_INFINITY, maxEvents: 1 };

/**
 * Obtains the OPRF outputs of all datasets by running every bank's OPRF client against every bank's server. A full bucket pays
 * for a whole dataset at the proposed allowance.
 *
 * @param host.pause is awaited between two steps; `host.onMessages` is told the number of messages so far, from 0
 * @returns the datasets with their OPRF outputs, and what the evaluation cost
 */
export async function evaluateLocally(
  consortium: Consortium,
  suite: Suite,
  datasets: readonly Dataset[],
  host: { readonly pause: () => Promise<void>; readonly onMessages: (count: number) => void },
): Promise<{ readonly datasets: Dataset[]; readonly oprf: OprfRecord }> {
  let delivered = 0;
  host.onMessages(delivered);
  const { world, caches } = createWorld(consortium, suite, {
    request: (participant, bank) => participant.request(datasets[bank]!),
    onDeliver: () => host.onMessages(++delivered),
  });
  while (world.run(ONE_EVENT) === 'events') await host.pause();
  const asked = caches.map(({ size }) => size);
  return {
    datasets: datasets.map((dataset, bank) => caches[bank]!.withOprfOutputs(dataset)),
    oprf: {
      asked,
      got: asked,
      days: 0,
      daysWaited: 0,
      volume: world.traffic.total,
      sittingOut: [],
      crashes: 0,
      byzantineOutputs: 0,
      guesses: 0,
      proven: new Map(),
    },
  };
}

/**
 * Returns the transcript that proves the OPRF output of a key's digest. The first bank requests it from servers that have
 * granted nothing yet, so it is never refused for lack of budget.
 */
export function localTranscript(consortium: Consortium, suite: Suite, digest: Uint8Array): Uint8Array {
  let transcript!: Uint8Array;
  const { world } = createWorld(consortium, suite, {
    request: (participant, bank) =>
      bank === 0 && participant.handle({ type: 'transcript-request', id: 0, digest }),
    onOutput(output) {
      if (output.type === 'transcript') transcript = output.result as Uint8Array;
    },
  });
  while (world.run(ONE_EVENT) === 'events');
  return transcript;
}

/** The requests of the banks, and the ways to observe them. */
interface Exchange {
  request(participant: OprfParticipant, bank: number): void;
  onOutput?(output: OprfOutput): void;
  onDeliver?(): void;
}

/** Creates every bank's OPRF process, with full buckets and no elements. A wait for tokens would never end, so it throws. */
function createWorld({ manifest, secrets, shares }: Consortium, suite: Suite, exchange: Exchange) {
  const caches = secrets.map(() => new OprfElementCache(oprfTermsOf(manifest).commitments[0]!));
  const nodes = secrets.map(
    (secret, bank) =>
      new OprfProcess({
        party: { manifest, bank, secrets: secret, identity: suite.identity, now: 0 },
        share: shares![bank]!,
        storage: { cache: caches[bank]!, counts: null },
        group: suite.ristretto,
        request: (participant) => exchange.request(participant, bank),
        onOutput(output) {
          invariant(output.type !== 'waiting', 'the allowances of a dry run pay for its datasets');
          exchange.onOutput?.(output);
        },
      }),
  );
  const world = new World({
    nodes,
    network: synchronousNetwork(0),
    random: new Random(0),
    label: () => 'oprf',
    onTrace: ({ kind }) => kind === 'deliver' && exchange.onDeliver?.(),
  });
  return { world, caches };
}
