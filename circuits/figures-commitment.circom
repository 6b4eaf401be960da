// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "add-multiple.circom";
include "constants.circom";

// The Pedersen commitment to count, sum and sum of squares of two columns, each of at most 32 values of 64 bits.
// 2,661 constraints: 4 for each of 666 bits, less 3 where a point is constant.
template FiguresCommitment() {
    signal input figures[2][3], blinding;
    signal output out[2];

    var g[7][2] = generators();
    // A negative sum is r - |sum| here, which is another scalar modulo the order of the group. So sums are offset
    // by 2^68, and the commitment starts at -2^68 (G1 + G4).
    var raised[2] = sumOf(g[1], g[4]);
    for (var i = 0; i < 68; i++) raised = sumOf(raised, raised);
    var shift[3] = [0, 2 ** 68, 0];
    var width[3] = [6, 69, 132];

    signal sums[7][2];
    sums[0] <== [-raised[0], raised[1]];
    for (var i = 0; i < 6; i++) {
        sums[i + 1] <== AddMultiple(width[i % 3], multiples(width[i % 3], g[i]))(
            sums[i], figures[i \ 3][i % 3] + shift[i % 3]
        );
    }
    out <== AddMultiple(252, multiples(252, g[6]))(sums[6], blinding);
}
