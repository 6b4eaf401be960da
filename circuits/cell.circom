// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "subset-sum.circom";

// One value of one row, held to its column's rules. The caller sees to it that `active` and `mandatory` are bits and
// that the weights span max - min. 70 constraints.
template Cell() {
    signal input active, present, value;
    signal input mandatory, min, weights[64];
    // Presence and value in 65 bits.
    signal output packed;
    signal output square;

    present * (present - 1) === 0;
    // Padding holds nothing; a mandatory column has a value in every other row; what is absent adds nothing.
    (1 - active) * present === 0;
    mandatory * (active - present) === 0;
    (1 - present) * value === 0;
    // An absent value passes as 0 above nothing, wherever the bounds lie.
    SubsetSum(64)(value - present * min, weights);

    packed <== present + 2 * (value + 2 ** 63);
    square <== value * value;
}
