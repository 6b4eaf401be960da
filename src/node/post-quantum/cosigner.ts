import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { postQuantumSeed } from '../../crypto/keys/post-quantum.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { cosignedDigest } from '../../protocol/seal/cosignatures.js';
import { sealAtHead } from '../../protocol/seal/sealed-epoch.js';
import { Thread } from '../../system/thread.js';
import { locateScheme } from './schemes.js';

/**
 * The source code of a thread that makes one signature and then exits, so that the key leaves memory with it.
 * It verifies the signature before returning it, because a faulty one can reveal the key.
 */
const THREAD = `import('node:worker_threads').then(async ({ parentPort, workerData: { url, member, seed, digest, key } }) => {
  const signer = (await import(url))[member];
  const { secretKey } = signer.keygen(seed);
  const signature = signer.sign(digest, secretKey);
  for (const secret of [seed, secretKey]) secret.fill(0);
  if (!signer.verify(signature, digest, key)) throw new Error('it does not verify under the key in the manifest');
  parentPort.postMessage(signature);
});`;

/**
 * Adds a bank's post-quantum signature to seals. It signs only seals from the bank's own store, never one
 * that a caller supplies, and makes one signature at a time in a worker thread.
 */
export class Cosigner {
  #thread: Thread | null = null;
  #isClosed = false;

  /** Creates the cosigner of the named bank. `history` reads sealed epochs, like `Node.history`. */
  constructor(
    private readonly manifest: Manifest,
    private readonly bank: string,
    private readonly secrets: BankSecrets,
    private readonly history: (epoch: number) => Promise<Uint8Array[] | null>,
  ) {}

  /**
   * Returns this bank's post-quantum signature on the seal of an epoch.
   * @param genesisId the 32-byte id of the consortium's first manifest
   * @throws `COSIGNING_FAILED` with `epoch` and `reason`, or `POST_QUANTUM_PACKAGE_MISSING`
   */
  async sign(epoch: number, genesisId: Uint8Array): Promise<Uint8Array> {
    const { manifest } = this;
    const failure = (reason: string) =>
      new ConcordatError(
        { code: 'COSIGNING_FAILED', epoch, reason },
        `no co-signature of epoch ${epoch}: ${reason}`,
      );
    const own = manifest.banks[manifest.indexOf(this.bank)]?.postQuantum;
    if (!own) throw failure('the manifest has no post-quantum key of this bank');
    const seal = sealAtHead(await this.history(epoch), epoch, manifest.size);
    if (!seal) throw failure('the store has no seal of it');
    if (this.#isClosed || this.#thread)
      throw failure(this.#isClosed ? 'it was stopped' : 'another is being made');
    const task = {
      ...locateScheme(own.scheme),
      key: own.key,
      digest: cosignedDigest({ manifest, seal, genesisId }),
    };
    const seed = postQuantumSeed(this.secrets, own.scheme);
    this.#thread = new Thread(THREAD, {
      workerData: { ...task, seed },
      transferList: [seed.buffer as ArrayBuffer],
    });
    try {
      return await this.#thread.receive<Uint8Array>();
    } catch (error) {
      throw failure((error as Error).message);
    } finally {
      this.#thread = null;
    }
  }

  /** Aborts the signature in progress, and refuses further ones. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#thread?.terminate();
  }
}
