// The addresses on which a name is bound, and the records in ZooKeeper's audit file.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { outcome, show } from './common.mjs';
import { port, serving } from './serving.mjs';

const addresses = { IPv4: '127.0.0.4', IPv6: '127.0.0.6' };
const audit = `${process.env.WORK}/zookeeper_audit.log`;
const options = {
  lines: ['clientPortAddress=dual.invalid', 'audit.enable=true', `audit.file=${audit}`],
  node: ['--require', '../dual-stack.cjs'],
  hosts: Object.values(addresses),
};

for (const prefers of [false, true]) {
  const env = { TZ: 'Asia/Shanghai', SERVER_JVMFLAGS: `-Djava.net.preferIPv4Stack=${prefers}` };
  await serving('named', { ...options, env }, async (zk) => {
    await zk.put('/audited', '');
    for (const [family, address] of Object.entries(addresses)) {
      const socket = connect(port, address);
      show(`preferIPv4Stack=${prefers}: ${family}`, await outcome(once(socket, 'connect')));
      socket.destroy();
    }
  });
}

const [record] = /.*\/audited.*/.exec(readFileSync(audit, 'utf8'));
show('audit record begins with', record.replace(/\w+=.*/, '').replaceAll(/\d/g, '0'));
show('audit hours from UTC', Math.round((Date.parse(`${record.slice(0, 19)}Z`) - Date.now()) / 3_600_000));
