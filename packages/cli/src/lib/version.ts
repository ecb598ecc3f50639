// The version of all of Corral's packages: they are released together.
export const version = '0.6.0';
/** The build replaces this with a hash of the sources. */
const buildId = 'source';
export const fullVersion = `${version}+${buildId}`;
