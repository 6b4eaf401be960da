// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// n weights whose subsets sum to exactly the integers from 0 to `span`; unsatisfiable unless 0 <= span < 2^n.
// Each is half of the remaining span, rounded up (Lipmaa, Asokan and Niemi, FC 2002). n constraints.
template RangeWeights(n) {
    assert(n <= 252);
    signal input span;
    signal output weights[n];

    signal left[n + 1];
    left[0] <== span;
    // Hints, constrained below: the last is 0, and each other is twice the next plus a bit.
    for (var i = 1; i < n; i++) left[i] <-- span >> i;
    left[n] <== 0;
    for (var i = 0; i < n; i++) {
        (left[i] - 2 * left[i + 1]) * (left[i] - 2 * left[i + 1] - 1) === 0;
        weights[i] <== left[i] - left[i + 1];
    }
}
