// SPDX-License-Identifier: MIT
pragma circom 2.2.3;

include "statistics-chunk.circom";

component main {public [binding, rows, mandatory, min, max, commitment, rowCommitments]} = StatisticsChunk(32);
