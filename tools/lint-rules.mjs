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

export default {
  meta: { name: 'corral' },
  rules: {
    'class-size': classSize,
    synchronous: forbid(
      ":function[async=true], AwaitExpression, Identifier[name='Promise']",
      'the core is synchronous: return an effect for asynchronous work',
    ),
    // With `in`, the input "constructor" finds a row in every table.
    'own-keys': forbid(
      "BinaryExpression[operator='in'][left.type='Identifier'][left.name!='brand']",
      'look up a key with Object.hasOwn',
    ),
    'no-markup': forbid(
      ':matches(Identifier, JSXIdentifier)[name=/^(dangerouslySetInnerHTML|(inner|outer|insertAdjacent)HTML)$/]',
      'build elements with JSX, and show the text of users with <Safe>',
    ),
  },
};
