// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "subset-sum.circom";

// Checks one value of one row against its column's rules. The caller ensures that `active` and `mandatory` are bits and
// that the weights span max - min. 70 constraints.
template Cell() {
    signal input active, present, value;
    signal input mandatory, min, weights[64];
    // Presence and value in 65 bits.
    signal output packed;
    signal output square;

    present * (present - 1) === 0;
    // Padding rows have no value, a mandatory column has one in every active row, and a missing value is 0.
    (1 - active) * present === 0;
    mandatory * (active - present) === 0;
    (1 - present) * value === 0;
    // A missing value has the offset 0, which passes for any bounds.
    SubsetSum(64)(value - present * min, weights);

    packed <== present + 2 * (value + 2 ** 63);
    square <== value * value;
}
