// The fixture `service.zip` has two banks that programs have set up and changed, and that compare the previous day's payments
// each evening. Their folders have the records of attempts and of missed days. Both the script that makes a release's folder
// and the tests use this file.

import { readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineSchema } from '../../src/index.js';
import {
  type BankHandle,
  type ChangeConsortiumOptions,
  changeConsortium,
  createConsortium,
  createKeys,
  createNextKeys,
  type SetupStatus,
  withdrawConsent,
} from '../../src/node/index.js';
import { timeSource } from '../../src/system/time.js';
import { changeTerms, memoryExchange, openBanks, PASSWORD } from './banks.js';

export const SERVICE_BANKS = ['upper', 'lower'];

const PAYMENTS = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  asOf: 'booked',
  fields: { id: { type: 'integer' }, booked: { type: 'date' } },
});

/** The change that each recorded attempt asks for. Tests repeat these calls in every release's folders, so never alter one. */
export const ATTEMPTS = {
  /** The first manifest had this term already. */
  needless: { terms: { maxDifferences: 1000 } },
  /** It put the second manifest in force. */
  finished: { terms: { maxDifferences: 2000 } },
  /** Both banks consented, and then withdrew. */
  withdrawn: { terms: { maxDifferences: 3000 } },
} as const;

/** The programs of both banks, whose folders are in one folder. */
export class Service {
  readonly #exchange = memoryExchange();

  constructor(private readonly folder: string) {}

  node(bank: string) {
    return { config: join(this.folder, bank, 'node.json'), password: PASSWORD };
  }

  /** Makes a bank's start-up calls, with the options that set it up. */
  async setUp(bank: string, attempt = 'first') {
    const own = (name: string) => ({ bank: name, folder: join(this.folder, name), password: PASSWORD });
    const banks = [];
    for (const name of SERVICE_BANKS) {
      banks.push({ bank: name, fingerprint: await createKeys({ ...own(name), kdfCost: 10 }) });
    }

    return createConsortium({
      ...own(bank),
      exchange: this.#exchange,
      attempt,
      banks,
      schema: PAYMENTS,
      terms: { profile: 'shared', ...ATTEMPTS.needless.terms },
      epochs: { cron: '0 12 * * *' },
    });
  }

  change(bank: string, attempt: string, options: Partial<ChangeConsortiumOptions>) {
    return changeConsortium({ ...this.node(bank), exchange: this.#exchange, attempt, ...options });
  }

  /**
   * Runs both banks on an evening of March 2026, until they have sealed the epoch that is due and `work` has ended.
   * The wall clock of this process shows that evening meanwhile.
   */
  async runEvening(day: number, epoch: number, work?: () => Promise<unknown>): Promise<void> {
    const due = Date.UTC(2026, 2, day, 18, 30);
    const booked = new Date(Date.UTC(2026, 2, day - 1)).toJSON().slice(0, 10);
    const exported = new Date(due - 3_600_000);
    for (const bank of SERVICE_BANKS) {
      const file = join(this.folder, bank, 'payments.csv');
      writeFileSync(file, `id,booked\n${day},${booked}\n`);
      utimesSync(file, exported, exported);
    }

    const clock = timeSource();
    const { wallTime } = clock;
    const setClock = (time: number): void => {
      const offset = time - wallTime();
      clock.wallTime = () => wallTime() + offset;
    };

    let banks: BankHandle[] = [];
    try {
      // A node that returns catches up on the last scheduled time, whereas a new node waits for the next one.
      setClock(epoch === 0 ? exported.getTime() : due);
      banks = await openBanks(this.folder, SERVICE_BANKS);
      if (epoch === 0) setClock(due);
      if (banks[0]!.status().protocol < 15) await changeTerms(this.folder, SERVICE_BANKS);
      await Promise.all(banks.map((bank) => bank.result(epoch)));
      await work?.();
    } finally {
      await Promise.all(banks.map((bank) => bank.close()));
      clock.wallTime = wallTime;
    }
  }
}

/** Makes the banks' folders. They seal on 2 and 5 March, and so miss two days and owe 6 March. */
export async function recordService(folder: string): Promise<void> {
  const service = new Service(folder);
  const atBoth = (call: (bank: string) => Promise<unknown>) => Promise.all(SERVICE_BANKS.map(call));

  // Two calls must not make the same bank's keys at once.
  for (const bank of SERVICE_BANKS) {
    await createKeys({ bank, folder: join(folder, bank), password: PASSWORD, kdfCost: 10 });
  }
  await atBoth((bank) => service.setUp(bank));

  // After this edit, only `setup.json` has the schedule of the start-up call.
  for (const bank of SERVICE_BANKS) {
    const { config } = service.node(bank);
    const edited = {
      ...JSON.parse(readFileSync(config, 'utf8')),
      epochs: { cron: '30 18 * * *', gatherMs: 120_000 },
      data: { source: 'payments.csv', asOf: 1, where: ['booked = {asOf}'] },
    };
    writeFileSync(config, `${JSON.stringify(edited, null, 2)}\n`);
  }

  await service.runEvening(2, 0, async () => {
    await atBoth((bank) => service.change(bank, 'needless', ATTEMPTS.needless));
    await atBoth((bank) => service.change(bank, 'finished', ATTEMPTS.finished));
  });
  await service.runEvening(5, 1);

  // The nodes have stopped, so these consents put nothing in force.
  await atBoth(async (bank) => {
    const stop = new AbortController();
    const onStatus = ({ kind }: SetupStatus): void => {
      if (kind === 'consented') stop.abort();
    };
    try {
      await service.change(bank, 'withdrawn', { ...ATTEMPTS.withdrawn, signal: stop.signal, onStatus });
    } catch (error) {
      if (error !== stop.signal.reason) throw error;
    }
    await withdrawConsent(service.node(bank));
  });

  // This attempt has next keys, and is withdrawn before it consents.
  await createNextKeys({ ...service.node('upper'), attempt: 'rotation' });
  await withdrawConsent(service.node('upper'));
}
