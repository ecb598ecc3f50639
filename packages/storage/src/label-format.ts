// The text form of client labels, in files, in backups and between members: one JSON object per line.
//
// Zxids are divided into blocks. A session's label is recorded with its first write in each block, and again when it
// changes. So one block answers a lookup, and old blocks can be deleted with the logs.

import { timeShare } from '@corral/platform';
import { formatSessionId, formatZxid, isSafeZxid, labelField } from '@corral/protocol';
import type { ClientLabel } from '@corral/protocol';

export interface LabelRecord {
  /** The session's writes from this zxid to the end of the file's zxid range have this client. 0: no transaction. */
  readonly zxid: number;
  readonly session: bigint;
  readonly label: ClientLabel;
}

export const zxidsPerBlock = 0x10000;
const labelIdentitiesMax = 4;
const format = 1;
const lineLengthMax = 4096;
const linesPerTurn = 256;

/** The first zxid of the fixed-size zxid range ("block") that contains `zxid`. Each block has one file. */
export const labelBlockOf = (zxid: number): number => zxid - (zxid % zxidsPerBlock);

const lineOf = ({ zxid, session, label }: LabelRecord): string =>
  `{"format":${format},"zxid":"${formatZxid(zxid)}","session":"${formatSessionId(session)}",${JSON.stringify(label).slice(1)}\n`;

export const formatLabels = (records: readonly LabelRecord[]): string => records.map(lineOf).join('');

/** Parses client labels from JSON lines, skipping damaged lines and newer formats. Yields to the event loop. */
export async function parseLabels(text: string): Promise<LabelRecord[]> {
  const records: LabelRecord[] = [];
  let lines = 0;
  for (const [line] of text.matchAll(/[^\r\n]+/g)) {
    const record = line.length > lineLengthMax ? undefined : parseLine(line.trim());
    if (record !== undefined) records.push(record);
    if (++lines % linesPerTurn === 0) await timeShare.slice('scans');
  }
  return records;
}

const isText = (value: unknown): value is string => typeof value === 'string';
const isHex = (value: unknown): value is string => isText(value) && /^0x[\da-f]{1,16}$/.test(value);

function parseLine(line: string): LabelRecord | undefined {
  try {
    const { format: found, zxid, session, name, address, identities } = JSON.parse(line) as Record<string, unknown>;
    if (found !== format || !isHex(zxid) || !isSafeZxid(Number(zxid)) || !isHex(session)) return undefined;
    if (!isText(address) || !Array.isArray(identities)) return undefined;
    const label = {
      name: isText(name) ? labelField(name) : null,
      address: labelField(address),
      identities: identities.filter(isText).slice(0, labelIdentitiesMax).map(labelField),
    };
    return { zxid: Number(zxid), session: BigInt.asIntN(64, BigInt(session)), label };
  } catch {
    return undefined;
  }
}
