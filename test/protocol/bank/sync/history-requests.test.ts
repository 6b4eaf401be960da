import { describe, expect, it } from 'vitest';
import { HistoryRequestQueue } from '../../../../src/protocol/bank/sync/history-requests.js';

const EMPTY = new Uint8Array(0);

describe('requests for sealed epochs', () => {
  const request = (to: number, epoch: number) =>
    ({ type: 'history-request', to, epoch, incarnation: EMPTY }) as const;

  it('are answered one at a time, taking banks in turn and only the latest request of each', () => {
    const requests = new HistoryRequestQueue();
    for (const [to, epoch] of [
      [1, 0],
      [1, 5],
      [2, 3],
      [1, 7],
    ] as const)
      requests.add(request(to, epoch));
    expect(requests.next()).toMatchObject({ to: 1, epoch: 7 });
    expect(requests.next()).toBeNull();
    requests.add(request(1, 8));
    requests.answered();
    expect(requests.next()).toMatchObject({ to: 2, epoch: 3 });
    requests.answered();
    expect(requests.next()).toMatchObject({ to: 1, epoch: 8 });
    requests.answered();
    expect(requests.next()).toBeNull();
  });
});
