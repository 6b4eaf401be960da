import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Bank, BankOptions } from '../../protocol/bank.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { BLS_STATEMENTS } from '../../protocol/evidence/signed-statement.js';
import type { Random } from '../../protocol/local/random.js';
import type { OprfMessageBody } from '../../protocol/oprf/messages.js';
import { type Statement, statementDigest } from '../../protocol/signing/statement.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Effects, Input } from '../../protocol/wire/effects.js';
import { messageCodec } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';

/** The errors for an unknown or invalid adversary. */
export type AdversaryError =
  /** No built-in strategy has this name. `known` lists the valid names. */
  | { readonly code: 'ADVERSARY_UNKNOWN'; readonly name: string; readonly known: readonly string[] }
  /** The definition of a strategy is incomplete. */
  | { readonly code: 'ADVERSARY_INVALID'; readonly reason: string };

/** A message that a Byzantine bank sends. */
export interface AdversarialSend {
  /** The index of the receiver. */
  readonly to: number;
  /** The bytes to send. They need not be a valid message. */
  readonly bytes: Uint8Array;
  /** The delay before sending, in milliseconds. The default is 0. */
  readonly after?: number;
}

/**
 * The state and the tools available to an attack while its bank handles one input, such as a message or a
 * timer.
 */
export interface AttackContext {
  /** The bank's real protocol core. It keeps running regardless of what the attack sends. */
  readonly bank: Bank;
  /** The bank's index in the manifest. */
  readonly index: number;
  /** The bank's dataset in the run that it is in, including any falsified records. */
  readonly dataset: Dataset;
  /** The consortium's manifest. */
  readonly manifest: Manifest;
  /** The bank's own secret keys. */
  readonly secrets: BankSecrets;
  /** The cryptographic suite of the simulation. */
  readonly suite: Suite;
  /** The indices of all Byzantine banks, including this one. They may collude. */
  readonly accomplices: readonly number[];
  /** The input that the core is handling. */
  readonly input: Input;
  /** The decoded message of the input, or null if the input is not a well-formed message. */
  readonly received: Message | null;
  /** The number of inputs that this bank has had, including this one. */
  readonly step: number;
  /** The simulated time in milliseconds. */
  readonly now: number;
  /** This bank's own random stream, derived from the seed. */
  readonly random: Random;
  /** The attack's state between inputs. Each bank has its own map. */
  readonly memory: Map<string, unknown>;
  /** Halts the bank permanently. Its core receives no further input. */
  stop(): void;
  /** Decodes a message. */
  decode(bytes: Uint8Array): Message;
  /** Encodes a message. */
  encode(message: Message): Uint8Array;
  /** Signs any statement with this bank's key, bypassing the safety rules and the write-ahead log. */
  sign(statement: Statement): Uint8Array;
}

/** The information available to a strategy that alters a bank's records. */
export interface RecordsContext {
  /** The bank's index in the manifest. */
  readonly index: number;
  /** The indices of all Byzantine banks, including this one. */
  readonly accomplices: readonly number[];
  /** This bank's own random stream, derived from the seed. */
  readonly random: Random;
  /** A random stream that all accomplices share, so that they can make the same changes. */
  readonly sharedRandom: Random;
  /**
   * The true datasets of all banks. The protocol's promises must hold even against a bank that knows the
   * others' keys.
   */
  readonly datasets?: readonly Dataset[];
  /** Whether proofs of statistics are required. */
  readonly requiresProofs?: boolean;
  /** Whether the profile is `private`. The dataset is still plain here; OPRF outputs are added afterwards. */
  readonly isPrivate?: boolean;
}

/** A replacement for a Byzantine bank's protocol core. */
export interface ByzantineCore {
  /** Handles one input, as {@link Bank.step} does. */
  step(input: Input): Effects;
}

/** The parts from which a strategy builds a {@link ByzantineCore}. */
export interface CoreContext {
  /** The core that an honest bank would run. */
  readonly bank: Bank;
  /**
   * Creates another core with the same keys, optionally restarted from a write-ahead log and a chain state.
   */
  readonly create: (restart?: Pick<BankOptions, 'log' | 'chain'>) => Bank;
  /** The bank's index in the manifest. */
  readonly index: number;
  /** The consortium's manifest. */
  readonly manifest: Manifest;
  /** This bank's own random stream, derived from the seed. */
  readonly random: Random;
}

