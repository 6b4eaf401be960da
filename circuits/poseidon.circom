// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "constants.circom";
include "fifth-power.circom";

// Poseidon of two elements (Grassi et al., USENIX Security 2021): width 3, 8 full and 57 partial rounds, the first
// element of the permutation of (0, left, right). 240 constraints: of 81 S-boxes the first has a constant input.
template Poseidon() {
    signal input left, right;
    signal output out;

    var added[65][3] = poseidonRoundConstants();
    var mix[3][3] = poseidonMatrix();
    var unmix = 1 / mix[0][0];
    component boxes[8][3];
    signal square[57], fourth[57], first[57];
    var state[3] = [0, left, right];
    for (var round = 0; round < 65; round++) {
        var x[3];
        for (var i = 0; i < 3; i++) x[i] = state[i] + added[round][i];
        if (round < 4 || round >= 61) {
            var full = round % 57;
            for (var i = 0; i < 3; i++) {
                boxes[full][i] = FifthPower();
                boxes[full][i].in <== x[i];
                x[i] = boxes[full][i].out;
            }
        } else {
            // The signal is the next round's first element, from which the fifth power is recovered linearly. The sums
            // that grow each round then never occur as factors, which keeps them out of the proving key.
            var p = round - 4;
            var rest = mix[0][1] * x[1] + mix[0][2] * x[2];
            square[p] <== x[0] * x[0];
            fourth[p] <== square[p] * square[p];
            first[p] <== mix[0][0] * fourth[p] * x[0] + rest;
            x[0] = (first[p] - rest) * unmix;
        }
        for (var i = 0; i < 3; i++) state[i] = mix[i][0] * x[0] + mix[i][1] * x[1] + mix[i][2] * x[2];
    }
    out <== state[0];
}
