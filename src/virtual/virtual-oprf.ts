import type { StepEffects } from '../consortium/machine/effects.js';
import { DAY_MS } from '../consortium/manifest/oprf-terms.js';
import type { Suite } from '../consortium/signing/suite.js';
import { OprfElementCache } from '../data/oprf/element-cache.js';
import type { Dataset } from '../data/records/dataset.js';
import { runOprfJob } from '../protocol/bank/oprf/effects.js';
import { OPRF_BATCH_SIZE } from '../protocol/bank/oprf/messages.js';
import { type OprfOutput, OprfParticipant } from '../protocol/bank/oprf/participant.js';
import type { Consortium } from './consortium.js';
import type { CrashPoint } from './process.js';

/** The OPRF state that survives a crash of a bank's host. */
export interface OprfStorage {
  readonly cache: OprfElementCache;
  counts: Uint8Array | null;
  /** The inputs of the batches that may have been charged. */
  begun: Uint8Array[];
}

/** Returns the storage of a bank with full buckets and no elements. */
export const emptyOprfStorage = ({ manifest }: Consortium): OprfStorage => ({
  cache: new OprfElementCache(manifest.oprf!.commitments[0]!),
  counts: null,
  begun: [],
});

/** The settings that all {@link VirtualOprf}s of a consortium share. */
interface OprfSettings {
  readonly consortium: Consortium;
  readonly suite: Suite;
  readonly batchSize?: number | undefined;
  /** The current day, from 0. Budgets refill only when it changes. */
  readonly day?: number;
}

const instantOf = ({ day = 0 }: OprfSettings) => ({ wall: day * DAY_MS, elapsed: day * DAY_MS });

/** The OPRF part of a virtual bank's `EpochMachine`. Its cryptographic jobs and its writes take no time. */
export class VirtualOprf extends OprfParticipant {
  /** The crash that a scenario has planned for the current step. */
  crash: CrashPoint | undefined;

  constructor(
    private readonly settings: OprfSettings,
    protected readonly bank: number,
    readonly storage = emptyOprfStorage(settings.consortium),
  ) {
    const { consortium, suite, batchSize = OPRF_BATCH_SIZE } = settings;
    super({
      ...storage,
      manifest: consortium.manifest,
      bank,
      secrets: consortium.secrets[bank]!,
      share: consortium.shares![bank]!,
      identity: suite.identity,
      batchSize,
      now: instantOf(settings),
      begun: () => storage.begun,
    });
  }

  override advance(): void {
    super.advance(instantOf(this.settings));
  }

  /** Also accepts records that have their outputs already. */
  override withOutputs(records: Dataset): Dataset | null {
    return records.oprf ? records : super.withOutputs(records);
  }

  /** Returns the effects so far, with those of the jobs among them, and stores what must survive a crash. */
  override take(): StepEffects<OprfOutput> {
    const steps = [super.take()];
    for (const { persist, output } of steps) {
      this.storage.counts = persist.at(-1) ?? this.storage.counts;
      for (const each of output) {
        if (each.type === 'begun') this.storage.begun.push(each.inputs);
        if (each.type !== 'job') continue;
        const result = runOprfJob(this.settings.suite.ristretto, each.job);
        this.handle({ type: 'job-done', id: each.id, result });
        steps.push(super.take());
      }
    }
    return {
      persist: [],
      send: steps.flatMap(({ send }) => send),
      timers: steps.flatMap(({ timers }) => timers),
      output: steps.flatMap(({ output }) => output),
    };
  }
}

/**
 * Returns the transcript that proves the OPRF output of a key's digest. The first bank requests it from
 * servers that have granted nothing yet, so it is never refused for lack of budget.
 */
export function localTranscript(consortium: Consortium, suite: Suite, digest: Uint8Array): Uint8Array {
  const banks = consortium.secrets.map((_, bank) => new VirtualOprf({ consortium, suite }, bank));
  banks[0]!.handle({ type: 'transcript-request', id: 0, digest });
  const steps = [{ from: 0, ...banks[0]!.take() }];
  for (const { from, send } of steps) {
    for (const { to, bytes } of send) {
      banks[to]!.receive(from, bytes);
      steps.push({ from: to, ...banks[to]!.take() });
    }
  }
  const outputs = steps.flatMap(({ output }) => output);
  return outputs.find((output) => output.type === 'transcript')!.result as Uint8Array;
}
