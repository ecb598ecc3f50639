// The lint rules that oxlint does not have. .oxlintrc.json says where each applies.

/** @typedef {{ loc: Record<'start' | 'end', { line: number }>, body: { type: string }[] }} Node */
/** @typedef {{ options: Record<string, number>[], report(problem: { node: Node, message: string }): void }} Context */

/** @param {string} selector @param {string} message */
const forbid = (selector, message) => ({
  create: (/** @type {Context} */ context) => ({
    [selector]: (/** @type {Node} */ node) => context.report({ node, message }),
  }),
});

const classSize = {
  meta: { schema: [{ type: 'object' }] },
  create: (/** @type {Context} */ context) => ({
    ClassBody(/** @type {Node} */ node) {
      const [limits] = context.options;
      const lines = node.loc.end.line - node.loc.start.line + 1;
      const methods = node.body.filter(({ type }) => type === 'MethodDefinition').length;
      for (const [unit, count] of Object.entries({ lines, methods }))
        if (count > limits[unit])
          context.report({ node, message: `class has ${count} ${unit}; the limit is ${limits[unit]}` });
    },
  }),
};

/** What later versions added to global objects and to Node's modules. */
const newerMembers = {
  Array: 'fromAsync',
  Error: 'isError',
  JSON: 'rawJSON|isRawJSON',
  Map: 'groupBy',
  Math: 'f16round|sumPrecise',
  Object: 'groupBy',
  Promise: 'withResolvers|try',
  RegExp: 'escape',
  Uint8Array: 'fromBase64|fromHex',
  process: 'execve|finalization|threadCpuUsage',
  fs: 'glob|globSync|mkdtempDisposable|mkdtempDisposableSync',
  module: 'enableCompileCache|findPackageJSON|registerHooks|stripTypeScriptTypes',
  tls: 'getCACertificates|setDefaultCACertificates',
  util: 'diff|getCallSites',
  zlib: 'zstd.+|createZstd.+',
};
const newerGlobals = 'Iterator|Temporal|(Async)?DisposableStack|SuppressedError|Float16Array|URLPattern|WebSocket';
const newerMethods = 'union|intersection|(symmetricD|d)ifference|is(Sub|Super)setOf|isDisjointFrom|getOrInsert.*';
const iteratorHelpers = 'map|filter|take|drop|flatMap|reduce|toArray|forEach|some|every|find';
const afterNode20 = [
  ...Object.entries(newerMembers).flatMap(([owner, names]) => [
    `MemberExpression[object.name='${owner}'][property.name=/^(${names})$/]`,
    `ImportDeclaration[source.value=/^node:${owner}/] > ImportSpecifier[imported.name=/^(${names})$/]`,
  ]),
  "ImportDeclaration[source.value='node:sqlite']",
  "MemberExpression[object.type='MetaProperty'][property.name='main']",
  `NewExpression[callee.name=/^(${newerGlobals})$/]`,
  `MemberExpression[object.name=/^(${newerGlobals})$/]`,
  `CallExpression > MemberExpression.callee[object.name!='z'] > Identifier.property[name=/^(${newerMethods})$/]`,
  `MemberExpression[property.name=/^(${iteratorHelpers})$/][object.callee.property.name=/^(keys|values|entries|matchAll)$/]` +
    "[object.callee.object.name!='Object']",
];

/** What node:fs offers apart from writing. Nobody relies on the absence of a file that `rm` deletes. */
const notWriting =
  '(access|exists|lstat|fstat|stat|statfs|readFile|readdir|readlink|realpath|rm|rmdir)(Sync)?|constants|createReadStream|watch';
const fileModule = '[source.value=/^(node:)?fs(.promises)?$/]';
const fileWrites = [
  `ImportDeclaration[importKind!='type']${fileModule} > :not(Literal, [imported.name=/^(${notWriting})$/])`,
  `ImportExpression${fileModule}`,
];

export default {
  meta: { name: 'corral' },
  rules: {
    'class-size': classSize,
    'node-20': forbid(afterNode20.join(', '), 'Node 20.19 lacks this API'),
    synchronous: forbid(
      ":function[async=true], AwaitExpression, Identifier[name='Promise']",
      'the core is synchronous: return an effect for asynchronous work',
    ),
    // With `in`, the input "constructor" finds a row in every table.
    'own-keys': forbid(
      "BinaryExpression[operator='in'][left.type='Identifier'][left.name!='brand']",
      'look up a key with Object.hasOwn',
    ),
    'synced-files': forbid(fileWrites.join(', '), 'write files with lib/atomic-file.ts, which syncs them'),
    'white-space': forbid(
      String.raw`CallExpression[arguments.length=0] > MemberExpression.callee[property.name=/^trim(Start|End)?$/], ` +
        String.raw`Literal[regex.pattern=/\\[sS]/], TemplateElement[value.raw=/\\[sS]/]`,
      'this also takes U+00A0 and U+3000 for white space: use trim, splitWords or whiteSpace of @corral/protocol',
    ),
    'no-markup': forbid(
      ':matches(Identifier, JSXIdentifier)[name=/^(dangerouslySetInnerHTML|(inner|outer|insertAdjacent)HTML)$/]',
      'build elements with JSX, and show the text of users with <Safe>',
    ),
  },
};
