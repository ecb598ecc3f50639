// The systems that docs/guide/migrate names, with the tested versions.

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { javaCompile, mavenInstall } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { freePorts } from '../../harness/ports.ts';
import { Dialogue } from '../clients/dialogue.ts';

interface System {
  /** Its Java program in this directory. In lower case, also its Kerberos user. */
  readonly name: string;
  readonly artifacts: readonly string[];
  /** The ephemeral node of its elected leader. */
  readonly leaderNode: string;
}

const logger = 'org.slf4j:slf4j-simple:1.7.36';
const hadoop = ['auth', 'common', 'hdfs', 'hdfs-client'].map((part) => `org.apache.hadoop:hadoop-${part}:3.5.0`);

export const systems: readonly System[] = [
  { name: 'Kafka', artifacts: ['org.apache.kafka:kafka_2.13:3.9.2', logger], leaderNode: '/kafka/controller' },
  {
    name: 'HBase',
    // The Hadoop that it comes with does not run on Java 25.
    artifacts: ['org.apache.hbase:hbase-server:2.6.4-hadoop3', ...hadoop, logger],
    leaderNode: '/hbase/master',
  },
  { name: 'Hdfs', artifacts: hadoop, leaderNode: '/hadoop-ha/ns/ActiveStandbyElectorLock' },
  {
    name: 'Solr',
    artifacts: ['org.apache.solr:solr-test-framework:9.10.1'],
    leaderNode: '/solr/overseer_elect/leader',
  },
];

export const jvmFlags = [
  ...['-Xmx1g', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.net.preferIPv4Stack=true'],
  ...['java.lang', 'java.nio', 'sun.nio.ch', 'jdk.internal.misc'].map(
    (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
  ),
  `-Dlog4j.configuration=file:${asset('tests/compat/systems/log4j.properties')}`,
];

/** All servers of a system in one JVM. Its log and data are in the ensemble's directory. */
export class Cluster {
  readonly #dialogue: Dialogue;
  #rounds = 0;

  private constructor(dialogue: Dialogue) {
    this.#dialogue = dialogue;
  }

  static async start(
    { name, artifacts }: System,
    { dir, connectString }: Ensemble,
    properties: Record<string, string> = {},
  ): Promise<Cluster> {
    const jars = await mavenInstall(name.toLowerCase(), artifacts);
    const commands = await javaCompile(asset('tests/compat/systems/Commands.java'), join(jars, '*'));
    const classpath = await javaCompile(asset(`tests/compat/systems/${name}.java`), commands);
    const ports = (await freePorts(6)).map((port, at) => `-Dport${at}=${port}`);
    const flags = Object.entries({ ...properties, 'java.io.tmpdir': dir }).map(([key, value]) => `-D${key}=${value}`);
    const dialogue = new Dialogue([
      'java',
      [...jvmFlags, ...ports, ...flags, '-cp', `${classpath}:${dir}`, name, connectString, join(dir, name)],
    ]);
    for (const output of [dialogue.child.stdout, dialogue.child.stderr])
      output.on('data', (chunk: Buffer) => appendFileSync(join(dir, `${name}.log`), chunk));
    await dialogue.send('start', /@done/);
    return new Cluster(dialogue);
  }

  /** Writes ten records, to a new topic, table or collection if the system has them, and counts all records. */
  async work(): Promise<void> {
    await this.#dialogue.send(`write ${++this.#rounds}`, /@done/);
    const [, count] = /@count (\d+)/.exec(await this.#dialogue.send('count', /@done/))!;
    expect(Number(count)).toBe(10 * this.#rounds);
  }

  /** Stops the system's elected leader. */
  async failover(): Promise<void> {
    await this.#dialogue.send('failover', /@done/);
  }
}
