// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// `in` is the sum of some of the weights. With those of RangeWeights that is both ends of a range for the price of
// one. n constraints.
template SubsetSum(n) {
    signal input in;
    signal input weights[n];

    signal parts[n];
    var sum = 0;
    for (var i = 0; i < n; i++) {
        // A hint. Several subsets may have one sum; nothing else reads which was taken.
        parts[i] <-- in - sum >= weights[i] ? weights[i] : 0;
        parts[i] * (parts[i] - weights[i]) === 0;
        sum += parts[i];
    }
    sum === in;
}
