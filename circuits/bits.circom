// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// Decomposes `in` into n bits, lowest first; unsatisfiable unless 0 <= in < 2^n. n constraints.
template Bits(n) {
    // With 254 bits, both in and in + r would fit, which gives one signal two decompositions.
    assert(n <= 252);
    signal input in;
    signal output out[n];

    var sum = 0;
    for (var i = 0; i < n; i++) {
        // A hint, fixed by the two constraints below.
        out[i] <-- (in >> i) & 1;
        out[i] * (out[i] - 1) === 0;
        sum += out[i] * 2 ** i;
    }
    sum === in;
}
