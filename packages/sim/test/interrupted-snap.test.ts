// The drill of interrupted SNAPs, with every interruption after every event.

import { expect, test } from 'vitest';
import { Random } from '../src/base/random.ts';
import { Cluster } from '../src/cluster/cluster.ts';
import { Drill, root } from '../src/drills/drill.ts';
import { interruptSnap, interruptions, snapKnobs } from '../src/drills/snaps.ts';
import { plainKnobs } from '../src/knobs/knobs.ts';
import { memberKind } from '../src/machine/member-machine.ts';
import { Monitors } from '../src/run/monitors.ts';
import { sampled } from '../../../tests/harness/tier.ts';

const cases = interruptions.flatMap((interruption) => ['leader', 'follower'].map((role) => [role, interruption]));

test.each(sampled(cases))('a former %s without room survives "%s" at every event of a SNAP', (role, interruption) => {
  let events = 0;
  for (let wasInterrupted = true; wasInterrupted; events++) {
    const cluster = new Cluster({ kind: memberKind, knobs: { ...plainKnobs, ...snapKnobs } });
    const monitors = new Monitors(cluster);
    const drill = new Drill(cluster, new Random(1));
    drill.heal();
    drill.connect().ask({ kind: 'create', path: root, value: 'drill', mode: 'persistent' });
    drill.settle();
    const node = drill.members.find((member) => (member === drill.leader) === (role === 'leader'));
    wasInterrupted = interruptSnap(drill, node, interruption, events);
    drill.heal();
    const hasConverged = cluster.runUntil(() => cluster.isConverged, 10_000);
    drill.finish();
    monitors.finish();
    expect({ events, hasConverged, violation: cluster.violation }).toEqual({ events, hasConverged: true });
  }
  expect(events).toBeGreaterThan(10);
});
