// The second version of the service, whose accounts have a note. It is deployed before the banks add that field, so it lists both
// schemas, and runs through the change without a restart.
import { defineSchema, type Row } from 'concordat';
import { type BankHandle, openBank } from 'concordat/node';
import type { Database } from './database.mts';
import { first, onError } from './version-1.mts';

export const second = defineSchema({
  name: 'accounts',
  version: 2,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    balance: { type: 'decimal', scale: 2 },
    note: { type: 'string', optional: true },
  },
});
export type Account = Row<typeof second>;

const schemas = [first, second];
type Accounts = (typeof schemas)[number];

/** Converts a row of either schema. The rows of the first have no `note`. */
const toAccount = (row: Row<Accounts>): Account => ({ note: null, ...row });

/** Adds the new column to the database of the first version. */
export function migrate({ own, agreed, lastEpoch }: Database<Row<typeof first>>): Database<Account> {
  const withNotes = (table: typeof own) => new Map([...table].map(([id, row]) => [id, toAccount(row)]));
  return { own: withNotes(own), agreed: withNotes(agreed), lastEpoch };
}

/** Opens the bank. `mirroring` resolves when the bank has closed. */
export async function start(node: { config: string; password: string }, database: Database<Account>) {
  // The bank ignores `note` for as long as the first schema is in force.
  const records = () => [...database.own.values()];
  const bank = await openBank({ ...node, schema: schemas, records, onError });
  return { bank, mirroring: mirror(bank, database) };
}

/** Copies each epoch's agreed rows. A row leaves the copy for as long as the banks disagree about it. */
async function mirror(bank: BankHandle<Accounts>, database: Database<Account>): Promise<void> {
  const { agreed } = database;
  for await (const result of bank.results({ after: database.lastEpoch ?? undefined })) {
    // The bank missed the epoch, and no peer had supplied the rows yet.
    if (result.state !== 'complete') continue;

    if (result.changesSince === database.lastEpoch) {
      for await (const change of result.changes) {
        if (change.type === 'complete') agreed.set(change.after.id, toAccount(change.after));
        else agreed.delete((change.after ?? change.before).id);
      }
    } else {
      // The changes do not start from this copy, as can happen after a restore or a larger change of the schema.
      agreed.clear();
      for await (const row of result.rows) agreed.set(row.id, toAccount(row));
    }
    database.lastEpoch = result.epoch;
  }
}
