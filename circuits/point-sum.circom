// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

// Baby Jubjub (EIP-2494): a x^2 + y^2 = 1 + d x^2 y^2.
function curveA() { return 168700; }
function curveD() { return 168696; }

// The sum of two points, computed and not constrained: for constants and hints.
function sumOf(p, q) {
    var t = curveD() * p[0] * p[1] * q[0] * q[1];
    var inverse = 1 / (1 - t * t);
    return [
        (p[0] * q[1] + p[1] * q[0]) * (1 - t) * inverse,
        (p[1] * q[1] - curveA() * p[0] * q[0]) * (1 + t) * inverse
    ];
}

// The sum of two points, which the caller knows to be on the curve. 6 constraints.
template PointSum() {
    signal input p[2], q[2];
    signal output out[2];

    signal xx <== p[0] * q[0];
    signal yy <== p[1] * q[1];
    signal crossed <== (p[0] + p[1]) * (q[0] + q[1]) - xx - yy;
    signal t <== curveD() * xx * yy;
    // A hint, fixed below: a is a square and d is none, so on the curve t is never 1 or -1 (Bernstein et al. 2008).
    var sum[2] = sumOf(p, q);
    out <-- sum;
    out[0] * (1 + t) === crossed;
    out[1] * (1 - t) === yy - curveA() * xx;
}
