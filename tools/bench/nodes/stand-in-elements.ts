import { mkdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { oprfOutputOf } from '../../../src/crypto/oprf/voprf.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { OprfElementFile } from '../../../src/node/oprf/element-file.js';
import { split32 } from '../../../src/protocol/oprf/participant.js';
import { loadManifest } from '../../../src/protocol/tasks/load-manifest.js';
import type { Consortium } from './consortium.js';
import type { Payment } from './payments.js';

const BATCH = 8192;

/**
 * Fills every bank's cache of OPRF elements for the first epoch's records, with each digest as its own element. Banks
 * do not verify their caches, so they agree as they would on real elements. Such a consortium has no privacy.
 */
export async function seedElements({ bankFolders, payments }: Consortium): Promise<void> {
  const manifest = await loadManifest(
    JSON.parse(readFileSync(join(bankFolders[0]!, 'manifest.json'), 'utf8')),
  );
  const files = bankFolders.map((folder) => {
    const directory = join(folder, 'state', 'oprf');
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    return new OprfElementFile({ fs: nodeFileSystem, directory, manifest, name: basename(folder) }, () => {});
  });
  const add = async (rows: readonly Payment[]): Promise<void> => {
    const { digests } = files[0]!.cache.missing(Dataset.fromObjects(manifest.schema, rows));
    const elements = split32(digests).map(
      (digest) => [digest, digest, oprfOutputOf(digest, digest)] as const,
    );
    for (const file of files) {
      const { size } = file.cache;
      for (const element of elements) file.cache.add(...element);
      await file.record({ type: 'elements', rows: file.cache.toBytes(size) });
    }
  };
  await Promise.all(files.map((file) => file.open()));
  const rows: Payment[] = [];
  for (const row of payments.rows(null)) if (rows.push(row) === BATCH) await add(rows.splice(0));
  await add(rows);
  for (const bank of files.keys()) await add(payments.wrongRows(bank));
  await Promise.all(files.map((file) => file.close()));
}
