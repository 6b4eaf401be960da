import { expect, it } from 'vitest';
import { expectTlsRuntime } from '../../../src/host/transport/runtime.js';

it.each([
  { node: '20.19.0' },
  { bun: '1.4.4' },
  { bun: '1.4.10' },
  { bun: '1.10.0' },
  { deno: '2.8.0' },
  { deno: '10.0.0' },
])('accepts the runtime %o', (versions) => {
  expect(() => expectTlsRuntime(versions)).not.toThrow();
});

it.each([
  [
    { bun: '1.3.14' },
    'Bun 1.3.14 cannot make the TLS connections between banks. Use Node.js, or Bun 1.4.4 or later.',
  ],
  [{ bun: '1.4.3' }, 'or Bun 1.4.4 or later'],
  [{ deno: '2.7.14' }, 'or Deno 2.8.0 or later'],
])('refuses the runtime %o, although it claims to be a recent Node.js', (versions, message) => {
  expect(() => expectTlsRuntime({ node: '24.3.0', ...versions })).toThrow(
    expect.objectContaining({ code: 'LINK_RUNTIME', message: expect.stringContaining(message) }),
  );
});
