/**
 * The layout of a replica's store: the names under which things are kept, and the header of each state. Both
 * are part of the on-disk format.
 */

import { type Codec, list, text } from '../../crypto/encoding/encoding.js';

/** Formats an index so that text order equals numeric order. */
const sortable = (index: number): string => String(index).padStart(16, '0');

/** A suffix that sorts after every name in a folder, for range queries. */
export const END = '~';

/** The name of the header after the last executed entry. */
export const APPLIED = 'meta/applied';
/** The name of the last stable checkpoint's header and proof. */
export const ANCHOR = 'meta/anchor';
/** The name of the id of the consortium that owns the store. */
export const CONSORTIUM = 'meta/consortium';
/** Names a tree node by the entry that wrote it and its position. */
export const nodeName = (index: number, position: string): string => `node/${sortable(index)}/${position}`;
/** Names the header of a retained checkpoint. */
export const checkpointName = (index: number): string => `checkpoint/${sortable(index)}`;
/** Names the audit record of an entry. */
export const auditName = (index: number): string => `audit/${sortable(index)}`;
/**
 * Names the audit log's head after a state transfer up to `index`. The records of the skipped entries are
 * missing.
 */
export const gapName = (index: number): string => `gap/${sortable(index)}`;
/** Names the list of nodes that states from this entry on no longer use. */
export const garbageName = (index: number): string => `garbage/${sortable(index)}`;

/** Encodes the list that is stored under a {@link garbageName}. */
export const garbageCodec = list(text(200, 'name'), 1 << 24, 'names') as Codec<readonly string[]>;
