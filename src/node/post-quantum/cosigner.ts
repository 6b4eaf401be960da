import { Worker } from 'node:worker_threads';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { postQuantumSeed } from '../../crypto/keys/post-quantum.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { cosignedDigest } from '../../protocol/seal/cosignatures.js';
import { sealAtHead } from '../../protocol/seal/sealed-epoch.js';
import { locateScheme } from './schemes.js';

/** One signature, and the thread ends with all that it knew. None that is faulty leaves it: such a one can give the key away. */
const THREAD = `import('node:worker_threads').then(async ({ parentPort, workerData: { url, member, seed, digest, key } }) => {
  const signer = (await import(url))[member];
  const { secretKey } = signer.keygen(seed);
  const signature = signer.sign(digest, secretKey);
  for (const secret of [seed, secretKey]) secret.fill(0);
  if (!signer.verify(signature, digest, key)) throw new Error('it does not hold under the key in the manifest');
  parentPort.postMessage(signature);
});`;

/** Co-signs the seals of a bank's own store, and nothing that it is only told. One at a time, in a thread. */
export class Cosigner {
  #thread: Worker | null = null;
  #isClosed = false;

  /** For the bank of this name; `history` is as `Node.history`. */
  constructor(
    private readonly manifest: Manifest,
    private readonly bank: string,
    private readonly secrets: BankSecrets,
    private readonly history: (epoch: number) => Promise<Uint8Array[] | null>,
  ) {}

  /**
   * This bank's post-quantum signature on the seal of an epoch.
   * @param genesisId id of the consortium's first manifest, 32 bytes
   * @throws `COSIGNING_FAILED` with `epoch` and `reason`, `POST_QUANTUM_PACKAGE_MISSING`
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
      digest: cosignedDigest({ manifest, seal, genesisId: genesisId }),
    };
    const seed = postQuantumSeed(this.secrets, own.scheme);
    const thread = new Worker(THREAD, {
      eval: true,
      workerData: { ...task, seed },
      transferList: [seed.buffer as ArrayBuffer],
    });
    this.#thread = thread;
    return new Promise<Uint8Array>((resolve, reject) => {
      thread.once('message', resolve);
      thread.once('error', (error) => reject(failure(error.message)));
      thread.once('exit', () => reject(failure('it was stopped')));
    }).finally(() => {
      this.#thread = null;
    });
  }

  /** Breaks off what is being signed, and signs no more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#thread?.terminate();
  }
}
