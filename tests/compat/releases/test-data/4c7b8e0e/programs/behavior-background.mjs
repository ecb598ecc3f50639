// Views and background work after an operator's actions.
import { election, services } from '@corral/recipes';
import { startEnsemble, startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const virtual = { clock: 'virtual', leaks: 'ignore' };
const instance = (id) => ({ name: 'web', id, address: 'web.invalid', port: 80 });
const untilLost = (term) => new Promise((resolve) => term.signal.addEventListener('abort', resolve));

async function settled({ clock }, promise) {
  let result = 'still waiting';
  outcome(promise).then((one) => (result = one));
  await clock.advance('2m');
  return result;
}

{
  const server = await startServer(virtual);
  const [zk, operator] = [await server.connect(), await server.connect()];
  let terms = 0;
  function lead(term) {
    terms++;
    return untilLost(term);
  }
  void election(zk, '/leader').run(lead, { onError() {} });
  let gap;
  for (let round = 0; round < 6; round++) {
    await server.clock.advance('5m');
    const [before, since] = [terms, server.clock.now()];
    await operator.delete(`/leader/${(await operator.children('/leader')).children[0]}`);
    await server.clock.until(() => terms > before, '5m');
    gap = server.clock.now() - since;
  }
  show('the backoff grows after long terms', gap > 5000);
}

{
  const server = await startServer(virtual);
  const [zk, caller] = [await server.connect(), await server.connect()];
  const owner = await server.connect({ auth: [{ scheme: 'digest', id: 'ann:secret' }] });
  await services(zk, '/services').register(instance('public'));
  const view = services(caller, '/services').of('web');
  await view.ready;
  await services(owner, '/services', { acl: 'creatorAll' }).register(instance('private'));
  server.dropConnection(caller);
  await server.clock.advance('1m');
  show('pick beside an unreadable instance', await settled(server, view.pick()));
}

{
  const server = await startServer(virtual);
  const zk = await server.connect();
  await zk.create('/before');
  await server.restart({ wipe: true });
  await server.clock.advance('5m');
  show('a read from a wiped server succeeds', (await settled(server, zk.exists('/'))) === 'resolved');
}

{
  const ensemble = await startEnsemble({ ...virtual, config: { 'readonlymode.enabled': true } });
  const zk = await ensemble.connect({ readOnly: 'allow' });
  const leading = election(zk, '/leader').run(untilLost, { onError() {} });
  await ensemble.clock.advance('5s');
  for (const member of ensemble.members) if (member !== ensemble.serverOf(zk)) await member.stop();
  show('a candidate in read-only mode', await settled(ensemble, leading));
}
process.exit(0);
