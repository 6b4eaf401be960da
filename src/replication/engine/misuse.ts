import { ConcordatError } from '../../crypto/encoding/error.js';
import { type EngineError, type EngineInput, MAX_PAYLOAD } from './engine.js';

/** Refuses an input of the engine's own host. @throws `ENGINE_MISUSED` */
export function misused({ type }: Pick<EngineInput, 'type'>, reason: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_MISUSED', input: type, reason },
    `the engine cannot take this "${type}": ${reason}`,
  );
}

/** Checks the length of what is proposed. @throws `ENGINE_MISUSED` */
export function expectPayload({ length }: Uint8Array): void {
  if (length === 0 || length > MAX_PAYLOAD)
    misused({ type: 'propose' }, `a payload has 1 to ${MAX_PAYLOAD} bytes, not ${length}`);
}
