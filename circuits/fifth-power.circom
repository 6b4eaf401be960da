// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// The S-box of Poseidon. 3 constraints.
template FifthPower() {
    signal input in;
    signal square <== in * in;
    signal fourth <== square * square;
    signal output out <== fourth * in;
}
