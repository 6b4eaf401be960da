import { readFileSync } from 'node:fs';
import { arch, cpus, platform, totalmem } from 'node:os';

const PEERS = [
  '@noble/curves',
  '@noble/hashes',
  '@chainsafe/blst',
  'libsodium-wrappers-sumo',
  'merkletreejs',
  '@digitaldefiance/reed-solomon-erasure.wasm',
  'shamir-secret-sharing',
  '@peerbit/riblt',
  'siphash24',
];

type Manifest = Partial<
  Record<'dependencies' | 'optionalDependencies' | 'devDependencies', Record<string, string>>
>;

/** Returns the versions of the compared packages, as package.json states them. */
function versions(): string[] {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as Manifest;
  const pinned: Record<string, string> = {
    ...manifest.dependencies,
    ...manifest.optionalDependencies,
    ...manifest.devDependencies,
  };
  return PEERS.map((name) => `${name} ${pinned[name] ?? '(not pinned)'}`);
}

function describeProcessor(): string {
  const processors = cpus();
  const memory = Math.round(totalmem() / 2 ** 30);
  return `${processors[0]?.model.trim() ?? 'unknown'} (${processors.length} cores, ${memory} GiB of memory)`;
}

/**
 * Describes the hardware and the versions of Node.js and Concordat in Markdown, without anything that identifies the
 * machine. Figures thus keep the version at which they were measured.
 */
export function describeHost(): string {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  return [
    `- Processor: ${describeProcessor()}`,
    `- System: ${platform()}, ${arch()}`,
    `- Node ${process.versions.node}, V8 ${process.versions.v8}, OpenSSL ${process.versions.openssl}`,
    `- Concordat ${version}`,
  ].join('\n');
}

/** Describes the hardware and the version of Node.js as a part of a sentence. */
export const describeHostBriefly = (): string =>
  `${describeProcessor()}, with ${platform()} and Node.js ${process.versions.node}`;

/** Describes the host and the versions of the compared packages. */
export const describeMachine = (): string => `${describeHost()}\n- Packages: ${versions().join(', ')}`;
