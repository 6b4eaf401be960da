// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "bits.circom";
include "point-sum.circom";

// Tabulates k * 8^w * base for each 3-bit window w of an n-bit scalar. As a template argument, it is computed at compile time.
function multiples(n, base) {
    var table[84][8][2];
    var step[2] = base;
    for (var w = 0; w < n \ 3; w++) {
        table[w][0] = [0, 1];
        for (var k = 1; k < 8; k++) table[w][k] = sumOf(table[w][k - 1], step);
        step = sumOf(table[w][7], step);
    }
    return table;
}

// Computes start + scalar * base, given `multiples(n, base)`; unsatisfiable unless 0 <= scalar < 2^n. Three bits choose one of
// eight constant points. 4n constraints: for each window 3 bits, 3 to choose and 6 to add.
template AddMultiple(n, table) {
    assert(n % 3 == 0);
    signal input start[2], scalar;
    signal output out[2];

    var windows = n \ 3;
    signal bits[n] <== Bits(n)(scalar);
    signal both[windows], chosen[windows][2], sums[windows + 1][2];
    sums[0] <== start;
    for (var w = 0; w < windows; w++) {
        both[w] <== bits[3 * w] * bits[3 * w + 1];
        // A one-hot selector for the two lower bits.
        var at[4] = [1 - bits[3 * w] - bits[3 * w + 1] + both[w], bits[3 * w] - both[w], bits[3 * w + 1] - both[w], both[w]];
        for (var axis = 0; axis < 2; axis++) {
            var low = 0;
            var high = 0;
            for (var k = 0; k < 4; k++) {
                low += at[k] * table[w][k][axis];
                high += at[k] * table[w][k + 4][axis];
            }
            chosen[w][axis] <== low + bits[3 * w + 2] * (high - low);
        }
        sums[w + 1] <== PointSum()(sums[w], chosen[w]);
    }
    out <== sums[windows];
}
