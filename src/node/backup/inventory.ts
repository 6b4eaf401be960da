/** Lists what an archive holds, so that two archives can be compared without unpacking either. */

import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import * as v from 'valibot';
import { withChecksum } from '../../system/json-file.js';
import { OBSERVATIONS_FILE } from '../results/folders.js';
import { LIST_FILE, listShape } from '../results/list-file.js';
import { type BackupSummary, readArchive } from './archive.js';

/** The references of an epoch's file into the node's SQLite files. */
export type References =
  /** A late result has no version of the breaks, because it carries its own list. */
  | {
      readonly type: 'result';
      readonly tableEpoch: number;
      readonly base: string;
      readonly changedIn: number | null;
    }
  | { readonly type: 'observations'; readonly changedIn: number };

/** A file in an archive. */
export interface ArchivedFile {
  readonly size: number;
  /** The CRC-32 of its bytes or, if it is JSON, of its value. */
  readonly checksum: number;
  /** Set if it should be JSON, and is not, or fails its own checksum. */
  readonly isDamaged?: true;
  /** Set if it only holds the place of a signed change of manifest. */
  readonly isPlaceholder?: true;
  readonly references?: References;
}

/** The names in an archive of one node's folders and files. */
export interface NodeLayout {
  readonly config: string;
  readonly manifest: string;
  readonly results: string;
  readonly ledger: string;
  readonly directory: string;
  readonly successors: string;
}

/** The contents of an archive. */
export interface Inventory {
  readonly summary: BackupSummary;
  readonly files: ReadonlyMap<string, ArchivedFile>;
  /** The layout of each node of the summary. */
  readonly layouts: readonly NodeLayout[];
}

/** The names of the seals of a partitioned bank's whole table. */
export const COMBINED_SEAL = /^seals\/\d+\.json$/;

/** A larger file is not parsed. No JSON file that a node reads is as large. */
const MAX_PARSED_BYTES = 2 ** 27;
/** A configuration may have any name, so every file up to this size is tried as one. */
const MAX_CONFIG_BYTES = 2 ** 20;

const pathsShape = v.object({
  bank: v.string(),
  keys: v.object({}),
  manifest: v.optional(v.string(), 'manifest.json'),
  results: v.optional(v.string(), 'results'),
  ledger: v.optional(v.string(), 'ledger'),
});
const DEFAULT_PATHS = v.getDefaults(pathsShape);
const observationsShape = v.object({ changedIn: v.number() });
const placeholderShape = v.object({ isPlaceholder: v.literal(true) });

/**
 * Reads and checks a whole archive, and lists its contents.
 * @throws as {@link readArchive}
 */
export async function readInventory(archive: string): Promise<Inventory> {
  const files = new Map<string, ArchivedFile>();
  const pathsByConfig = new Map<string, v.InferOutput<typeof pathsShape>>();
  const summary = await readArchive(archive, async (name, chunks, size) => {
    const isJson = name.endsWith('.json');
    if (size > (isJson ? MAX_PARSED_BYTES : MAX_CONFIG_BYTES)) {
      files.set(name, { size, checksum: await checksumOf(chunks) });
      return;
    }

    const bytes = await buffer(chunks);
    const json = parseUnlessDamaged(bytes);
    files.set(name, isJson ? describeJson(name, size, json) : { size, checksum: crc32(bytes) });
    const paths = v.safeParse(pathsShape, json);
    if (paths.success) pathsByConfig.set(name, paths.output);
  });

  const layouts = summary.nodes.map(({ config, directory, successors }): NodeLayout => {
    const paths = pathsByConfig.get(config) ?? DEFAULT_PATHS;
    const at = (path: string): string => posix.join(posix.dirname(config), path);
    return {
      config,
      manifest: at(paths.manifest),
      results: at(paths.results),
      ledger: at(paths.ledger),
      directory,
      successors,
    };
  });
  return { summary, files, layouts };
}

/** Returns the CRC-32 of a stream. */
export async function checksumOf(chunks: AsyncIterable<Uint8Array>): Promise<number> {
  let checksum = 0;
  for await (const chunk of chunks) checksum = crc32(chunk, checksum);
  return checksum;
}

/** Returns the rest of a name that lies below a folder of the archive, or null for any other name. */
export function nameBelow(folder: string, name: string): string | null {
  if (folder === '.') return name;
  return name.startsWith(`${folder}/`) ? name.slice(folder.length + 1) : null;
}

/** Returns the object in a JSON file, or null if it has none, or fails the checksum that it has. */
function parseUnlessDamaged(bytes: Uint8Array): object | null {
  const text = new TextDecoder().decode(bytes);
  try {
    const json: unknown = JSON.parse(text);
    if (typeof json !== 'object' || json === null) return null;
    return 'checksum' in json && text !== withChecksum(text.slice(text.indexOf(','))) ? null : json;
  } catch {
    return null;
  }
}

function describeJson(name: string, size: number, json: object | null): ArchivedFile {
  if (!json) return { size, checksum: 0, isDamaged: true };
  const basename = posix.basename(name);
  if (basename === LIST_FILE && v.is(listShape, json)) {
    const { tableEpoch, result, previous } = json;
    const changedIn = result.wholeList === undefined ? result.changedIn : null;
    // The path of the state folder is left out, because it changes when either folder is moved.
    const checksum = crc32(JSON.stringify([tableEpoch, result, previous]));
    return { size, checksum, references: { type: 'result', tableEpoch, base: result.base, changedIn } };
  }

  const file = { size, checksum: crc32(JSON.stringify(json)) };
  if (basename === OBSERVATIONS_FILE && v.is(observationsShape, json)) {
    return { ...file, references: { type: 'observations', changedIn: json.changedIn } };
  }
  return v.is(placeholderShape, json) ? { ...file, isPlaceholder: true } : file;
}
