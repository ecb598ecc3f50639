// The script that Node runs in the single executable. It loads the chunks of the bundle from the file itself, each when it
// is first needed: a command that prints a version does not compile a web server.

const { getAsset } = require('node:sea');
const { compileFunction } = require('node:vm');

/** @type {Map<string, { exports: unknown }>} */
const loaded = new Map();

/** @param {string} id */
function load(id) {
  if (!id.startsWith('./')) return require(id);
  let chunk = loaded.get(id);
  if (chunk === undefined) {
    loaded.set(id, (chunk = { exports: {} }));
    // Stack traces show this name. There is no such file.
    const filename = `/corral/${id.slice(2)}`;
    const names = ['exports', 'require', 'module', '__filename', '__dirname'];
    const run = compileFunction(getAsset(id.slice(2), 'utf8'), names, { filename });
    run(chunk.exports, load, chunk, filename, '/corral');
  }
  return chunk.exports;
}

load('./main.js');
