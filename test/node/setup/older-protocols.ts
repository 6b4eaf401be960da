import { onTestFinished } from 'vitest';
import { FIRST_PROTOCOLS } from '../../../src/node/setup/first-protocol.js';

/** Lets the present test create consortia with protocol 12 in its own process, as an earlier release did. */
export function allowProtocol12(): void {
  FIRST_PROTOCOLS.add(12);
  onTestFinished(() => void FIRST_PROTOCOLS.delete(12));
}
