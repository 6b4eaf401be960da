/**
 * Builds a trial next release, which is never shipped: a bundle of dist/ with a few patches. It has protocol 10, in which the
 * barrier's status has a further member, and state version 2, in which the progress in `node.sqlite` has one.
 */

import { join } from 'node:path';
import { bundle } from '../runner/bundled-cli.js';

/** The version of the trial release's package. */
export const TRIAL_VERSION = '1.1.0-trial';

/** The replacements in each file of dist/. Each text must occur exactly once. */
const PATCHES: Readonly<Record<string, readonly (readonly [find: string, replace: string])[]>> = {
  'system/software.js': [['= readVersion()', `= '${TRIAL_VERSION}'`]],
  // With LATER_RELEASE, a command stands for the release after this one, which runs protocols 10 and 11.
  'consortium/manifest/protocol-version.js': [
    ['NEWEST_PROTOCOL = 9', 'NEWEST_PROTOCOL = process.env.LATER_RELEASE ? 11 : 10'],
    ['OLDEST_RUNNING_PROTOCOL = 8', 'OLDEST_RUNNING_PROTOCOL = NEWEST_PROTOCOL - 1'],
  ],
  // The manifest's version decides the encoding.
  'protocol/barrier/status.js': [
    [
      'export function encodeBarrierStatus(',
      `const RELEASE = new TextEncoder().encode('trial');
      function codecOf(protocol, codec9) {
        const codec10 = struct({ release: fixed(5, 'release'), status: codec9 });
        return protocol < 10 ? codec9 : {
          write: (writer, status) => codec10.write(writer, { release: RELEASE, status }),
          read: (reader) => codec10.read(reader).status,
        };
      }
      export function encodeBarrierStatus(`,
    ],
    ['encode(statusCodec(protocol),', 'encode(codecOf(protocol, statusCodec(protocol)),'],
    ['decode(statusCodec(protocol),', 'decode(codecOf(protocol, statusCodec(protocol)),'],
  ],
  // The log line shows the test what has arrived from another bank.
  'protocol/barrier/start-barrier.js': [
    [
      'const status = decodeBarrierStatus(this.options.protocol, bytes);',
      `const { protocol } = this.options;
      console.log(JSON.stringify({ msg: 'status received', protocol, hex: Buffer.from(bytes).toString('hex') }));
      const status = decodeBarrierStatus(protocol, bytes);`,
    ],
  ],
  // Neither release can decode the progress of the other.
  'node/reconciliation/result-writer.js': [
    ['struct({ published: u53,', 'struct({ migratedAt: u53, published: u53,'],
    ['{ published: 0,', '{ migratedAt: 0, published: 0,'],
  ],
  // The migration fails on its own output. With HANG_IN_MIGRATION it never ends, so that the test can kill it.
  'node/storage/state-version.js': [
    [
      'export const MIGRATIONS = [];',
      `import { struct, u53 } from '../../crypto/encoding/encoding.js';
      import { withStateFile } from '../../host/storage/state-file.js';
      const members = { published: u53, served: u53, since: u53 };
      export const MIGRATIONS = [
        async (directory) => {
          withStateFile(directory, (state) => {
            const progress = state.get('progress', struct(members));
            const migrated = { ...progress, migratedAt: Date.now() };
            if (progress) state.set('progress', struct({ migratedAt: u53, ...members }), migrated);
          });
          if (!process.env.HANG_IN_MIGRATION) return;
          console.log(JSON.stringify({ msg: 'migration hangs' }));
          await new Promise(() => setInterval(() => {}, 1000));
        },
      ];`,
    ],
  ],
};

/** Writes the trial release into a new folder, and returns the path of its command line. */
export async function buildTrialRelease(folder: string): Promise<string> {
  const unused = new Set(Object.keys(PATCHES));
  const edit = (code: string, module: string): string => {
    unused.delete(module);
    return (PATCHES[module] ?? []).reduce((text, [find, replace]) => {
      const parts = text.split(find);
      if (parts.length !== 2) throw new Error(`${module} has "${find}" ${parts.length - 1} times, not once`);
      return parts.join(replace);
    }, code);
  };
  await bundle({ folder, edit });
  if (unused.size > 0) throw new Error(`the command line no longer has ${[...unused].join(', ')}`);
  return join(folder, 'main.mjs');
}
