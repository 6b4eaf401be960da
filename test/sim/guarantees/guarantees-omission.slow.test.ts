import { describeGuarantees, LARGE } from './guarantees.js';

describeGuarantees(['silent', 'crash', 'delay', 'garbage-sketch', 'withhold-slices', 'late-inclusion']);
describeGuarantees(['late-inclusion', 'withhold-slices'], LARGE);
