/**
 * The state machine of the replicated log, which decides the statements that count in each period. Only one period is
 * open at a time, and an operation for any other fails, so Byzantine banks cannot make the state grow.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import { type Certificate, certificateCodec } from '../../../crypto/bls/certificate.js';
import {
  type Codec,
  decode,
  encode,
  list,
  struct,
  u8,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { decodeOrCode } from '../../../replication/core/engine/engine.js';
import type { OperationInput } from '../../../replication/core/operations/operation.js';
import {
  failOperation,
  type StateAccess,
  type StateMachine,
} from '../../../replication/core/operations/state-machine.js';
import { isStatementSigned, signatureCodec } from '../signing.js';
import { type ConsortiumSeal, isCertified } from './seal.js';
import { type Head, isClosed, PeriodState } from './state.js';
import { type PeriodStatement, periodStatementCodec, statementToSign } from './statement.js';

/** A statement that another bank posts, with the signature of its own bank. */
export interface RelayedStatement {
  readonly bank: number;
  readonly statement: PeriodStatement;
  readonly signature: Uint8Array;
}

interface Operations {
  /** The submitter's statement. It needs no signature of its own, because the log authenticates the submitter. */
  statement: { readonly period: number; readonly statement: PeriodStatement };
  /** The submitter waits for no further statement. */
  close: { readonly period: number; readonly relayed: RelayedStatement[] };
  /** A quorum's signature on the statements of a closed period. */
  seal: { readonly period: number; readonly certificate: Certificate };
}

/** An operation of the log. */
export type PeriodOperation = {
  [K in keyof Operations]: { readonly type: K } & Operations[K];
}[keyof Operations];

/** The kind of a period's operations, to which a manifest's roles must admit every bank. */
export const PERIOD_KIND = 'period';

/** Returns the codec of the operations' payloads. */
export function periodOperationCodec(size: number): Codec<PeriodOperation> {
  const statement = periodStatementCodec(size);
  const relayed = struct<RelayedStatement>({ bank: u8, statement, signature: signatureCodec });
  return union<Pick<Operations, keyof Operations>>({
    statement: struct({ period: varint, statement }),
    close: struct({ period: varint, relayed: list(relayed, size, 'statements') }),
    seal: struct({ period: varint, certificate: certificateCodec(size) }),
  });
}

/** Returns an operation in the form in which it is submitted. */
export const periodOperation = (size: number, operation: PeriodOperation): OperationInput => ({
  kind: PERIOD_KIND,
  payload: encode(periodOperationCodec(size), operation),
});

/** Returns whether the consortium seals its periods through a log. Two parties need none. */
export const needsLog = (manifest: Pick<Manifest, 'size'>): boolean => manifest.size > 2;

const withBank = (banks: readonly number[], bank: number): number[] => [...banks, bank].sort((a, b) => a - b);

/**
 * Returns the state machine that every bank's replica runs. With the operations of one period, a bank can make it verify
 * at most n Ed25519 signatures and one certificate.
 */
export function periodMachine(manifest: Manifest, suite: SignatureSuite): StateMachine {
  const codec = periodOperationCodec(manifest.size);
  const layout = new PeriodState(manifest);
  const indexes = new Map(manifest.banks.map(({ id }, index) => [id, index]));

  function addStatement(state: StateAccess, head: Head, bank: number, statement: PeriodStatement): Head {
    layout.setStatement(state, bank, statement);
    return { ...head, stated: withBank(head.stated, bank) };
  }

  const isSigned = (period: number, { bank, statement, signature }: RelayedStatement): boolean =>
    isStatementSigned(
      { manifest, suite },
      bank,
      statementToSign(manifest.size, period, statement),
      signature,
    );

  function close(state: StateAccess, head: Head, bank: number, relayed: readonly RelayedStatement[]): void {
    if (head.closers.includes(bank)) failOperation('repeated');
    let next = { ...head, closers: withBank(head.closers, bank) };
    // An honest bank relays statements without verifying them, so an invalid one must not fail its `close`.
    for (const each of relayed)
      if (!next.stated.includes(each.bank) && isSigned(head.period, each))
        next = addStatement(state, next, each.bank, each.statement);
    layout.setHead(state, next);
  }

  function seal(state: StateAccess, head: Head, bank: number, certificate: Certificate): void {
    if (!isClosed(head, manifest)) failOperation('not-closed');
    if (head.forgers.includes(bank)) failOperation('repeated');
    const statements = layout.statements(state);
    const sealed: ConsortiumSeal = { type: 'consortium', period: head.period, statements, certificate };
    if (isCertified(manifest, suite.bls, sealed)) layout.addSeal(state, sealed);
    else layout.setHead(state, { ...head, forgers: withBank(head.forgers, bank) });
  }

  return {
    kinds: { [PERIOD_KIND]: [1] },
    validate({ payload }) {
      const decoded = decodeOrCode(codec, payload);
      return typeof decoded === 'string' ? decoded : null;
    },
    execute({ payload }, state, name) {
      const bank = indexes.get(name) ?? failOperation('unknown-bank');
      const head = layout.head(state);
      const operation = decode(codec, payload);
      if (operation.period !== head.period) failOperation('other-period');
      if (operation.type === 'seal') seal(state, head, bank, operation.certificate);
      else if (isClosed(head, manifest)) failOperation('closed');
      else if (operation.type === 'close') close(state, head, bank, operation.relayed);
      else if (head.stated.includes(bank)) failOperation('repeated');
      else layout.setHead(state, addStatement(state, head, bank, operation.statement));
      return undefined;
    },
  };
}