/** A Byzantine strategy: a set of optional hooks into one bank. Any strategy can be assigned to any bank. */
export interface Adversary {
  /** The name used in reports and in the options of `simulate`. */
  readonly name: string;
  /** A short description for help texts. */
  readonly description?: string;
  /** Alters the bank's records before the epoch starts. */
  readonly records?: (dataset: Dataset, context: RecordsContext) => Dataset;
  /** Creates a replacement for the bank's core, which is used in all epochs. */
  readonly core?: (context: CoreContext) => ByzantineCore;
  /**
   * Returns whether the bank's core receives an input. `attack` is not called for a dropped input. By default
   * all inputs are accepted.
   */
  readonly accepts?: (context: AttackContext) => boolean;
  /** Takes the messages that the core is about to send, and returns the messages to send instead. */
  readonly attack?: (
    outgoing: readonly AdversarialSend[],
    context: AttackContext,
  ) => readonly AdversarialSend[];
  /** @internal Alters the bank's messages in the OPRF protocol. By default the bank follows that protocol. */
  readonly oprf?: OprfAttack;
  /** Returns whether `attack` is applied to this input. By default it always is. */
  readonly trigger?: (context: AttackContext) => boolean;
}

/**
 * Defines a custom strategy, which can be used wherever the name of a built-in one is accepted.
 *
 * @example
 * ```ts
 * const mute = defineAdversary({
 *   name: 'mute-after-a-second',
 *   attack: () => [],
 *   trigger: ({ now }) => now > 1000,
 * });
 * ```
 * @throws {@link AdversaryError} `ADVERSARY_INVALID` if the strategy has no name or no hook
 */
export function defineAdversary(adversary: Adversary): Adversary {
  const invalid = (reason: string): never => {
    throw new ConcordatError<AdversaryError>(
      { code: 'ADVERSARY_INVALID', reason },
      `invalid adversary: ${reason}`,
    );
  };
  if (typeof adversary.name !== 'string' || adversary.name === '') invalid('it has no name');
  if (!adversary.attack && !adversary.records && !adversary.accepts && !adversary.core && !adversary.oprf)
    invalid('it has none of `attack`, `records`, `accepts` and `core`');
  return Object.freeze({ ...adversary });
}

/** Creates the functions of an {@link AttackContext} that encode, decode and sign. */
export function createAttackTools(
  manifest: Manifest,
  secrets: BankSecrets,
  suite: Suite,
): Pick<AttackContext, 'decode' | 'encode' | 'sign'> {
  const codec = messageCodec(manifest.size);
  return {
    decode: (bytes) => decode(codec, bytes),
    encode: (message) => encode(codec, message),
    sign: (statement) => {
      const digest = statementDigest(manifest.consortiumId, statement);
      return BLS_STATEMENTS.has(statement.type)
        ? suite.bls.sign(secrets.bls, digest)
        : suite.identity.sign(secrets.identity, digest);
    },
  };
}

/** A message of the OPRF protocol to be sent. */
export interface OprfSend {
  readonly to: number;
  readonly bytes: Uint8Array;
  /**
   * The bank that a Byzantine sender impersonates. Authenticated links prevent this, but the signatures must
   * not rely on that.
   */
  readonly as?: number;
}

/**
 * The state and the tools of a Byzantine bank in one round of OPRF requests. An epoch that waits for budget
 * renewals has several rounds.
 */
export interface OprfAttackContext {
  readonly index: number;
  readonly epoch: number;
  /** The number of this round under the manifest, from 1. */
  readonly round: number;
  /** The end of the current budget period, in seconds since 1970. */
  readonly periodEnd: number;
  readonly manifest: Manifest;
  readonly group: Ristretto;
  /** The bank's plain dataset, including any falsified records. */
  readonly dataset: Dataset;
  /** The key shares of all Byzantine banks, by index. */
  readonly shares: ReadonlyMap<number, bigint>;
  /** The bank's key share and element cache under the previous manifest, if there was one. */
  readonly former: { readonly share: Uint8Array; readonly cache: OprfElementCache } | null;
  /** The most recent messages that honest banks sent to anyone, including those under earlier manifests. */
  readonly intercepted: readonly Uint8Array[];
  /** Whether this is the bank's first step in this round. */
  readonly isFirstStep: boolean;
  /** The message that the bank has just received, if any. */
  readonly received: OprfMessageBody | null;
  readonly random: Random;
  /** A random stream that is the same for all Byzantine banks. Fork it before drawing. */
  readonly sharedRandom: Random;
  /** State shared by all Byzantine banks across all epochs. */
  readonly memory: Map<string, unknown>;
  /** Signs and encodes any message with this bank's key. */
  sign(body: OprfMessageBody): Uint8Array;
  /** Runs an action after `deltas` times Δ, and sends the messages that it returns. */
  later(deltas: number, action: () => readonly OprfSend[]): void;
  /** Stops the bank's OPRF client for this round. */
  cancel(): void;
  /**
   * Stores an OPRF element that the attack has computed. The checker counts it as a tested guess if it is
   * correct.
   */
  storeElement(digest: Uint8Array, element: Uint8Array): void;
  /** Makes the bank's dataset use this element in this epoch instead of the true one. */
  forgeElement(digest: Uint8Array, element: Uint8Array): void;
}

/**
 * Takes the messages that a bank's OPRF server and client are about to send, and returns the messages to send
 * instead.
 */
export type OprfAttack = (outgoing: readonly OprfSend[], context: OprfAttackContext) => readonly OprfSend[];
