// Caches the results of pure functions. The function itself computes every result at least once in a run, and a call that throws
// is never cached.
import { hash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { threadId } from 'node:worker_threads';

type PureFunction = (...args: never[]) => unknown;

/** Returns the values that determine the result of a call, or null if the call must not be cached. */
type Identify = (...args: unknown[]) => unknown[] | null;

/** The number of results of one function at which a process forgets them. */
const MAX_RESULTS = 20_000;

/** The longest wait for a result that another process is computing. A test may have killed or suspended that process. */
const MAX_WAIT_MS = 1000;
const POLL_MS = 10;

/** Whether the current test file uses the cache. */
export const isCaching = (): boolean => Boolean(process.env.CONCORDAT_TEST_CACHE);

/** Returns an unambiguous text for bytes, a string, an integer, a curve point or a list of these, and null for anything else. */
function textOf(value: unknown): string | null {
  if (value instanceof Uint8Array) return `<${Buffer.from(value).toString('hex')}>`;
  if (typeof value === 'bigint') return value.toString(16);
  if (typeof value === 'string') return JSON.stringify(value);
  if (value === undefined) return 'undefined';
  if (Array.isArray(value)) {
    const items = Array.from(value, textOf);
    return items.includes(null) ? null : `[${items}]`;
  }
  if (typeof value !== 'object' || value === null || !('X' in value && 'Y' in value && 'Z' in value))
    return null;
  const coordinates = textOf([value.X, value.Y, value.Z]);
  return coordinates && `point${coordinates}`;
}

/** Wraps a function so that `resultOf` answers each call whose arguments have a digest. */
function intercept<F extends PureFunction>(
  pure: F,
  resultOf: (digest: string, compute: () => unknown) => unknown,
  identify: Identify = (...args) => args,
): F {
  return new Proxy(pure, {
    apply(target, self, args) {
      const compute = (): unknown => Reflect.apply(target, self, args);
      const text = isCaching() ? textOf(identify(...args)) : null;
      return text === null ? compute() : resultOf(hash('sha256', text), compute);
    },
  });
}

/** Caches a function in this process. Its results must be bytes, which are copied, or immutable. */
export function oncePerProcess<F extends PureFunction>(pure: F, identify?: Identify): F {
  const results = new Map<string, unknown>();
  const resultOf = (digest: string, compute: () => unknown): unknown => {
    if (results.size >= MAX_RESULTS) results.clear();
    if (!results.has(digest)) results.set(digest, compute());
    const result = results.get(digest);
    return result instanceof Uint8Array ? Uint8Array.from(result) : result;
  };
  return intercept(pure, resultOf, identify);
}

/** Wraps a function that makes a backend from a library, so that all backends of one library share the results of these methods. */
export function withCachedMethods<Library extends object, Name extends string>(
  create: (library: Library) => Record<Name, PureFunction>,
  names: readonly Name[],
  identify?: Identify,
): typeof create {
  const methods = new WeakMap<Library, object>();
  return (library) => {
    const backend = create(library);
    if (!isCaching()) return backend;
    if (!methods.has(library)) {
      const entries = names.map((name) => [name, oncePerProcess(backend[name], identify)]);
      methods.set(library, Object.fromEntries(entries));
    }
    return { ...backend, ...methods.get(library) };
  };
}

/** Waits while another process holds a claim. Banks that start together all need the same results at the same moment. */
function waitForRelease(claim: string): void {
  for (let waited = 0; waited < MAX_WAIT_MS && existsSync(claim); waited += POLL_MS)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
}

function release(claim: string): void {
  try {
    unlinkSync(claim);
  } catch (error) {
    // Two processes can hold the same claim, and then both compute.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Like {@link oncePerProcess}, and shares the results with all processes of the run. They must be plain data. */
export function oncePerRun<F extends PureFunction>(name: string, pure: F): F {
  const shared = intercept(pure, (digest, compute) => {
    const file = join(process.env.CONCORDAT_TEST_CACHE!, `${name}-${digest}`);
    const claim = `${file}-claim`;
    if (!existsSync(file)) waitForRelease(claim);
    if (existsSync(file)) return deserialize(readFileSync(file));
    writeFileSync(claim, '');
    try {
      const result = compute();
      // Tests kill processes at any moment, so a result appears whole or not at all.
      const partial = `${file}-${process.pid}-${threadId}`;
      writeFileSync(partial, serialize(result));
      renameSync(partial, file);
      return result;
    } finally {
      release(claim);
    }
  });
  return oncePerProcess(shared);
}
