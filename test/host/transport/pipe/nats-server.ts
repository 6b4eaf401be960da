import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, vi } from 'vitest';

/** If the variable names the server, a missing server fails the tests instead of skipping them. */
export const NATS_SERVER =
  process.env.NATS_SERVER ||
  [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin']
    .map((folder) => join(folder, 'nats-server'))
    .find(existsSync);

/** Starts a NATS server on loopback, and waits until it is ready. The caller must stop it. */
export async function startNatsServer(port: number, ...options: string[]) {
  const child = spawn(NATS_SERVER!, ['--addr', '127.0.0.1', '--port', String(port), ...options]);
  const closed = once(child, 'close');
  let output = '';
  child.stderr.on('data', (text) => (output += text));
  const isReady = () => output.includes('Server is ready');
  await Promise.race([closed, vi.waitUntil(isReady, { timeout: 60_000, interval: 20 })]);
  expect(isReady(), output).toBe(true);
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await closed;
  };
  return { child, closed, stop };
}
