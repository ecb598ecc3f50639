// Preloaded: the name dual.invalid has an IPv6 address first. It is a mapped one, because a machine may lack ::1.
const dns = require('node:dns');

const addresses = [
  { address: '::ffff:127.0.0.6', family: 6 },
  { address: '127.0.0.4', family: 4 },
];
function answer(options) {
  const wanted = typeof options === 'number' ? options : options?.family;
  const found = addresses.filter(({ family }) => !wanted || family === wanted);
  if (options?.order === 'ipv4first' || options?.verbatim === false) found.reverse();
  return options?.all ? found : found[0];
}

const { lookup } = dns;
dns.lookup = (name, ...rest) => {
  if (name !== 'dual.invalid') return lookup(name, ...rest);
  const found = answer(rest[0]);
  process.nextTick(rest.at(-1), null, found.address ?? found, found.family);
};
const lookupAsync = dns.promises.lookup;
dns.promises.lookup = async (name, options) => (name === 'dual.invalid' ? answer(options) : lookupAsync(name, options));
require('node:module').syncBuiltinESMExports();
