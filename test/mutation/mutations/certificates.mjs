// @ts-check

/**
 * Faults in what is signed and in the verification of certificates.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const certificates = [
  {
    name: 'signers-not-counted',
    fault: 'accepts a certificate with any number of signers',
    guarantee: 'agreement: one Byzantine bank decides any value',
    edits: [
      {
        file: 'consortium/consensus/certificate.ts',
        find: 'return verifySigners(suite.bls, manifest.keys, manifest.quorum, digest, certificate);',
        replace: 'return verifySigners(suite.bls, manifest.keys, 1, digest, certificate);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['minority'] },
    alarm: /^agreement:/,
  },
  {
    name: 'bitmap-unchecked',
    fault: 'counts every bit of a bitmap as a signer, including bits that stand for no bank',
    guarantee: 'agreement: one Byzantine bank decides any value',
    edits: [
      {
        file: 'crypto/encoding/bitmap.ts',
        find: `if (size % 8 !== 0 && bitmap[bitmap.length - 1]! >> (size % 8) !== 0)
        encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'bitmap', offset });`,
        replace: 'void offset;',
      },
      {
        file: 'crypto/encoding/bitmap.ts',
        find: 'return fromBitmap(bitmap, size);',
        replace: 'return fromBitmap(bitmap, 8 * bitmap.length);',
      },
      {
        file: 'crypto/encoding/bitmap.ts',
        find: '|| member <= last || member >= size) return false;',
        replace: '|| member <= last) return false;',
      },
      {
        file: 'crypto/bls/certificate.ts',
        find: 'const signing = signers.map((signer) => keys[signer] as ProvenKey);',
        replace: 'const signing = signers.flatMap((signer) => keys[signer] ?? []);',
      },
      {
        file: 'protocol/proposal/draft-fetcher.ts',
        find: '.filter((bank) => bank !== self);',
        replace: '.filter((bank) => bank !== self && manifest.banks[bank]);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['padding'] },
    alarm: /^agreement:/,
  },
  {
    name: 'phase-not-signed',
    fault: 'leaves the phase out of what is signed',
    guarantee: 'termination: a bank that signed the first phase of a slot cannot sign the second',
    edits: [
      {
        file: 'consortium/consensus/certificate.ts',
        find: 'type: ballot.phase,',
        replace: "type: 'prepare',",
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['stale-certificate', 'equivocate'] },
    alarm: /^(agreement|integrity|termination):/,
  },
  {
    name: 'certificate-unverified',
    fault: 'accepts a certificate without verifying it',
    guarantee: 'agreement: one Byzantine bank decides any value',
    edits: [
      {
        file: 'consortium/consensus/consensus.ts',
        find: 'if (!verifyCertificate(this.deps.manifest, this.deps.suite, certificate)) return false;',
        replace: 'void verifyCertificate;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['minority'] },
    alarm: /^agreement:/,
  },
  {
    name: 'epoch-not-signed',
    fault: 'leaves the epoch out of what is signed',
    guarantee: 'agreement: a certificate of one epoch decides another',
    edits: [{ file: 'consortium/signing/statement.ts', find: 'uint64(statement.epoch),', replace: '' }],
    campaign: 'epochs',
    settings: { strategies: ['relabelling'], epochs: 2 },
    alarm: /^agreement:/,
  },
  {
    name: 'consortium-not-signed',
    fault: 'leaves the consortium out of what is signed',
    guarantee: 'agreement: a certificate of one consortium decides in another with the same banks',
    edits: [
      {
        file: 'consortium/signing/statement.ts',
        find: 'consortiumId, utf8(statement.type),',
        replace: 'consortiumId.subarray(0, 0), utf8(statement.type),',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['importing'] },
    warmUp: { strategies: ['importing'], rateLimit: 5 },
    alarm: /^agreement:/,
  },
  {
    name: 'timeouts-not-counted',
    fault: 'accepts a timeout certificate with any number of signers',
    guarantee: 'termination: one Byzantine bank moves the honest banks from view to view',
    edits: [
      {
        file: 'consortium/consensus/certificate.ts',
        find: 'if (proof.signers.length < manifest.quorum || proof.highSlots.length !== proof.signers.length) return false;',
        replace: 'if (proof.highSlots.length !== proof.signers.length) return false;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['hurrying'] },
    alarm: /^termination: .*views/,
  },
  {
    name: 'one-timeout-joined',
    fault: 'times out as soon as one other bank does',
    guarantee: 'termination: one Byzantine bank moves the honest banks from view to view',
    edits: [
      {
        file: 'consortium/consensus/pacemaker.ts',
        find: 'return views[this.manifest.faults] ?? -1;',
        replace: 'return views[0] ?? -1;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['hurrying'] },
    alarm: /^termination: .*views/,
  },
];
