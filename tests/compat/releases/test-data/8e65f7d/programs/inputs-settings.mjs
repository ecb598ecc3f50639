// Loads configurations without starting a server.
import { loadConfig } from '@corral/server';

function load(name, lines, env = {}) {
  const files = { '/zoo.cfg': `dataDir=/none\nclientPort=2181\n${lines}`, '/none/myid': '1' };
  try {
    loadConfig({ argv: lines ? ['/zoo.cfg'] : [], env, cwd: '/', readFile: (path) => files[path] });
    console.log(name, 'loads');
  } catch (error) {
    console.log(name, error.name);
  }
}

const members = `initLimit=5\nsyncLimit=2\n${[1, 2, 3].map((id) => `server.${id}=127.0.0.${id}:2888:3888\n`).join('')}`;
load('an unknown key', 'owner=shop');
load('a misspelled security setting', 'sessionRequireClientSASLAut=true');
load('groups.N', `${members}groups.1=1:2:3\nweights.1=5`);
load('ZOOKEEPER_SERVERS', '', { ZOOKEEPER_SERVERS: '127.0.0.1:2888:3888;127.0.0.2:2888:3888' });
load('a missing JVMFLAGS_FILE', '', { JVMFLAGS_FILE: '/flags' });
