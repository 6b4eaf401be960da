import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { struct, u53 } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { BaseStore } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import { diskFailureOf } from '../../host/storage/sqlite.js';
import type { StateFile } from '../../host/storage/state-file.js';
import { decodeClaims, encodeClaims } from './claims-segments.js';

/** A run of an epoch. */
export interface EpochRun {
  readonly epoch: number;
  readonly run: number;
}

const runCodec = struct<EpochRun>({ epoch: u53, run: u53 });

/** The prefix of the names under which claims are stored. */
const CLAIMS = 'claims/';

/**
 * Stores the claims with which a bank has agreed to begin the runs of an epoch. After a crash it begins the latest run
 * with the same ones, and it needs those of an earlier run if a draft of that run is decided after all. Methods throw
 * the errors of {@link StateFile}.
 */
export class RunStore {
  readonly #id: string;

  constructor(
    private readonly state: StateFile,
    private readonly manifest: Manifest,
  ) {
    this.#id = toHex(manifest.consortiumId);
  }

  /** The run that was stored last, or null if the bank has never agreed to one under this manifest. */
  get latest(): EpochRun | null {
    return this.state.get(`run/${this.#id}`, runCodec);
  }

  /**
   * Stores the plain claims of a run durably, and removes those of other runs.
   * @param needed the runs of the same epoch whose claims must stay, or null if all must
   */
  store({ epoch, run }: EpochRun, claims: Claims, needed: readonly number[] | null): void {
    const { state } = this;
    const isNeeded = (name: string): boolean =>
      !needed || needed.some((each) => name.startsWith(this.#nameOf({ epoch, run: each })));
    state.transaction(() => {
      for (const name of state.names())
        if (name.startsWith(CLAIMS) && !isNeeded(name)) state.setPieces(name, []);
      state.setPieces(this.#nameOf({ epoch, run }), encodeClaims(claims));
      state.set(`run/${this.#id}`, runCodec, { epoch, run });
    });
  }

  /**
   * Stores a run's claims with their OPRF elements too, so that loading them costs no budget.
   * @param isCommitted whether the bank has signed a commitment for the run, so that stored claims must not change
   */
  storeEvaluated(run: EpochRun, claims: Claims, isCommitted: boolean): void {
    const name = this.#nameOf(run, true);
    if (!isCommitted || !this.state.names().includes(name)) this.state.setPieces(name, encodeClaims(claims));
  }

  /**
   * Returns the claims of a run, or null if they are missing or damaged, or if the store lacks their base.
   * @param oprfKey the OPRF public key, to get the claims with their OPRF outputs
   */
  load(run: EpochRun, bases: BaseStore, oprfKey?: Uint8Array): Claims | null {
    try {
      const segments = this.state.pieces(this.#nameOf(run, oprfKey !== undefined));
      return decodeClaims(this.manifest.schema, bases, segments, oprfKey);
    } catch (error) {
      if (!isConcordatError(error) || diskFailureOf(error)) throw error;
      return null;
    }
  }

  #nameOf({ epoch, run }: EpochRun, isEvaluated = false): string {
    return `${CLAIMS}${this.#id}/${epoch}/${run}/${isEvaluated ? 'evaluated' : ''}`;
  }
}
