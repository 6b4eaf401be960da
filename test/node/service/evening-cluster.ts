/** Four simulated nodes that seal every day at 18:30. Idle hours are skipped by moving all wall clocks. */

import type { LogFields } from '../../../src/node/service/logger.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

/** Returns a time in January 2026. */
export const at = (day: number, hour: number, minute = 0): number => Date.UTC(2026, 0, day, hour, minute);

export class EveningCluster extends TableCluster {
  readonly lines: (LogFields & { bank: string; event: string; time: number })[] = [];
  onEvent = (_bank: string, _event: string): void => {};

  constructor(options: ConstructorParameters<typeof TableCluster>[0] = {}) {
    super({
      delta: 1000,
      config: { epochs: { cron: '30 18 * * *', gatherMs: 5000 } },
      onLog: (bank, _, event, fields) => {
        this.lines.push({ ...fields, bank, event, time: this.node(bank).computer.wallTime });
        this.onEvent(bank, event);
      },
      ...options,
    });
  }

  /** Sets all clocks to a little before a time, and lets that time come. */
  async reach(time: number, leadMs = 5000): Promise<void> {
    for (const bank of BANKS) this.node(bank).computer.clockOffset = time - leadMs - this.scheduler.now;
    await this.scheduler.advance(leadMs);
  }

  exportAt(banks: string, value: string): void {
    for (const bank of banks) this.node(bank).write('data.csv', `k,v\n1,${value}\n`);
  }

  /** Waits until these banks have an epoch's result, and returns the banks that it compared. */
  async inputsOf(epoch: number, banks = BANKS): Promise<string> {
    await this.until(banks, (bank) => this.about(bank, epoch));
    const sealed = this.lines.find((line) => line.event === 'epoch sealed' && line.epoch === epoch)!;
    return [...(sealed.inputs as string[])].sort().join('');
  }

  /** Kills a bank just before the first change to its disk for which `isDue` holds. */
  killAt(bank: string, isDue: (path: string) => boolean): void {
    const { computer } = this.node(bank);
    computer.onDiskChange = (path) => {
      if (!isDue(path)) return;
      computer.onDiskChange = () => {};
      computer.crash('kill');
    };
  }
}
