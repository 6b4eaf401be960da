/** Returns the environment of an npm that may reach its registry, with the certificates that the run withholds. */
export const npmEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  NODE_EXTRA_CA_CERTS: process.env.CONCORDAT_TEST_CA_CERTS,
});
