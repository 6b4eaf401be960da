// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "fifth-power.circom";

// For `concordat ceremony start --practice`: a ceremony in seconds, whose keys prove no statistics. 3 constraints.
component main = FifthPower();
