// Attacks on totals through the leader that the simulator cannot express or does not notice.

import { babyjubjub } from '@noble/curves/misc.js';
import { numberToBytesBE } from '@noble/curves/utils.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { commit, ORDER } from '../../src/crypto/sharing/pedersen.js';
import { unlessRefused } from '../../src/errors/error.js';
import { scalarsCodec } from '../../src/protocol/model/draft/draft.js';
import {
  addOpenings,
  isValidOpening,
  isValidOpeningSum,
} from '../../src/protocol/steps/shared/column-totals/openings.js';
import { consortium, Net, others, type Packet } from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';

/** Replaces a commitment by ten copies with false openings. */
function withFalseOpenings(packet: Packet): Packet[] {
  const { message } = packet;
  if (message.type !== 'commitment') return [packet];
  return Array.from({ length: 10 }, (_, i) => ({
    ...packet,
    message: { ...message, opening: message.opening.with(-1, BigInt(i)) },
  }));
}

/** Returns the attacks on the checks of openings. */
export async function openingAttacks(): Promise<Attacks> {
  const fixture = await consortium(4, 1);
  const statistics = commit([2n, 7n, 25n], 4n);
  const opening = [2n, 7n, 25n, 4n];
  return {
    'an unreduced scalar is sent'() {
      const bytes = encode(scalarsCodec, opening);
      bytes.set(numberToBytesBE(4n + ORDER, 32), bytes.length - 32);
      return unlessRefused(() => decode(scalarsCodec, bytes))
        ? ['integrity: an unreduced scalar decodes']
        : [];
    },

    'an unreduced scalar reaches the check'() {
      const isAccepted = opening.some((scalar, i) =>
        isValidOpening(fixture.manifest, { statistics }, opening.with(i, scalar + ORDER)),
      );
      return isAccepted ? ['integrity: an unreduced scalar opens a commitment'] : [];
    },

    'two commitments outside the subgroup have a sum inside it'() {
      const { Point } = babyjubjub;
      const orderTwo = Point.fromAffine({ x: 0n, y: Point.Fp.neg(1n) });
      const outside = { statistics: Point.fromBytes(statistics).add(orderTwo).toBytes() };
      const isAccepted = isValidOpeningSum(fixture, [outside, outside], addOpenings([opening, opening]));
      return isAccepted ? ['integrity: a point outside the subgroup is summed'] : [];
    },

    'a bank sends the leader one false opening after another'() {
      const leader = new Net(fixture).leader(0);
      const attacker = others(fixture, leader)[0]!;
      const net = new Net(fixture, { byzantine: { [attacker]: withFalseOpenings } });
      net.start().run(fixture.manifest.parameters.delta);
      const checked = net.output(leader, 'refused').length;
      return checked === 1 ? [] : [`bounds: the leader checks ${checked} openings of one bank`];
    },
  };
}
