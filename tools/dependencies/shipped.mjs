// Which packages of the lock file reach users. A place is a key of the lock file, such as node_modules/yaml.

import { readFileSync } from 'node:fs';

export const { packages } = JSON.parse(readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8'));

/** Resolves a package to its place, as Node would. @param {string} from @param {string} name @returns {string} */
function placeOf(from, name) {
  const place = `${from}/node_modules/${name}`.replace(/^\//, '');
  return place in packages || from === '' ? place : placeOf(from.replace(/\/?[^/]*$/, ''), name);
}

/** @param {string[]} roots @returns {Set<string>} */
function withDependencies(roots) {
  const places = new Set(roots);
  for (const place of places) {
    const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta = {} } = packages[place];
    const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta[name]?.optional);
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      places.add(placeOf(place, name));
  }
  return places;
}

/** What npm installs for a user. Its own --omit=dev would leave out a package that the development tools use as well. */
export const runtimePlaces = withDependencies(Object.keys(packages).filter((place) => /^packages\/[^/]+$/.test(place)));

/** The console and the explorer bundle their libraries, so those are development dependencies, like the bundler. */
const bundled = Object.keys(packages['packages/console'].devDependencies)
  .filter((name) => name !== 'vite')
  .map((name) => placeOf('packages/console', name));

/** Everything in a release. The root is the package that an installation from git gets. */
export const shippedPlaces = withDependencies(['', ...runtimePlaces, ...bundled]);
