import { decode } from '../../../src/crypto/encoding/encoding.js';
import { lastLostEpoch, logEntryCodec, recoveryLog } from '../../../src/protocol/effects/write-ahead-log.js';
import { BankProcess, type BankProcessOptions, type ProcessStep } from '../../../src/virtual/bank-process.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import { SimulatedStore } from '../../../src/virtual/simulated-store.js';

/** The process of an honest bank that may crash in the middle of a step, and lose its disk. */
export class CrashingBank extends BankProcess {
  /** @param onCrashed is told whether the crash left a partly written entry in the log */
  constructor(
    options: BankProcessOptions,
    private readonly onCrashed: (crash: CrashPoint, isTorn: boolean) => void,
  ) {
    super(options);
  }

  protected override onCrash(effects: ProcessStep, crash: CrashPoint, isTorn: boolean): void {
    if (crash.disk) this.#erase(crash.disk);
    // A real host would lose all outputs, but the checker needs two. It judges the sent messages by whether
    // the core had agreed. It also needs the end of a recovery: once that is in the log, the restarted bank
    // acts on it without reporting it again.
    for (const output of effects.output)
      if (
        (output.type === 'agreed' && effects.send.length > 0) ||
        (output.type === 'recovered' && output.through === this.#lastLostEpoch())
      )
        this.options.onOutput(this.bank.index, output);
    this.onCrashed(crash, isTorn);
  }

  /** Reads from the log until when the restarted bank abstains. Even a torn write may have completed that entry. */
  #lastLostEpoch(): number {
    const codec = logEntryCodec(this.options.manifest.size);
    return lastLostEpoch(this.log.recover().map((entry) => decode(codec, entry)));
  }

  /** Erases everything. See {@link CrashPoint.disk} for the two kinds of loss. */
  #erase(disk: NonNullable<CrashPoint['disk']>): void {
    const { manifest, chain, keepEpochs } = this.options;
    this.log.replace(disk === 'lost' ? recoveryLog(manifest.size) : []);
    this.store = new SimulatedStore(this.log, manifest, chain, keepEpochs);
  }
}
