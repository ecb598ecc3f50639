// Removes each file that newestLog lists from a copy of the directory. Only that list can tell the doctor its name.
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { basename } from 'node:path';

for (const path of readFileSync('history/data/version-2/newestLog', 'utf8').trim().split('\n')) {
  const name = basename(path);
  cpSync('history/data', 'copy', { recursive: true });
  rmSync(`copy/version-2/${name}`);
  const doctor = ['../node_modules/@corral/cli/bin/corral.js', 'doctor', '--data-dir', 'copy'];
  const { stdout, stderr } = spawnSync(process.execPath, doctor);
  if (`${stdout}${stderr}`.includes(name)) console.log(name);
  rmSync('copy', { recursive: true });
}
