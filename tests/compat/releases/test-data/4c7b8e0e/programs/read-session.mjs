import { readFileSync } from 'node:fs';
import { handshake } from './common.mjs';

// The password is derived from the key in the roster.
const session = readFileSync('session');
console.log('session resumed:', session.equals(await handshake(session)));
