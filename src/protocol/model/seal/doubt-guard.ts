// The library's refusal of well-signed documents that retired keys could have made.

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { mayBeForged } from '../../../consortium/reconfiguration/retired-keys.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import { ConcordatError, isConcordatError } from '../../../errors/error.js';
import { confirmSeal, type LaterSeals } from './confirmation.js';
import type { VerifiedPartitions } from './partitions.js';
import { type Configuration, claimedEpoch, configurationAt, isSkipped } from './reconfiguration-document.js';
import { resolutionOf, type Seal, type VerifiedSeal } from './seal.js';
import type { SealedEpochError } from './sealed-epoch.js';

/** The reasons why a document with valid signatures is not accepted by default. */
type DoubtError =
  /**
   * The signatures are valid, but a recovery skipped this `epoch`. Nothing later confirms the document, and
   * retired keys could have made it.
   */
  | { readonly code: 'EPOCH_SKIPPED'; readonly epoch: number }
  /**
   * The signatures are valid, but as many banks as may now be Byzantine could have made the document of this
   * `epoch`, with any keys that have been retired since. Honest documents get this code too.
   */
  | { readonly code: 'KEYS_RETIRED'; readonly epoch: number };

/** The members of a verifier's answer that state a doubt. */
type Marks = Pick<VerifiedSeal, 'skipped' | 'retired' | 'confirmedBy'>;

/** The caller's checked options. */
export interface DoubtOptions {
  readonly allowSkipped: boolean;
  readonly allowRetired: boolean;
  readonly confirmedBy: readonly unknown[];
}

const ADVICE = {
  'no-later-seal': 'Pass the later seals as confirmedBy, up to one that the present keys have signed',
  'function-output':
    'It depends on the output of the reconcile function, which no later seal confirms. Compare its root with those of more than a third of the members',
  partitions: 'Verify the seal of each partition by itself, with its later seals as confirmedBy',
  history: 'Verify the history again once the banks have sealed an epoch with their present keys',
} as const;

/** Returns the error for a document that retired keys could have made. */
export function retiredError(epoch: number, advice: keyof typeof ADVICE): ConcordatError<DoubtError> {
  const sentences = [
    `as many banks as may now be Byzantine, with any keys that have been retired since, could have made the seal of epoch ${epoch}`,
    ADVICE[advice],
    'If you have held it since before those changes of manifest, pass allowRetired: true',
  ];
  return new ConcordatError<DoubtError>({ code: 'KEYS_RETIRED', epoch }, sentences.join('. '));
}

/**
 * Judges a document by the manifests that have followed its own. Call it only after all other checks have
 * passed, so that a forgery never gets one of its milder codes. Its methods throw `EPOCH_SKIPPED` and
 * `KEYS_RETIRED`, unless the options allow such a document.
 */
export class DoubtGuard {
  constructor(
    private readonly latest: Configuration,
    private readonly options: DoubtOptions,
    private readonly suite: SignatureSuite,
  ) {}

  /**
   * Returns the marks for a verified seal.
   * @param hasPartialRow as for {@link confirmSeal}, whose errors it throws too
   */
  admitSeal(seal: Seal, hasPartialRow = false): Marks {
    const { latest, options, suite } = this;
    const { epoch } = seal.header;
    if (this.#admitSkipped(epoch)) {
      const { resolution } = resolutionOf(this.#manifestAt(epoch), seal);
      return { ...this.#retiredMark({ epoch, resolution }), skipped: true };
    }
    const confirmation = confirmSeal(latest, seal, hasPartialRow, laterSealsIn(options.confirmedBy), suite);
    if (!confirmation) return {};
    if (confirmation.state === 'confirmed') return { retired: true, confirmedBy: confirmation.epoch };
    if (!options.allowRetired) throw retiredError(epoch, confirmation.state);
    return { retired: true };
  }

  /** Returns a verified combined seal with its marks. Each partition has its own chain, so nothing confirms it. */
  admitPartitions(whole: VerifiedPartitions): VerifiedPartitions {
    const skipped = this.#admitSkipped(whole.epoch) && ({ skipped: true } as const);
    const seals = whole.seals.map((seal) => ({ ...seal, ...this.#retiredMark(seal), ...skipped }));
    const isRetired = seals.some(({ retired }) => retired);
    if (isRetired && !skipped && !this.options.allowRetired) throw retiredError(whole.epoch, 'partitions');
    return { ...whole, seals, ...(isRetired && { retired: true }), ...skipped };
  }

  /** Returns whether the epoch was skipped. `allowSkipped` then accepts that retired keys could have sealed it. */
  #admitSkipped(epoch: number): boolean {
    if (!isSkipped(this.latest, epoch)) return false;
    if (this.options.allowSkipped) return true;
    throw new ConcordatError<DoubtError>(
      { code: 'EPOCH_SKIPPED', epoch },
      [
        `a recovery skipped epoch ${epoch}, so retired keys could have made this document;`,
        'ask for one of a later epoch, or pass allowSkipped: true if you have held it since before that recovery',
      ].join(' '),
    );
  }

  #retiredMark(seal: { epoch: number; resolution?: VerifiedSeal['resolution'] }): Marks {
    const isRetired = mayBeForged(
      this.#manifestAt(seal.epoch),
      this.latest.manifest,
      seal.resolution?.signers,
    );
    return isRetired ? { retired: true } : {};
  }

  #manifestAt(epoch: number): Manifest {
    return configurationAt(this.latest, epoch).manifest;
  }
}

/** Indexes parsed seals by the epochs that they claim, which {@link confirmSeal} verifies. */
function laterSealsIn(documents: readonly unknown[]): LaterSeals {
  const documentByEpoch = new Map(documents.map((document) => [claimedEpoch(document), document]));
  return {
    lastEpoch: () => [...documentByEpoch.keys()].reduce((last, epoch) => Math.max(last, epoch), -1),
    read(epoch) {
      if (documentByEpoch.has(epoch)) return documentByEpoch.get(epoch);
      throw new ConcordatError<SealedEpochError>(
        { code: 'SEALED_EPOCH_INVALID', epoch, reason: 'epoch' },
        `confirmedBy lacks the seal of epoch ${epoch}, which links the document to later ones`,
      );
    },
    checking(epoch, check) {
      try {
        return check();
      } catch (cause) {
        if (!isConcordatError(cause)) throw cause;
        throw new ConcordatError(cause.detail, `the seal of epoch ${epoch}: ${cause.message}`, { cause });
      }
    },
  };
}
