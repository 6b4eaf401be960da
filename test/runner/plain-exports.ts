// Vitest turns each use of an import into a lookup in a hash table and a call of a getter, through which V8 can neither inline
// a function nor fold a constant. No module of src/ assigns to an export after it has loaded, so plain values can replace the getters.
import { join } from 'node:path';

const SOURCES = join(import.meta.dirname, '../../src/').replaceAll('\\', '/');

/**
 * A re-export in a cycle of imports may still be undefined, and keeps its getter. The last loop makes V8 give the object a fixed
 * layout, as it does for the prototypes of any object that is enumerated.
 */
const APPENDED = `
for (const [name, value] of globalThis.Object.entries(__vite_ssr_exports__))
  if (value !== undefined) globalThis.Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
for (const _ in { __proto__: __vite_ssr_exports__ }) break;
`;

/** Returns the code of a module with plain values as its exports. Modules outside src/ are returned unchanged. */
export const withPlainExports = (code: string, path: string): string =>
  path.startsWith(SOURCES) && path.endsWith('.ts') ? code + APPENDED : code;
