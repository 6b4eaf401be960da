// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "bits.circom";
include "cell.circom";
include "figures-commitment.circom";
include "poseidon.circom";
include "range-weights.circom";

// Proves that `commitment` hides the figures of the rows behind `rowCommitments`. README.md has the exact statement.
// 384 constraints a row, and 3,047 whatever N is: 15,335 for 32 rows.
template StatisticsChunk(N) {
    // The bit widths in FiguresCommitment assume this bound.
    assert(N <= 32);
    // Public, in the order of the signals.
    signal input binding, rows, mandatory[2], min[2], max[2], commitment[2], rowCommitments[N];
    // Secret.
    signal input active[N], salts[N], present[N][2], values[N][2], blinding;

    // Otherwise unused: it puts `binding` into a constraint, so that a proof is tied to it under any setup.
    signal bound <== binding * binding;

    signal weights[2][64];
    for (var c = 0; c < 2; c++) {
        mandatory[c] * (mandatory[c] - 1) === 0;
        // The bits are unused. Their existence shows -2^63 <= min <= max < 2^63, so nothing below wraps.
        _ <== Bits(64)(min[c] + 2 ** 63);
        _ <== Bits(64)(max[c] + 2 ** 63);
        weights[c] <== RangeWeights(64)(max[c] - min[c]);
    }

    signal packed[N][2], squares[N][2], hashes[N];
    var figures[2][3] = [[0, 0, 0], [0, 0, 0]];
    var counted = 0;
    for (var i = 0; i < N; i++) {
        // `active` consists of `rows` ones followed by zeros.
        active[i] * (active[i] - 1) === 0;
        if (i > 0) active[i] * (1 - active[i - 1]) === 0;
        counted += active[i];

        for (var c = 0; c < 2; c++) {
            (packed[i][c], squares[i][c]) <== Cell()(active[i], present[i][c], values[i][c], mandatory[c], min[c], weights[c]);
            figures[c][0] += present[i][c];
            figures[c][1] += values[i][c];
            figures[c][2] += squares[i][c];
        }
        hashes[i] <== Poseidon()(salts[i], packed[i][0] + 2 ** 65 * packed[i][1]);
        // Padding rows have the commitment 0. An active row would need a Poseidon preimage of 0 for that.
        rowCommitments[i] === active[i] * hashes[i];
        (1 - active[i]) * salts[i] === 0;
    }
    counted === rows;

    signal computed[2] <== FiguresCommitment()(figures, blinding);
    commitment === computed;
}
