// Preloaded: a cgroup with a memory.high of 512 MiB and no hard limit, on a machine with 16 GiB.
const fs = require('node:fs');

const high = 512 * 2 ** 20;
const read = fs.readFileSync;
fs.readFileSync = (file, ...rest) => {
  if (file === '/proc/self/cgroup') return '0::/\n';
  if (file === '/sys/fs/cgroup/memory.high') return `${high}\n`;
  return file === '/sys/fs/cgroup/memory.max' ? 'max\n' : read(file, ...rest);
};
require('node:os').totalmem = () => 16 * 2 ** 30;
require('node:module').syncBuiltinESMExports();
process.constrainedMemory = () => high;
