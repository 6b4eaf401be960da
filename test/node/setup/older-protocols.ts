import { onTestFinished, vi } from 'vitest';
import * as firstProtocol from '../../../src/node/setup/first-protocol.js';

/** Lets the present test create consortia with an older protocol in its own process, as earlier releases did. */
export function allowOlderProtocols(): void {
  const spy = vi.spyOn(firstProtocol, 'expectNewestProtocol').mockReturnValue();
  onTestFinished(() => spy.mockRestore());
}
