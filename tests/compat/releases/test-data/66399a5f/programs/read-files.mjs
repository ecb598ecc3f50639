import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { run } from '@corral/cli';
import { readCertificates, subjectOf } from '@corral/security';
import { isRevoked } from '@corral/authority';

for (const certificate of readCertificates({ file: 'certs/issued.pem' }))
  console.log(
    subjectOf(certificate),
    'revoked:',
    isRevoked(readFileSync('certs/crl.pem', 'utf8'), String(certificate)),
  );

const ignore = { write() {} };
const context = {
  env: {},
  stdout: ignore,
  stderr: ignore,
  stdin: [],
  readFile,
  written: async () => {},
  interrupted: () => new AbortController().signal,
};
for (const scenario of ['failover.scenario', readFileSync('failover.link', 'utf8')])
  console.log(scenario, 'exits with', await run(['sim', '--scenario', scenario], context));
