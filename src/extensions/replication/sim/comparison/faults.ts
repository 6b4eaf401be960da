import { maxFaults } from '../../../../consortium/manifest/quorum.js';
import { censor, engineBytes, impostor, type ReplicaAdversary } from '../log/adversary.js';

/** A fault that begins when the first batch is submitted. */
interface ComparisonFault {
  /** The description that reports show. */
  readonly description: string;
  /** Picks the replicas that crash and stay down. */
  readonly down?: (leader: number, followers: readonly number[]) => readonly number[];
  /** The milliseconds for which the leader is cut off from the other replicas. */
  readonly cutOffMs?: number;
  /** Makes the leader Byzantine. */
  readonly adversary?: ReplicaAdversary;
}

/**
 * Runs twins under one key. Each serves half of the replicas, including one of the banks that submit, and
 * receives the engine messages of all.
 */
const equivocation: ReplicaAdversary = ({ index }) => ({
  twin: (node) => ((node > index ? node - 1 : node) % 2) as 0 | 1,
  bothTwinsReceive: (_, bytes) => engineBytes(bytes) !== null,
});

/**
 * The faults under which engines are compared. None depends on an engine, so all engines face the same ones.
 */
export const FAULTS: Readonly<Record<string, ComparisonFault>> = {
  none: { description: 'nothing goes wrong' },
  'followers-down': {
    description: '⌊(n − 1)/3⌋ banks that do not lead crash',
    down: (_, followers) => followers.slice(-maxFaults(followers.length + 1)),
  },
  'leader-down': { description: 'the leader crashes', down: (leader) => [leader] },
  partition: { description: 'the leader is cut off from the other banks for 20 s', cutOffMs: 20_000 },
  equivocation: {
    description: 'the leader sends different orders to two halves of the banks',
    adversary: equivocation,
  },
  censorship: { description: 'the leader censors one bank', adversary: censor },
  forgery: {
    description: 'the leader proposes an operation in the name of another bank',
    adversary: impostor,
  },
};
