import { ed25519 } from '@noble/curves/ed25519.js';
import { equalSecrets } from '../encoding/bytes.js';
import { type Field, NUMBER } from './field.js';

/** Bytes of a point: X, Y, Z and T, each at most 2p. */
export const POINT = 4 * NUMBER;
const [Y, Z, T] = [NUMBER, 2 * NUMBER, 3 * NUMBER];

// RFC 9496 §4.1.
const SQRT_AD_MINUS_ONE = 25063068953384623474111414158702152701244531502492656460079210482610430750235n;
const INVSQRT_A_MINUS_D = 54469307008909316920995813868745141605393597292927456921205312896311721017578n;

/** Points that stand for elements of ristretto255, by their addresses. A result may take the place of an operand. */
export interface Points {
  /** Makes it the identity. */
  clear(point: number): void;
  plus(result: number, p: number, q: number): void;
  /** Multiplies by 2^times, in place. */
  double(point: number, times: number): void;
  negate(point: number): void;
  /** RFC 9496 §4.3.1: whether the 32 bytes are an element. */
  decode(point: number, bytes: Uint8Array): boolean;
  /** §4.3.2. */
  encode(point: number): Uint8Array;
  /** MAP of §4.3.4, of 32 bytes. */
  map(point: number, bytes: Uint8Array): void;
}

/** The formulas over a field; sums by Hisil, Wong, Carter and Dawson 2008 for a = −1, which are complete. Comments name the RFC's values. */
export function pointsOver(field: Field): Points {
  const { mul, square, add, sub } = field.module;
  const { zero, one, sqrtM1 } = field;
  const { d } = ed25519.Point.CURVE();
  const constant = (value: bigint) => field.constant(value);
  const [curveD, twiceD, minusOne] = [constant(d), constant(2n * d), constant(-1n)];
  const [oneMinusDSquared, dMinusOneSquared] = [constant(1n - d * d), constant((d - 1n) ** 2n)];
  const [sqrtAdMinusOne, invsqrtAMinusD] = [constant(SQRT_AD_MINUS_ONE), constant(INVSQRT_A_MINUS_D)];
  const [A, E] = [field.reserve(POINT), field.reserve(POINT)];
  const [B, C, D, F, G, H] = [A + Y, A + Z, A + T, E + Y, E + Z, E + T];

  /** The point (E/G, H/F). */
  function complete(point: number, withT: boolean): void {
    mul(point, E, F);
    mul(point + Y, G, H);
    mul(point + Z, F, G);
    if (withT) mul(point + T, E, H);
  }

  return {
    clear(point) {
      field.copy(point, zero);
      field.copy(point + Y, one);
      field.copy(point + Z, one);
      field.copy(point + T, zero);
    },

    plus(result, p, q) {
      sub(A, p + Y, p);
      sub(E, q + Y, q);
      mul(A, A, E);
      add(B, p + Y, p);
      add(E, q + Y, q);
      mul(B, B, E);
      mul(C, p + T, q + T);
      mul(C, C, twiceD);
      mul(D, p + Z, q + Z);
      add(D, D, D);
      sub(E, B, A);
      sub(F, D, C);
      add(G, D, C);
      add(H, B, A);
      complete(result, true);
    },

    double(point, times) {
      for (let left = times; left > 0; left--) {
        square(A, point);
        square(B, point + Y);
        square(C, point + Z);
        add(C, C, C);
        add(H, A, B);
        add(E, point, point + Y);
        square(E, E);
        sub(E, H, E);
        sub(G, A, B);
        add(F, C, G); // The largest factor anywhere: below 8p.
        complete(point, left === 1);
      }
    },

    negate(point) {
      sub(point, zero, point);
      sub(point + T, zero, point + T);
    },

    decode(point, bytes) {
      field.load(A, bytes); // s
      if (!equalSecrets(field.bytes(A), bytes) || field.isNegative(A)) return false;
      square(C, A);
      sub(B, one, C); // u1
      add(C, one, C); // u2
      square(D, C);
      square(E, B);
      mul(E, E, curveD);
      sub(E, zero, E);
      sub(E, E, D); // v
      mul(D, D, E);
      const isSquare = field.sqrtRatio(F, one, D);
      mul(G, F, C); // den_x
      mul(H, F, G);
      mul(H, H, E); // den_y
      add(A, A, A);
      mul(point, A, G);
      field.abs(point);
      mul(point + Y, B, H);
      field.copy(point + Z, one);
      mul(point + T, point, point + Y);
      return isSquare === 1 && !field.isNegative(point + T) && !field.equals(point + Y, zero);
    },

    encode(point) {
      add(A, point + Z, point + Y);
      sub(B, point + Z, point + Y);
      mul(A, A, B); // u1
      mul(B, point, point + Y); // u2
      square(C, B);
      mul(C, C, A);
      field.sqrtRatio(D, one, C);
      mul(A, A, D); // den1
      mul(B, B, D); // den2
      mul(C, A, B);
      mul(C, C, point + T); // z_inv
      mul(D, C, point + T);
      const stays = field.isNegative(D) ^ 1;
      mul(E, point + Y, sqrtM1);
      field.copyIf(E, point, stays); // x
      mul(F, point, sqrtM1);
      field.copyIf(F, point + Y, stays); // y
      mul(G, A, invsqrtAMinusD);
      field.copyIf(G, B, stays); // den_inv
      mul(E, E, C);
      field.negateIf(F, field.isNegative(E));
      sub(F, point + Z, F);
      mul(F, F, G);
      field.abs(F);
      return field.bytes(F);
    },

    map(point, bytes) {
      field.load(A, bytes); // t
      square(B, A);
      mul(B, B, sqrtM1); // r
      add(C, B, one);
      mul(C, C, oneMinusDSquared); // u
      mul(D, B, curveD);
      sub(D, minusOne, D);
      add(E, B, curveD);
      mul(D, D, E); // v
      const isSquare = field.sqrtRatio(E, C, D);
      mul(A, A, E);
      field.negateIf(A, field.isNegative(A) ^ 1);
      field.copyIf(A, E, isSquare); // s
      sub(G, B, one);
      field.copyIf(B, minusOne, isSquare); // c
      mul(G, G, B);
      mul(G, G, dMinusOneSquared);
      sub(G, G, D); // N
      mul(G, G, sqrtAdMinusOne); // w1
      add(E, A, A);
      mul(E, E, D); // w0
      square(A, A);
      sub(H, one, A); // w2
      add(F, one, A); // w3
      complete(point, true);
    },
  };
}
