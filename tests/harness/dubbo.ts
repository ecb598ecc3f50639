// Apache Dubbo with its ZooKeeper registry, metadata center and config center.

import { join } from 'node:path';
import { mavenInstall } from './install.ts';

/** The class path for `java -cp`, fetched on first use. */
export async function dubboClasspath(): Promise<string> {
  const dir = await mavenInstall('dubbo', [
    'org.apache.dubbo:dubbo:3.3.7',
    'org.apache.curator:curator-x-discovery:5.9.0',
  ]);
  return join(dir, '*');
}

/** JVM flags that keep Dubbo on loopback, and its caches in `dir`. */
export const dubboFlags = (dir: string): string[] => [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  `-Duser.home=${dir}`,
  '-Ddubbo.application.qos-enable=false',
  // Dubbo listens on all interfaces if its address starts with "127.". This is 127.0.0.1 as one number.
  '-DDUBBO_IP_TO_BIND=2130706433',
];
