// Leader election for callers' protocols, on the schedule that Concordat's own epochs follow.
import { expectList } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { copyBytes, equalBytes, toHex, uint64 } from '../encoding/bytes.js';
import { type Decoded, encode, fixed, list, struct, u16, u53 } from '../encoding/encoding.js';
import { hash } from '../hashes/hash.js';
import { expectRandom } from '../keys/entropy.js';
import { edwardsKeyFault } from '../keys/public-key.js';
import { firstSchedule, nextSchedule } from '../vrf/leader-schedule.js';
import { ell2 } from '../vrf/vrf.js';
import { domainBytes, expectInteger, expectOptions, findRepeat } from './arguments.js';

/**
 * The terms of an election. Every party must use the same ones, with the keys in the same order.
 * @experimental
 */
export interface ElectionOptions {
  /** The name of your application and purpose, 1 to 255 bytes in UTF-8, such as `example.org/leaders/1`. */
  readonly domain: string;
  /** The VRF public keys of 1 to 65,535 parties. A party is identified by its index in this list. */
  readonly publicKeys: readonly Uint8Array[];
  /**
   * At least 32 public random bytes that no party could choose, or know before all keys were fixed. Otherwise
   * a party can try keys until one makes it the leader.
   */
  readonly seed: Uint8Array;
}

/**
 * An immutable state of a leader election. In each round, a seed puts the parties into a uniformly random
 * order, and they lead one view each until one succeeds. That leader's VRF output seeds the next round. The
 * order is public throughout its round.
 *
 * A leader cannot choose its output, but it sees it first and can withhold it. Its view then fails, the next
 * leader's output is used, and it comes last in the next round. Colluding parties that hold the first k
 * places can thus choose among k known draws and one unknown. The seeds are therefore no unbiased random
 * beacon.
 *
 * The parties must agree, for example through a quorum certificate, on the view that completes a round.
 * @experimental
 */
export interface Election {
  /** The number of completed rounds. */
  readonly round: number;
  /** The number of leaders that were skipped in this round. */
  readonly view: number;
  /** The index of the current leader: entry `view` of `order`, which starts over at its end. */
  readonly leader: number;
  /** The indices of all parties, in the order in which they lead this round. */
  readonly order: readonly number[];
  /** This round's seed, 32 bytes. Parties with the same seed and order have the same leaders. */
  readonly seed: Uint8Array;
  /**
   * Creates the leader's proof for this round and view, 80 bytes.
   * @throws `ELECTION_NOT_LEADER` unless this is the leader's secret key.
   */
  prove(secretKey: Uint8Array): Uint8Array;
  /** Returns the next round, or null unless `proof` is the leader's proof for this round and view. */
  next(proof: Uint8Array): Election | null;
  /**
   * Returns this round with the next leader, after the current one has failed.
   * @param views the number of leaders to skip, 1 by default. Never take it from one party's word: a party
   * that can choose the view can choose among many outputs.
   */
  skip(views?: number): Election;
  /** Encodes this state canonically, so that the parties can sign or compare it. It contains no secret. */
  toBytes(): Uint8Array;
}

type State = Decoded<typeof stateCodec>;

const MAX_PARTIES = 2 ** 16 - 1;

const stateCodec = struct({
  round: u53,
  view: u53,
  seed: fixed(32, 'seed'),
  order: list(u16, MAX_PARTIES, 'order'),
  publicKeys: list(fixed(32, 'public key'), MAX_PARTIES, 'public keys'),
});

/**
 * Starts a leader election at round 0.
 * @throws `ELECTION_KEY_INVALID` or `ELECTION_KEY_REPEATED`, with the `party` at fault; `DOMAIN_INVALID`;
 * `RANDOMNESS_DEGENERATE` for a seed that is too short, constant or a simple pattern;
 * `ARGUMENT_OUT_OF_RANGE`.
 * @example
 * ```ts
 * import { vrf } from 'concordat/crypto';
 *
 * // In production, each party generates its own pair.
 * const pairs = [0, 1, 2, 3].map(() => vrf.generateKeyPair());
 * const publicKeys = pairs.map(({ publicKey }) => publicKey);
 * const seed = crypto.getRandomValues(new Uint8Array(32)); // agreed after the keys are fixed
 * const first = vrf.startElection({ domain: 'example.org/leaders/1', publicKeys, seed });
 *
 * // The parties agree that the first leader has failed, so the second completes the round.
 * const second = first.skip();
 * const proof = second.prove(pairs[second.leader]!.secretKey);
 * console.log(second.view, second.next(proof)?.round); // 1 1
 * ```
 * @experimental
 */
export function startElection(options: ElectionOptions): Election {
  const { domain } = expectOptions(options, ['domain', 'publicKeys', 'seed']);
  const seed = hash('application-election', domainBytes(domain), expectRandom(options.seed, 'seed'));
  const publicKeys = expectKeys(options.publicKeys).map(copyBytes);
  return electionAt({ round: 0, view: 0, seed, order: firstSchedule(seed, publicKeys), publicKeys });
}

function expectKeys(publicKeys: readonly Uint8Array[]): readonly Uint8Array[] {
  expectInteger(expectList(publicKeys, 'publicKeys').length, 'publicKeys.length', 1, MAX_PARTIES);
  for (const [party, key] of publicKeys.entries()) {
    const reason = edwardsKeyFault(key);
    if (reason) {
      throw new ConcordatError(
        { code: 'ELECTION_KEY_INVALID', party, reason },
        `publicKeys[${party}] is not a VRF public key of 32 bytes (${reason})`,
      );
    }
  }
  const repeat = findRepeat(publicKeys.map(toHex));
  if (repeat) {
    throw new ConcordatError(
      { code: 'ELECTION_KEY_REPEATED', party: repeat.second },
      `publicKeys[${repeat.second}] is the same as publicKeys[${repeat.first}]`,
    );
  }
  return publicKeys;
}

function electionAt(state: State): Election {
  const { round, view, seed, order, publicKeys } = state;
  const leader = order[view % order.length]!;
  const input = hash('application-election', seed, uint64(round), uint64(view));
  return {
    round,
    view,
    leader,
    order: [...order],
    seed: copyBytes(seed),

    prove(secretKey) {
      if (!equalBytes(ell2.publicKey(secretKey), publicKeys[leader]!)) {
        throw new ConcordatError(
          { code: 'ELECTION_NOT_LEADER', leader },
          `party ${leader} leads this view, and this is not its VRF secret key`,
        );
      }
      return ell2.prove(expectRandom(secretKey, 'secretKey'), input);
    },

    next(proof) {
      const output = ell2.verify(publicKeys[leader]!, input, proof);
      if (!output) return null;
      const drawn = nextSchedule(order, view, round + 1, output);
      return electionAt({ round: round + 1, view: 0, seed: drawn.seed, order: drawn.schedule, publicKeys });
    },

    skip(views = 1) {
      expectInteger(views, 'views', 0, Number.MAX_SAFE_INTEGER - view);
      return electionAt({ ...state, view: view + views });
    },

    toBytes: () => encode(stateCodec, state),
  };
}
