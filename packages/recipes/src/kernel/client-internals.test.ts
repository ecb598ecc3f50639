import { expect, test } from 'vitest';
import { Stage } from '../testing/stage.ts';
import { uses } from '../testing/uses.ts';

test('every recipe names the version that it needs if the client is too old', async () => {
  await using stage = await Stage.open();
  const old = (zk) =>
    new Proxy(zk, {
      get(client, name) {
        if (name === 'forRecipes') return { ...client.forRecipes, keepWatch: undefined };
        if (name === 'scope') return (...given) => old(client.scope(...given));
        return typeof client[name] === 'function' ? client[name].bind(client) : client[name];
      },
    });
  for (const [name, use] of Object.entries(uses)) {
    const error = await (async () => await use(old(stage.zk), '/path', {}))().catch((thrown) => thrown);
    expect(String(error), name).toMatch(/^TypeError: .*@corral\/client 0\.5\.0 or newer/);
  }
});
