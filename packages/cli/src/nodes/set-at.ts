import type { CallOptions, DataInput, Stat } from '@corral/client';
import type { Task } from '../connection/with-client.ts';

/** An internal method of the client, which its declarations omit. */
interface VersionedClient {
  readonly forRecipes: { setAt(path: string, data: DataInput, version: number, call: CallOptions): Promise<Stat> };
}

/** Writes a node only if it still has a version that the command has read, which may be -1. */
export const setAt = ({ client, call }: Task, path: string, data: DataInput, version: number): Promise<Stat> =>
  (client as unknown as VersionedClient).forRecipes.setAt(path, data, version, call);
