import { type Codec, list, text } from '../../crypto/encoding/encoding.js';

/** An index as text that sorts as the number does. */
const sortable = (index: number): string => String(index).padStart(16, '0');

/** Comes after every name that begins with one of the folders below. */
export const END = '~';

/** Where the state stands after the last entry. */
export const APPLIED = 'meta/applied';
/** The last stable checkpoint: its header and its proof. */
export const ANCHOR = 'meta/anchor';
/** To whom the store belongs. */
export const CONSORTIUM = 'meta/consortium';
/** A node of the state's tree: the entry that wrote it, and the path to it as hexadecimal digits. */
export const nodeName = (index: number, position: string): string => `node/${sortable(index)}/${position}`;
/** The header of a checkpoint that is kept. */
export const checkpointName = (index: number): string => `checkpoint/${sortable(index)}`;
/** What the audit log says of an entry. */
export const auditName = (index: number): string => `audit/${sortable(index)}`;
/** Head of the audit log after an entry up to which the state came from others: the records before it did not. */
export const gapName = (index: number): string => `gap/${sortable(index)}`;
/** Names of nodes that states from this entry on do not need. */
export const garbageName = (index: number): string => `garbage/${sortable(index)}`;

/** What stands under a {@link garbageName}. */
export const garbageCodec = list(text(200, 'name'), 1 << 24, 'names') as Codec<readonly string[]>;
