// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// Proves that `in` is the sum of a subset of the weights. With those of RangeWeights, one decomposition checks both
// ends of a range. n constraints.
template SubsetSum(n) {
    signal input in;
    signal input weights[n];

    signal parts[n];
    var sum = 0;
    for (var i = 0; i < n; i++) {
        // A hint. Several subsets may have the same sum, but nothing else depends on the choice.
        parts[i] <-- in - sum >= weights[i] ? weights[i] : 0;
        parts[i] * (parts[i] - weights[i]) === 0;
        sum += parts[i];
    }
    sum === in;
}
