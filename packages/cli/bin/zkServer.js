#!/usr/bin/env node
// The name of this file selects the command. On Windows and with pnpm, no link provides that name.
import '../dist/bundle/main.js';
