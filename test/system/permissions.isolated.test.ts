import { afterEach, describe, expect, it, vi } from 'vitest';
import * as files from '../../src/system/files.js';
import { expectPermissions } from '../../src/system/input.js';
import { LACKS_MODES } from '../platform.js';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe.skipIf(LACKS_MODES)('a secret of a node that is not root', () => {
  const checkOf = (uid: number, mode: number) => () => {
    vi.spyOn(process as Required<typeof process>, 'geteuid').mockReturnValue(1000);
    vi.spyOn(files, 'statSync').mockReturnValue({ uid, mode } as never);
    expectPermissions(import.meta.filename, 'secret');
  };

  it('is refused in a pod with the setting that passes', () => {
    vi.stubEnv('KUBERNETES_SERVICE_HOST', '10.96.0.1');
    expect(checkOf(0, 0o644)).toThrow('"defaultMode: 0440"');
    expect(checkOf(0, 0o440)).not.toThrow();
    expect(checkOf(1000, 0o660)).toThrow('"fsGroupChangePolicy: OnRootMismatch"');
    expect(checkOf(1000, 0o600)).not.toThrow();
  });

  it('is refused elsewhere without a word about pods', () => {
    vi.stubEnv('KUBERNETES_SERVICE_HOST', '');
    expect(checkOf(1000, 0o660)).toThrow(/chmod go= on it$/);
  });
});
