// The first version of a bank's service. It offers the bank's accounts, and keeps a copy of the agreed table.
import { type ConcordatError, defineSchema, type Row } from 'concordat';
import { type BankHandle, openBank } from 'concordat/node';
import type { Database } from './database.mts';

export const first = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});
export type Account = Row<typeof first>;

export const onError = ({ code, message }: ConcordatError) => console.error(`${code}: ${message}`);

/** Opens the bank. `mirroring` resolves when the bank has closed. */
export async function start(node: { config: string; password: string }, database: Database<Account>) {
  const records = () => [...database.own.values()];
  const bank = await openBank({ ...node, schema: first, records, onError });
  return { bank, mirroring: mirror(bank, database) };
}

/** Copies each epoch's agreed rows. A row leaves the copy for as long as the banks disagree about it. */
async function mirror(bank: BankHandle<typeof first>, database: Database<Account>): Promise<void> {
  const { agreed } = database;
  for await (const result of bank.results({ after: database.lastEpoch ?? undefined })) {
    // The bank missed the epoch, and no peer had supplied the rows yet.
    if (result.state !== 'complete') continue;

    if (result.changesSince === database.lastEpoch) {
      for await (const change of result.changes) {
        if (change.type === 'complete') agreed.set(change.after.id, change.after);
        else agreed.delete((change.after ?? change.before).id);
      }
    } else {
      // The changes do not start from this copy, as can happen after a restore.
      agreed.clear();
      for await (const row of result.rows) agreed.set(row.id, row);
    }
    database.lastEpoch = result.epoch;
  }
}
