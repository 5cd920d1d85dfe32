/** A conda package, identified by its path in the channel and its digest. */
export interface PinnedPackage {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** The packages that make up one code-server installation. */
export interface Release {
  readonly version: string;
  /** The CPU architecture, as `uname -m` prints it. */
  readonly machine: string;
  readonly packages: readonly PinnedPackage[];
}

/**
 * conda-forge's build of code-server, with Node.js and the libraries it links. To update, run
 * `micromamba create -p DIR -c conda-forge code-server` and copy the values from `DIR/conda-meta/*.json`.
 */
export const PINNED_RELEASE: Release = {
  version: "4.114.0",
  machine: "x86_64",
  packages: [
    {
      path: "linux-64/code-server-4.114.0-hd6838e5_0.conda",
      bytes: 43_554_676,
      sha256: "db24e3ada23b23fcb96c057f04de1f2e18e913cddd0874e6824c1a58d4318877",
    },
    {
      path: "linux-64/nodejs-22.22.3-h273caaf_0.conda",
      bytes: 24_099_316,
      sha256: "9516dbc3101c01d319286f4d8c51623b9ff7484614aafa66edcb35eccfef0b85",
    },
    {
      path: "linux-64/icu-78.3-py310h44b86e0_2.conda",
      bytes: 14_459_115,
      sha256: "9f07834f0c546ab14d885ce0366285f61f44e326c0edd1fc63b8294e113ae432",
    },
    {
      path: "linux-64/libgcc-16.2.0-ha9f2e26_7.conda",
      bytes: 1_058_444,
      sha256: "e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea",
    },
    {
      path: "linux-64/libstdcxx-16.2.0-h934c35e_7.conda",
      bytes: 6_615_436,
      sha256: "fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745",
    },
    {
      path: "linux-64/libuv-1.52.1-h280c20c_1.conda",
      bytes: 420_040,
      sha256: "67761d0206f84140047a367eaf9befe03a7e157a29ee25aee0047b40801cc6b6",
    },
    {
      path: "linux-64/libzlib-1.3.2-h25fd6f3_3.conda",
      bytes: 63_713,
      sha256: "eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736",
    },
    {
      path: "linux-64/openssl-3.6.5-h781a0a9_0.conda",
      bytes: 3_195_299,
      sha256: "9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c",
    },
  ],
};
