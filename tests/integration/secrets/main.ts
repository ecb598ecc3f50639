// Performs the probes of its parent as the user `nobody`. It is bundled, and loaded before it gives up root, because that
// user may be unable to read the checkout or Node itself.

import { perform } from './probes.ts';
import type { Probe } from './probes.ts';

const nobody = Number(process.argv[2]);
process.setgroups!([]);
process.setgid!(nobody);
process.setuid!(nobody);

process.on('message', (probe: Probe) => {
  void perform(probe).then((outcome) => process.send!(outcome));
});
process.send!(process.getuid!());
