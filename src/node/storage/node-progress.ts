import { struct, u53 } from '../../crypto/encoding/encoding.js';
import { type StateFile, withStateFile } from '../../host/storage/state-file.js';
import { wallTime } from '../../system/time.js';

/** A node's position, as its state file records it. Nothing that the bank signs depends on it. */
export interface NodeProgress {
  /** The first epoch whose results have not been written. */
  published: number;
  /** The run of the last sealed epoch, in Unix milliseconds. */
  served: number;
  /** The time after which scheduled times still call for an epoch, in Unix milliseconds. */
  since: number;
}

export const progressCodec = struct<NodeProgress>({ published: u53, served: u53, since: u53 });

/**
 * Returns the stored progress, or else the initial one.
 * @throws `INPUT_UNREADABLE`
 */
export const progressIn = (state: StateFile): NodeProgress =>
  state.get('progress', progressCodec) ?? { published: 0, served: 0, since: wallTime() };

/** Like {@link progressIn}, for a state folder. */
export const readProgress = (directory: string): NodeProgress => withStateFile(directory, progressIn);
