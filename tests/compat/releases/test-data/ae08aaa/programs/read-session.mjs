import { readFileSync } from 'node:fs';
import { handshake } from './common.mjs';

const session = readFileSync('session');
console.log('session resumed:', session.equals(await handshake(session)));
