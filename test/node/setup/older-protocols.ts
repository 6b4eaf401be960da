import { onTestFinished } from 'vitest';
import { currentProtocols } from '../../../src/node/service/older-protocol.js';

/**
 * Lets the present test create and run consortia with protocol 12 in its own process, as an earlier release did.
 * Returns the function that ends this before the test does.
 */
export function allowProtocol12(): () => void {
  const refuse = () => void currentProtocols().delete(12);
  currentProtocols().add(12);
  onTestFinished(refuse);
  return refuse;
}
