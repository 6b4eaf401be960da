/** One bank's `ResultSync` among four banks, for orders of events that whole nodes reach only by chance. */

import { memoryBases } from '../../../src/data/base/base-store.js';
import { ResultSync } from '../../../src/node/reconciliation/fetching/result-sync.js';
import type { ResultList } from '../../../src/protocol/model/outcome/result.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';

const PEERS = [1, 2, 3];

export const EMPTY_LIST: ResultList = {
  rows: [],
  undecidedIds: [],
  undecidedRows: [],
  inheritsRows: false,
  secret: new Uint8Array(32),
  idKey: new Uint8Array(16),
  statisticsRoot: new Uint8Array(32),
};

interface Round {
  readonly epoch: number;
  readonly peers: readonly number[];
}

/** The test stands in for the bank and its peers. Nothing is stored. */
export class ScriptedSync {
  readonly #sync: ResultSync;
  readonly #bases = memoryBases({ schema: SCHEMA, oprf: null });

  /** @param lacks what the bank lacks of each epoch */
  constructor(private readonly lacks: readonly ('rows' | 'certificate')[]) {
    const manifest = {
      size: 4,
      faults: 1,
      banks: [...'abcd'].map((id) => ({ id })),
      indexOf: (id: string) => 'abcd'.indexOf(id),
      rules: { fetchesResults: true },
      schema: SCHEMA,
      parameters: { delta: 200, reconcileFunction: {} },
    };
    const results = {
      index: { allFrom: () => [...lacks.keys()], firstFrom: () => 0 },
      progress: { published: lacks.length },
      pending: [],
      unwrittenAt: (epoch: number) => ({
        seal: this.#sealOf(epoch),
        list: lacks[epoch] === 'rows' ? null : EMPTY_LIST,
      }),
    };
    const config = { bank: 'a', directory: 'no-such-state', results: 'no-such-results' };
    this.#sync = new ResultSync(
      { manifest, chain: { epoch: 0 } } as never,
      { config, results, wake: () => {}, attempt: async () => {} } as never,
      { statuses: new Map(PEERS.map((peer) => [peer, { epoch: lacks.length }])) } as never,
      { onPage: () => {} },
    );
  }

  /** Ticks, and returns the round that has begun, if any. */
  async nextRound(): Promise<Round | null> {
    let round: Round | null = null;
    const add = (input: { type: string; wanted: { seal: { header: Round } }; peers: number[] }): void => {
      if (input.type === 'fetch-result')
        round = { epoch: input.wanted.seal.header.epoch, peers: input.peers };
    };
    await this.#sync.tick({ add, bases: this.#bases } as never, PEERS, true);
    return round;
  }

  /** Reports the seal of a later epoch, whose result the bank has computed. */
  seal(epoch: number): void {
    this.#sync.onSealed({ epoch, seal: this.#sealOf(epoch), outcome: {}, inputs: [] } as never, true);
  }

  /** Lets a peer say that it has an epoch's certificate. */
  announce(peer: number, epoch: number): void {
    this.#sync.onOutput({ type: 'result-request', request: { to: peer, epoch, part: 0, isCertified: true } });
  }

  /** Ends a round in which every peer has answered that it has nothing better. */
  end({ epoch, peers }: Round): void {
    const answers = peers.map((peer) => ({ peer, isCertified: false }));
    this.#sync.onOutput({ type: 'result-round', epoch, result: null, answers, failed: [] });
  }

  #sealOf(epoch: number) {
    return { header: { epoch }, totals: { disputed: Number(epoch < this.lacks.length) } };
  }
}
