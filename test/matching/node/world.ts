import { mkdirSync } from 'node:fs';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { type PeriodSummary, readPeriodSummary } from '../../../src/matching/node/period-folder.js';
import { epochFolder } from '../../../src/node/ledger/files.js';
import { EmbeddedWorld } from '../../node/bank/embedded-world.js';
import { founded, freeAddresses, KEYS, PASSWORD, until } from '../../node/service/world.js';

export const DEFINITION = {
  name: 'payments',
  version: 1,
  fields: {
    id: { type: 'string' },
    bank: { type: 'string' },
    ref: { type: 'string' },
    amount: { type: 'integer' },
  },
  matching: {
    id: 'id',
    counterparty: 'bank',
    amount: 'amount',
    mirror: { amount: 'negate' },
    passes: [{ key: ['ref'] }],
  },
} as const;

export const schema = defineSchema(DEFINITION);

/** A pass that tolerates a fee. */
export const TOLERANT = { name: 'fees', key: ['ref'], tolerance: { amount: { absolute: '1' } } };

/** A short Δ, so that nothing lingers. An attempt's deadline is still a minute away. */
const DELTA = 100;

/** Banks in this process that match their rows, on real files and TLS. */
export class MatchingWorld extends EmbeddedWorld {
  async configureBanks(count: number, changes: object = {}, rules: Schema = schema): Promise<void> {
    const keys = KEYS.slice(0, count);
    const manifest = manifestDocument(founded(keys, rules, DELTA));
    const addresses = await freeAddresses(count);
    const peers = Object.fromEntries(keys.map(({ published }, i) => [published.id, addresses[i]]));
    this.secret('password', PASSWORD);
    for (const { published, keystore } of keys) {
      const bank = published.id;
      mkdirSync(this.at(`${bank}/successors`), { recursive: true, mode: 0o700 });
      this.secret(`${bank}/keystore.json`, keystore);
      this.write(`${bank}/manifest.json`, manifest);
      const config = {
        bank,
        keys: { keystore: 'keystore.json', passwordFile: '../password' },
        listen: peers[bank],
        peers,
        epochs: { gatherMs: 60_000 },
      };
      this.write(`${bank}/node.json`, { ...config, ...changes });
    }
  }

  /** Waits until a bank has stored a period, and returns its summary. */
  async summary(bank: string, period: number): Promise<PeriodSummary> {
    await until(() =>
      this.lines.some(
        (line) => line.bank === bank && line.msg === 'results written' && line.period === period,
      ),
    );
    return readPeriodSummary(epochFolder(this.at(`${bank}/results`), period));
  }
}
