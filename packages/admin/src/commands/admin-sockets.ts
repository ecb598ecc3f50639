// Serves the AdminServer's routes on local sockets too, for callers that can read the data files. A socket takes no room
// on a full disk, and no copy of the directory holds anything that logs in.

import { randomUUID } from 'node:crypto';
import { rmdirSync } from 'node:fs';
import { lstat, mkdtemp } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { RequestListener, Server, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { adminSocketNames } from '@corral/admin-client';
import type { Config } from '@corral/config';
import type { AdminSocketPlace } from '@corral/member';
import { openSocketDir, readingGroupOf, removeSocket, within } from '@corral/platform';
import { NodeFiles, dataDirs, temporaryName } from '@corral/storage';
import { noteFileAccess } from '../common/file-access.ts';
import type { Warn } from './request-checks.ts';

/** A disk that hangs must not keep an operator from moving the leadership away. */
const renewMsMax = 1000;

interface Options {
  readonly config: Config;
  /** The TCP port of the AdminServer. */
  readonly port: number;
  readonly serve: RequestListener;
  readonly warn: Warn | undefined;
}

const inodeOf = (file: string): Promise<bigint | undefined> =>
  lstat(file, { bigint: true }).then(
    ({ ino }) => ino,
    () => undefined,
  );

const refuse = (response: ServerResponse, status: number, reason: string): void =>
  void response.writeHead(status).end(`${reason}\n`);

export class AdminSockets {
  readonly #options: Options;
  readonly #instance = randomUUID();
  #servers: Server[] = [];
  /** Where the sockets are. Undefined while there are none. */
  #directory: string | undefined;
  /** The result of `#describe` when they were made. */
  #description = '';
  #renewing: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Makes the sockets anew if they were deleted or replaced, or if another group may read the data. */
  async locate(): Promise<AdminSocketPlace | undefined> {
    this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined));
    await within(renewMsMax, this.#renewing);
    return this.#directory === undefined ? undefined : { directory: this.#directory, instance: this.#instance };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#renewing;
    for (const server of this.#servers) server.closeAllConnections();
    this.#remove();
  }

  get #dataDir(): string {
    return resolve(this.#options.config.dataDir);
  }

  async #describe(group: number | undefined): Promise<string> {
    const files = Object.values(adminSocketNames).map((name) => join(this.#directory ?? '', name));
    return [group, ...(await Promise.all(files.map(inodeOf)))].join();
  }

  #readingGroup(): Promise<number | undefined> {
    const { snapDir, logDir } = dataDirs(this.#options.config);
    return readingGroupOf([snapDir, logDir]);
  }

  async #renew(): Promise<void> {
    const { config, warn } = this.#options;
    const group = await this.#readingGroup();
    const isIntact = this.#directory !== undefined && this.#description === (await this.#describe(group));
    if (isIntact || this.#isClosed) return;
    try {
      this.#remove();
      if (config.dataDirAutocreate) new NodeFiles().makeDir(this.#dataDir);
      await this.#open(this.#dataDir, group);
    } catch (error) {
      // The volume may be read-only or out of inodes, and some cannot hold a socket at all.
      this.#remove();
      warn?.({ reason: (error as Error).message }, 'the admin socket cannot be in dataDir, so no backup group counts');
      await mkdtemp(join(tmpdir(), 'corral-admin-'))
        .then((directory) => this.#open(directory, undefined))
        .catch(() => this.#remove());
    }
    this.#description = await this.#describe(group);
  }

  async #open(directory: string, group: number | undefined): Promise<void> {
    this.#directory = directory;
    const dir = openSocketDir(directory);
    if (dir === undefined) throw new Error(`the path ${directory} is too long for a socket`);
    try {
      // A killed server has left its own.
      for (const name of Object.values(adminSocketNames)) removeSocket(join(directory, name));
      for (const access of group === undefined ? (['owner'] as const) : (['owner', 'group'] as const)) {
        const name = adminSocketNames[access];
        const temporary = basename(temporaryName('admin'));
        const admitted = access === 'group' ? group : undefined;
        await dir.listenPrivately(this.#newServer(admitted), name, temporary, admitted);
      }
    } finally {
      dir.close();
    }
  }

  /** For the owner, or else for `group`. */
  #newServer(group: number | undefined): Server {
    const { port, serve } = this.#options;
    const server = createServer((request, response) => {
      // The CLI learns the directory from a port. A stranger there must not direct it to the socket of another server.
      const meant = /:(\d+)$/.exec(request.headers.host ?? '')?.[1];
      if (meant !== undefined && Number(meant) !== port)
        return refuse(response, 421, `this socket belongs to the admin port ${port}`);
      noteFileAccess(request.socket, group === undefined ? 'owner' : 'group');
      if (group === undefined) return serve(request, response);
      // The socket keeps its mode when an operator withdraws the group's rights.
      void this.#readingGroup().then((reading) =>
        reading === group ? serve(request, response) : refuse(response, 403, 'this group may not read the data files'),
      );
    });
    server.on('error', () => undefined).unref();
    this.#servers.push(server);
    return server;
  }

  /** Requests that are being served go on. */
  #remove(): void {
    const directory = this.#directory;
    for (const server of this.#servers) server.close();
    [this.#servers, this.#directory] = [[], undefined];
    if (directory === undefined) return;
    try {
      for (const name of Object.values(adminSocketNames)) removeSocket(join(directory, name));
      if (directory !== this.#dataDir) rmdirSync(directory);
    } catch {
      // A socket that nobody listens on admits nobody.
    }
  }
}
