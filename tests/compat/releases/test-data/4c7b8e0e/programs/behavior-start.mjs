// Starts under a soft memory limit, and then on the same data beside a java.env that `corral server` does not read.
import { writeFileSync } from 'node:fs';
import { show } from './common.mjs';
import { serving } from './serving.mjs';

const { ADMIN } = process.env;
const lines = ['admin.enableServer=true', 'admin.serverAddress=127.0.0.1', `admin.serverPort=${ADMIN.split(':')[1]}`];
const buffers = await serving('used', { lines, node: ['--require', '../soft-limit.cjs'] }, async (zk) => {
  await zk.create('/app', 'served');
  const { settings } = await (await fetch(`http://${ADMIN}/api/v1/config`)).json();
  return Number(settings.find(({ key }) => key === 'clientOutputBytesMax').value) < 256 * 2 ** 20;
});
show('memory.high bounds the buffers', buffers);

const flags = '-Dzookeeper.4lw.commands.whitelist=* -Djute.maxbuffer=4194304 -Dzookeeper.forceSync=no';
writeFileSync('used/java.env', `export JVMFLAGS="${flags}"\n`);
show('beside an unread java.env', await serving('used', {}, (zk) => zk.getText('/app')));
