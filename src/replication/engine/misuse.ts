import { ConcordatError } from '../../crypto/encoding/error.js';
import { type EngineError, type EngineInput, MAX_PAYLOAD } from './engine.js';

/** Throws `ENGINE_MISUSED` for an input that the host must not give now. */
export function misused({ type }: Pick<EngineInput, 'type'>, reason: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_MISUSED', input: type, reason },
    `the engine cannot take this "${type}": ${reason}`,
  );
}

/** Throws `ENGINE_MISUSED` if a proposed payload is empty or too long. */
export function expectPayload({ length }: Uint8Array): void {
  if (length === 0 || length > MAX_PAYLOAD)
    misused({ type: 'propose' }, `a payload has 1 to ${MAX_PAYLOAD} bytes, not ${length}`);
}
