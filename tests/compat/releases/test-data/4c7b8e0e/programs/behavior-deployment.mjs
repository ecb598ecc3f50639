// The deployment files beside the packages.
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { show } from './common.mjs';

const deploy = join(realpathSync('../node_modules/@corral/cli'), '../../deploy');
const has = (file, text) => readFileSync(join(deploy, file), 'utf8').includes(text);

show('the chart mounts /tmp', has('helm/corral/templates/_server.tpl', 'mountPath: /tmp'));
show('Compose mounts /tmp', has('compose.yaml', '/tmp'));
