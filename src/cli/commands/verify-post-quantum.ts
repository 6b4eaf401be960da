import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import { cosignaturesBeside } from '../../node/service/signature-topics.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { schemeOf } from '../../protocol/config/post-quantum-keys.js';
import { checkCosignatures } from '../../protocol/seal/cosignatures.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';

/** What `verify` is told of co-signatures. */
export interface CosignedFlags {
  readonly cosignatures?: string;
  readonly classicalOnly?: boolean;
}

/** Which signatures of a seal hold, for programs and for people. */
export interface Held {
  readonly json: object;
  readonly facts: [string, string][];
}

/**
 * Checks the co-signatures of a seal whose classical signatures hold. Whether any are wanted the manifests say, never seal or file.
 * @param given the manifest that is trusted: `manifest`, or its founding
 * @param attributed blames a file for what is refused
 */
export async function verifyCosigned(
  { given, manifest, seal, sealFile }: { given: Manifest; manifest: Manifest; seal: Seal; sealFile: string },
  flags: CosignedFlags,
  attributed: <T>(file: string, check: () => T) => T,
): Promise<Held> {
  if (flags.classicalOnly && flags.cosignatures !== undefined)
    usageError('--classical-only and --cosignatures exclude each other');
  const name = schemeOf(given.banks) ?? schemeOf(manifest.banks);
  if (!name && flags.cosignatures === undefined) return { json: {}, facts: [] };
  const told = (postQuantum: object, words: string): Held => ({
    json: { signatures: { classical: { holds: true }, postQuantum } },
    facts: [['Signatures', `BLS12-381 and Ed25519 hold; ${words}`]],
  });
  if (flags.classicalOnly) return told({ scheme: name, holds: null }, `${name} was NOT checked`);
  const file = flags.cosignatures ?? cosignaturesBeside(dirname(sealFile));
  if (!name || !existsSync(file))
    return attributed(sealFile, () => {
      const lack = name
        ? `the manifest wants ${name} too and there is no ${file}: see --cosignatures`
        : 'the manifest has no post-quantum keys';
      throw new ConcordatError(
        { code: 'COSIGNATURES_MISSING' },
        `its classical signatures hold, but ${lack}`,
      );
    });
  const [scheme, document] = [await loadPostQuantum(name), readJson(file)];
  const found = attributed(file, () =>
    checkCosignatures(manifest, seal, document, scheme, given === manifest ? undefined : given),
  );
  return told(
    { ...found, holds: true },
    `${name} holds, by ${found.signers.join(', ')} (${found.wanted} wanted)`,
  );
}

/** For what has classical signatures only: under a manifest that promises more, it passes only for who knows that. */
export function expectClassical(manifest: Manifest, { classicalOnly, cosignatures }: CosignedFlags): void {
  if (cosignatures !== undefined) usageError('--cosignatures goes with a seal');
  if (schemeOf(manifest.banks) && !classicalOnly)
    usageError('the manifest has post-quantum keys, which sign single seals alone: say --classical-only');
}
