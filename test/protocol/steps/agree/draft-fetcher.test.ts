import { beforeAll, describe, expect, it } from 'vitest';
import type { QuorumCertificate } from '../../../../src/consortium/consensus/certificate.js';
import { Outbox } from '../../../../src/consortium/machine/effects.js';
import { genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { finish } from '../../../../src/data/steps.js';
import type { Output } from '../../../../src/protocol/effects/effects.js';
import { WriteAheadLog } from '../../../../src/protocol/effects/write-ahead-log.js';
import { OwnData } from '../../../../src/protocol/model/commitment/own-data.js';
import { FIRST_SYMBOLS } from '../../../../src/protocol/model/sketch/sketch-estimate.js';
import {
  DraftFetcher,
  type DraftFetcherHost,
  WANT_TIMER,
} from '../../../../src/protocol/steps/agree/draft-fetcher.js';
import type { EpochContext } from '../../../../src/protocol/steps/shared/context.js';
import { MAX_EARLY_BYTES } from '../../../../src/protocol/wire/early-messages.js';
import { MessageSender } from '../../../../src/protocol/wire/message-sender.js';
import { ResponseRateLimiter } from '../../../../src/protocol/wire/response-rate-limiter.js';
import { consortium, DELTA, type Fixture } from '../../fixtures/network.js';
import { wholeClaims } from '../../fixtures/whole-claims.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1);
});

const value = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);
const certificate = (
  fill: number,
  view: number,
  phase: 'prepare' | 'commit' = 'prepare',
): QuorumCertificate => ({
  phase,
  epoch: 0,
  slot: { view, index: 0 },
  value: value(fill),
  attested: false,
  signers: [0, 1, 3],
  signature: new Uint8Array(96),
});

function subject(held: Uint8Array[] = []) {
  const { manifest, suite, secrets, datasets } = fixture;
  const outbox = new Outbox<Output>();
  const secret = secrets[0]!;
  const context: EpochContext = {
    initialSymbols: FIRST_SYMBOLS,
    manifest,
    suite,
    chain: genesisChain(manifest),
    self: 0,
    secrets: secret,
    own: new OwnData(wholeClaims(datasets[0]!), secret.vault, {
      consortiumId: manifest.consortiumId,
      bank: 0,
      epoch: 0,
    }),
    sender: new MessageSender(4, 0, outbox),
    outbox,
    wal: new WriteAheadLog({ banks: 4, consortiumId: manifest.consortiumId, secrets: secret, suite, outbox }),
    rateLimiter: new ResponseRateLimiter(outbox, manifest.parameters.delta),
    runNext: (_, work) => void finish(work),
    holdsBase: () => true,
    bufferSpaceFor: () => MAX_EARLY_BYTES,
    observe: () => {},
    observeCertificate: () => {},
    accuse: () => {},
    backoffLevel: () => 0,
    isOvertaken: () => false,
    isWithdrawn: () => false,
    onlyVotes: () => false,
    wantsStop: () => false,
    isProvenFaulty: () => false,
    sendEvidence: () => {},
  };
  const drafts = { has: (wanted: Uint8Array) => held.some((each) => each[0] === wanted[0]) };
  const fetcher = new DraftFetcher(context, { drafts, decision: () => null } as unknown as DraftFetcherHost);
  const asked = (): { to: number; fill: number }[] =>
    outbox.take().send.map(({ to, bytes }) => {
      const message = fixture.decode(bytes);
      return { to, fill: message.type === 'want' && message.value ? message.value[0]! : -1 };
    });
  return { fetcher, outbox, asked };
}

describe('a missing draft', () => {
  it('is asked for after a moment, of one signer after the other but itself', () => {
    const { fetcher, outbox, asked } = subject();
    fetcher.request(certificate(1, 0));
    expect(outbox.take()).toMatchObject({ send: [], timers: [{ id: WANT_TIMER, after: DELTA }] });
    const turns = Array.from({ length: 4 }, () => {
      fetcher.onTimer();
      return asked()[0]!;
    });
    expect(turns.map(({ to }) => to)).toEqual([1, 3, 1, 3]);
    expect(turns.every(({ fill }) => fill === 1)).toBe(true);
  });

  it('is requested from the same signers again only after a pause that doubles, until a new fetch begins', () => {
    const { fetcher, outbox } = subject();
    const nextWait = (): number => {
      outbox.take();
      fetcher.onTimer();
      return outbox.take().timers[0]!.after! / DELTA;
    };
    fetcher.request(certificate(1, 0));
    expect(Array.from({ length: 8 }, nextWait)).toEqual([2, 8, 2, 16, 2, 32, 2, 32]);
    fetcher.requestNow(certificate(1, 0));
    expect(nextWait()).toBe(8);
  });

  it('is requested on time although the same or older certificates keep arriving', () => {
    const { fetcher, outbox, asked } = subject();
    fetcher.request(certificate(2, 3));
    outbox.take();
    for (const other of [certificate(2, 3), certificate(1, 0), certificate(3, 3), certificate(1, 2)])
      fetcher.request(other);
    expect(outbox.take().timers).toEqual([]);
    fetcher.onTimer();
    expect(asked()).toEqual([{ to: 1, fill: 2 }]);
  });

  it('is superseded by the draft of a higher certificate or of a decision', () => {
    const { fetcher, asked } = subject();
    fetcher.request(certificate(2, 3));
    fetcher.request(certificate(4, 5));
    expect(fetcher.isFetching(value(4))).toBe(true);
    fetcher.request(certificate(1, 0, 'commit'));
    expect(fetcher.isFetching(value(1))).toBe(true);
    fetcher.onTimer();
    expect(asked()).toEqual([{ to: 1, fill: 1 }]);
  });

  it('is no longer requested once it has arrived, so that any other draft can be fetched', () => {
    const held: Uint8Array[] = [];
    const { fetcher, outbox, asked } = subject(held);
    fetcher.request(certificate(2, 3));
    outbox.take();
    held.push(value(2));
    fetcher.onTimer();
    expect(asked()).toEqual([]);
    fetcher.request(certificate(1, 0));
    expect(fetcher.isFetching(value(1))).toBe(true);
  });

  it('is requested again after the decision if its dispersal headers are still missing', () => {
    const held: Uint8Array[] = [];
    const { fetcher, outbox, asked } = subject(held);
    fetcher.request(certificate(2, 3));
    held.push(value(2)); // the draft arrives without a request
    fetcher.onTimer();
    held.length = 0; // the headers of what it agrees on have not
    outbox.take();
    fetcher.request(certificate(2, 3, 'commit'));
    expect(outbox.take().timers).toMatchObject([{ id: WANT_TIMER, after: DELTA }]);
    fetcher.onTimer();
    expect(asked()).toEqual([{ to: 1, fill: 2 }]);
  });

  it('is asked for at once when the view waits for it', () => {
    const { fetcher, asked } = subject();
    fetcher.request(certificate(4, 5));
    fetcher.requestNow(certificate(2, 3));
    expect(asked()).toEqual([{ to: 1, fill: 2 }]);
    fetcher.stop();
    fetcher.onTimer();
    expect(asked()).toEqual([]);
  });
});
