// A Debian machine in QEMU, for the duration of one test. It has no network device: the shell and the clients reach it
// through serial ports. /var/lib/corral is a disk of its own.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { truncateSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { run, start, stop } from '../../harness/process.ts';
import { Wire } from '../../harness/wire/wire.ts';
import { Disk } from './disk.ts';
import { guestImage } from './image.ts';

export interface Volume {
  readonly fileSystem: 'ext4' | 'xfs';
  readonly sectorBytes: 512 | 4096;
}

const clientPorts = Array.from({ length: 8 }, (_, index) => `client${index}`);

export class Guest {
  readonly disk: Disk;
  readonly #dir: string;
  readonly #kernel: string;
  #qemu!: ChildProcess;
  #lines!: AsyncIterator<string, undefined>;
  /** The ports that no client has used since the last boot. */
  #freePorts: string[] = [];
  #errors = '';

  private constructor(dir: string, kernel: string, disk: Disk) {
    this.#dir = dir;
    this.#kernel = kernel;
    this.disk = disk;
  }

  /** Boots a new machine. `files` maps names in its /srv to files of this machine. */
  static async start({ fileSystem, sectorBytes }: Volume, files: Readonly<Record<string, string>>): Promise<Guest> {
    const { kernel, rootDisk } = await guestImage();
    const cwd = tempDir();
    await run('cp', [rootDisk, 'root.img'], { cwd });
    const writes = Object.entries(files).map(([name, file]) => `write "${file}" ${name}\n`);
    await run('debugfs', ['-w', '-f', '-', 'root.img'], { cwd, input: `cd /srv\n${writes.join('')}` });
    const image = join(cwd, 'data.img');
    writeFileSync(image, '');
    truncateSync(image, 1 << 30);
    await run(`mkfs.${fileSystem}`, [
      ...(fileSystem === 'xfs' ? ['-s', `size=${sectorBytes}`] : ['-b', '4096']),
      image,
    ]);
    const guest = new Guest(cwd, kernel, new Disk(image, sectorBytes));
    const server = await guest.disk.listen(join(cwd, 'disk'));
    onTestFinished(async ({ task }) => {
      await guest.kill();
      server.close();
      if (task.result?.state === 'fail') console.error(await run('tail', ['-n', '60', 'console.log'], { cwd }));
    });
    await guest.boot();
    return guest;
  }

  async boot(): Promise<void> {
    const qemu = start('qemu-system-x86_64', argumentsOf(this.#kernel, this.disk.sectorBytes), { cwd: this.#dir });
    qemu.stderr.on('data', (text: Buffer) => (this.#errors += String(text)));
    this.#qemu = qemu;
    this.#lines = createInterface(qemu.stdout)[Symbol.asyncIterator]();
    this.#freePorts = [...clientPorts];
    await this.#nextLine();
  }

  async reboot(): Promise<void> {
    this.#send('systemctl start --no-block reboot.target');
    await once(this.#qemu, 'exit');
    await this.boot();
  }

  kill(): Promise<void> {
    return stop(this.#qemu, 'SIGKILL');
  }

  /** Runs a script as root and returns its output. Rejects if a command fails. */
  async shell(script: string): Promise<string> {
    this.#send(script);
    const [status, encoded] = (await this.#nextLine()).split(' ');
    const output = Buffer.from(encoded, 'base64').toString();
    if (status !== '0') throw new Error(`${script} ended with ${status}\n${output}`);
    return output;
  }

  /** Waits for the end of the boot, and rejects unless systemd has started the server at its first attempt. */
  async serving(): Promise<void> {
    await this.shell(`while systemctl list-jobs | grep -q corral.service; do sleep 10; done
      systemctl is-active corral; test "$(systemctl show --value -p NRestarts corral)" = 0`);
  }

  /** Opens a session on the client port. */
  async connect(): Promise<Wire> {
    const port = this.#freePorts.pop();
    if (port === undefined) throw new Error(`all ${clientPorts.length} serial ports of this boot are used`);
    const socket = connect(join(this.#dir, port));
    await once(socket, 'connect');
    await this.shell(`socat -b 65536 /dev/virtio-ports/${port} TCP:127.0.0.1:2181,nodelay > /dev/null 2>&1 &`);
    // A serial port does not pass on the end of a connection.
    socket.setTimeout(900_000, () => socket.destroy());
    return Wire.open(0, { socket, timeout: 3_600_000 });
  }

  #send(script: string): void {
    this.#qemu.stdin?.write(`${Buffer.from(script).toString('base64')}\n`);
  }

  async #nextLine(): Promise<string> {
    const { value } = await this.#lines.next();
    if (value === undefined) throw new Error(`QEMU has exited: ${this.#errors}`);
    return value;
  }
}

function argumentsOf(kernel: string, sectorBytes: number): string[] {
  const options = [
    '-nodefaults -nic none -display none -no-reboot -accel tcg -cpu Penryn -smp 1 -m 2G -serial file:console.log',
    '-drive id=root,if=none,format=raw,file=root.img,cache=unsafe -device nvme,drive=root,serial=root',
    '-drive id=data,if=none,format=raw,file=nbd:unix:disk',
    `-device virtio-blk,drive=data,logical_block_size=${sectorBytes},physical_block_size=${sectorBytes}`,
    '-device virtio-rng -device virtio-serial -chardev stdio,id=shell',
    ...clientPorts.map((port) => `-chardev socket,id=${port},path=${port},server=on,wait=off`),
    ...['shell', ...clientPorts].map((port) => `-device virtserialport,chardev=${port},name=${port}`),
  ];
  const parameters = [
    'root=/dev/nvme0n1 rootwait rw init=/lib/systemd/systemd panic=-1 no_timer_check mitigations=off cryptomgr.notests',
    // With random addresses, QEMU would translate the code of every new process again.
    'norandmaps',
    'console=ttyS0 quiet systemd.journald.forward_to_console=1',
  ];
  return [...options.join(' ').split(' '), '-kernel', kernel, '-append', parameters.join(' ')];
}
