import { digestOf } from '../../../src/extensions/replication/core/linear/block.js';
import { Cluster } from '../../extensions/replication/core/linear/cluster.js';

/** The facts of one run in which replica 1 loses its log. */
interface Run {
  /** The last height at which it voted before the loss. */
  readonly voted: number;
  /** The height of the block with its nonce. */
  readonly nonce: number;
  /** Its open height when the nonce is reported. After a state transfer that may be below the nonce's. */
  readonly reportedAt: number;
  /** The height at which it restarts once more, from its compacted log. */
  readonly restartsAt: number;
}

/** Returns the heights up to `last` at which the replica votes after the loss. Each block has one payload. */
function heightsVoted({ nonce, reportedAt, restartsAt }: Run, last: number): number[] {
  const cluster = new Cluster();
  const forger = cluster.forger(0, 2, 3);
  cluster.restart(1, [], 0, true);
  for (let height = 1; height <= last; height++) {
    if (height === reportedAt) cluster.step(1, { type: 'nonce-ordered', index: nonce });
    if (height === restartsAt) cluster.restart(1, cluster.nodes[1]!.engine.compact());
    const block = { view: 0, first: height, payloads: [Uint8Array.of(height)] };
    const rival = { ...block, payloads: [Uint8Array.of(0)] };
    cluster.tell(0, 1, forger.propose({ height, round: 0, block: rival, justification: null }));
    const certificate = forger.certificate('commit', { height, round: 0 }, digestOf(block));
    cluster.tell(0, 1, { type: 'blocks', blocks: [{ block, certificate }] });
  }
  return cluster.sent.flatMap(({ message }) => (message.type === 'vote' ? [message.height] : []));
}

/**
 * Runs the real engine through every placement of a loss, a nonce, its report and a restart within `heights`
 * heights. A Byzantine leader offers the replica a rival block at each height.
 *
 * @param isFresh whether the nonce was created after the loss, and so is at no height below the last vote. False
 * shows that the check can fail.
 * @returns the number of runs, and the violation: `twice` for a vote at a height at which the replica may have
 * voted before, or `never` for a replica that does not vote again although its nonce was reported in time
 */
export function exploreRejoining(
  heights: number,
  isFresh = true,
): { runs: number; broken: 'twice' | 'never' | null } {
  const all = Array.from({ length: heights }, (_, i) => i + 1);
  const runs = all.flatMap((voted) =>
    all
      .filter((nonce) => !isFresh || nonce >= voted)
      .flatMap((nonce) =>
        all.flatMap((reportedAt) => all.map((restartsAt) => ({ voted, nonce, reportedAt, restartsAt }))),
      ),
  );
  for (const run of runs) {
    const voted = heightsVoted(run, heights + 1);
    if (voted.some((height) => height <= run.voted)) return { runs: runs.length, broken: 'twice' };
    if (run.reportedAt > run.nonce && voted[0] !== run.reportedAt + 1)
      return { runs: runs.length, broken: 'never' };
  }
  return { runs: runs.length, broken: null };
}
