// The published test vectors: where each file comes from, and how it is made from that repository.

/**
 * @typedef {object} Tree The files of a repository at one commit.
 * @property {(path: string) => string} read returns the text of a file
 * @property {(...folders: string[]) => string[]} list returns the paths of all files under these folders
 */

/** Takes a file as it is. */
const copyOf = (path) => (/** @type {Tree} */ tree) => tree.read(path);

/** Joins the inclusion probes of these folders, which have one file for each probe. */
const probesIn = (folders) => (/** @type {Tree} */ tree) => {
  const paths = tree.list(...folders.map((folder) => `testdata/inclusion/${folder}`));
  const probes = paths.sort().map((path) => {
    const { leafIdx, treeSize, root, leafHash, proof, wantErr } = JSON.parse(tree.read(path));
    return { name: path.replace('testdata/', ''), leafIdx, treeSize, root, leafHash, proof, wantErr };
  });
  return JSON.stringify({ probes });
};

/** Extracts the test leaves and their roots, which are hexadecimal literals in Go functions. */
function merkleRoots(/** @type {Tree} */ tree) {
  const functions = tree.read('testonly/constants.go').split(/^func /m);
  const literalsOf = (name) => {
    const body = functions.find((text) => text.startsWith(`${name}(`)) ?? '';
    return [...body.matchAll(/hd\("([0-9a-f]*)"\)/g)].map(([, hex]) => hex);
  };
  return JSON.stringify({
    leafInputs: literalsOf('LeafInputs'),
    rootHashesFromSize0: [...literalsOf('EmptyRootHash'), ...literalsOf('RootHashes')],
  });
}

/** The GitHub repositories. A commit only locates the files; the SHA-256 hash of each written file authenticates it. */
export const SOURCES = [
  {
    repository: 'trezor/python-mnemonic',
    commit: 'b57a5ad7',
    files: [
      {
        name: 'bip-0039/vectors.json',
        make: copyOf('vectors.json'),
        sha256: 'fa3b937b7cff9c9b8ecd3aa011faeb8d6dd67993174b72326e83f4de8fdb30f8',
      },
    ],
  },
  {
    repository: 'herumi/bls-eth-wasm',
    commit: 'def8e8d0',
    files: [
      {
        name: 'bls-eth/aggregate.txt',
        make: copyOf('test/aggregate.txt'),
        sha256: 'cb50d36089d4afa2decafffb7c43a4b141b75d3313820e5bdeab785bd89a76a5',
      },
      {
        name: 'bls-eth/aggregate_verify.txt',
        make: copyOf('test/aggregate_verify.txt'),
        sha256: '3e24a99642790a1b1c60a55dd65190ec4c1491ae3aee0b1ba43c6b1e41855cca',
      },
      {
        name: 'bls-eth/fast_aggregate_verify.txt',
        make: copyOf('test/fast_aggregate_verify.txt'),
        sha256: '900116743bbb41c65a6135363b93a0e59ad3a08b58306ee124e4bfb11122b193',
      },
      {
        name: 'bls-eth/sign.txt',
        make: copyOf('test/sign.txt'),
        sha256: '9bf7d1aee99786ffe625e199f249963c56194cbd53a3497d1d633369741121e1',
      },
      {
        name: 'bls-eth/verify.txt',
        make: copyOf('test/verify.txt'),
        sha256: 'bc16f646335bbe4f5c6b2c1414f334351729b31debbc7d493c13dc21f606ad58',
      },
    ],
  },
  {
    repository: 'cfrg/draft-irtf-cfrg-hash-to-curve',
    commit: '664b1359',
    files: [
      {
        name: 'h2c-rfc9380/BLS12381G2_XMD_SHA-256_SSWU_NU_.json',
        make: copyOf('poc/vectors/BLS12381G2_XMD:SHA-256_SSWU_NU_.json'),
        sha256: 'd0c4807b8ddda91dc83d3cd3cc4064709975a15ebd88eee7ba214269a49cb61b',
      },
      {
        name: 'h2c-rfc9380/BLS12381G2_XMD_SHA-256_SSWU_RO_.json',
        make: copyOf('poc/vectors/BLS12381G2_XMD:SHA-256_SSWU_RO_.json'),
        sha256: '7ff2010d99cd886ab8e951ae1ed657b57e6b95fe6029fa4a0f519ea5ca29f126',
      },
      {
        name: 'h2c-rfc9380/edwards25519_XMD_SHA-512_ELL2_NU_.json',
        make: copyOf('poc/vectors/edwards25519_XMD:SHA-512_ELL2_NU_.json'),
        sha256: '312eb19ec15217ac1bb3ad999cc4d797fb7579cc67b3de5b74d6d511f0cdde6c',
      },
      {
        name: 'h2c-rfc9380/edwards25519_XMD_SHA-512_ELL2_RO_.json',
        make: copyOf('poc/vectors/edwards25519_XMD:SHA-512_ELL2_RO_.json'),
        sha256: '9a7894394635feb238f5fc0eb13ed85564b1214a0922e96e0b82f7f079baac9d',
      },
    ],
  },
  {
    repository: 'transparency-dev/merkle',
    commit: '417fb0c3',
    files: [
      {
        name: 'merkle-rfc6962/rfc6962-roots.derived.json',
        make: merkleRoots,
        sha256: '00965d0f4a654b45d62bf2d8f8fa53dfd91fe2f596298babaaa68695740acebd',
      },
      {
        name: 'merkle-rfc6962/inclusion-probes.json',
        make: probesIn(['0', '1', 'single-entry', 'additional']),
        sha256: '641ea1b80d9f9da728fa730e37326ecae9ac91e25a56263de83afd4b60396f47',
      },
      {
        name: 'merkle-rfc6962/more-probes.json',
        make: probesIn(['2', '3', '4']),
        sha256: '3faed5b18892d588263c6ba4c058fb7e2cf1a5404a27435aea74931886bb6391',
      },
    ],
  },
  {
    repository: 'C2SP/wycheproof',
    commit: 'dac1dd47',
    files: [
      {
        name: 'wycheproof/bls_sig_g2_pop_verify_test.json',
        make: copyOf('testvectors_v1/bls_sig_g2_pop_verify_test.json'),
        sha256: '2dfa383d22f22f2d5009cf6626fd9558998592ed3b72b9a4f4b08f64b505b44d',
      },
    ],
  },
];
