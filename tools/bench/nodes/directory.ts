import { writeFileSync } from 'node:fs';
import type { ExportedTable } from './consortium.js';

/** A directory of accounts, of which each bank is the home of an equal share. No bank has a wrong row. */
export class Directory implements ExportedTable {
  readonly wrongRowsEach = 0;
  #nights = 0;

  /**
   * @param changes the number of rows that change in each night
   * @param hasOwners whether only a row's home bank has its change, and the others follow a night later. Otherwise
   * all banks make every change.
   */
  constructor(
    private readonly banks: readonly string[],
    readonly size: number,
    private readonly changes: number,
    private readonly hasOwners: boolean,
  ) {}

  get schema(): object {
    const text = { type: 'string' };
    const fields = {
      iban: text,
      name: text,
      bic: text,
      limit: { type: 'decimal', scale: 2 },
      updated: { type: 'date' },
    };
    const owner = this.hasOwners && { owner: { field: 'iban', from: 5, to: 5 } };
    return { name: 'directory', version: 1, absence: 'vote', key: ['iban'], ...owner, fields };
  }

  get terms(): object {
    return this.hasOwners
      ? { owners: Object.fromEntries(this.banks.map((bank, i) => [bank, [String(i)]])) }
      : {};
  }

  change(): void {
    this.#nights++;
  }

  write(files: readonly string[]): void {
    for (const [bank, file] of files.entries()) {
      const lines = Array.from({ length: this.size }, (_, row) => {
        const home = row % this.banks.length;
        const nights = this.hasOwners && home !== bank ? Math.max(0, this.#nights - 1) : this.#nights;
        const night = row < this.changes ? nights : 0;
        const iban = `DE00${home}${String(row * 7919).padStart(17, '0')}`;
        return `${iban},Customer ${row},BANKDE${row % 97},${(row * 31 + night * 977) % 50_000}.00,${2000 + night}-01-01\n`;
      });
      writeFileSync(file, `iban,name,bic,limit,updated\n${lines.join('')}`);
    }
  }
}
