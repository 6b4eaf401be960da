import { mkdirSync } from 'node:fs';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { readSeal, sealDocument } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { inputError } from '../../system/errors.js';
import { readInput } from '../../system/input.js';
import { replaceFile } from '../../system/output.js';
import { encodeFrame } from '../host/channels.js';
import type { PeerTransport } from '../transport/contract.js';
import type { NodeConfig } from './config-schema.js';
import { type ConsortiumConfiguration, nextConfiguration, reconfigurationFile } from './reconfiguration.js';

/** Most bytes of a succession that travels; a longer one is copied by hand. */
export const MAX_RECONFIGURATION_BYTES = 1 << 22;

/** Keeps a succession that a peer sent, if it proves itself. @throws `INPUT_UNREADABLE`, `OUTPUT_FAILED` */
export function storeForwarded(
  era: ConsortiumConfiguration,
  bytes: Uint8Array,
  folder: string,
  suite: Suite,
): void {
  const what = 'what a peer sent as a succession';
  const text = new TextDecoder().decode(bytes);
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    inputError(what, 'it is no JSON');
  }
  const { chain } = nextConfiguration(era, json, what, suite);
  mkdirSync(folder, { recursive: true });
  // Only what was verified: whatever else the sender put in would go to auditors, and could make the file too long to pass on.
  const { format, version, succession, seal } = json as Record<string, unknown>;
  const proven = {
    format,
    version,
    succession,
    seal: sealDocument(era.manifest, readSeal(seal, era.manifest)),
  };
  replaceFile(reconfigurationFile(folder, chain.epoch), jsonText(proven));
}

/** Links under the manifest before, on which a bank that missed the change is sent the succession. They dial nobody and read nothing. */
export async function openForwarding(
  links: PeerTransport,
  era: ConsortiumConfiguration,
  identity: BankSecrets,
  { bank, successors }: NodeConfig,
): Promise<PeerTransport> {
  const message = encodeFrame(
    'succession',
    readInput(reconfigurationFile(successors, era.chain.epoch), MAX_RECONFIGURATION_BYTES),
  );
  const old = links.beside({ manifest: era.previous!.manifest, bank, identity, peers: {} });
  const quietUntil = new Map<number, number>();
  await old.start((from) => {
    if (performance.now() < (quietUntil.get(from) ?? 0)) return;
    quietUntil.set(from, performance.now() + 4000);
    old.send(from, message);
  });
  return old;
}
