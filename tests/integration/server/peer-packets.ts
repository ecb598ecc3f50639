// Packets that a test sends to the election port and the quorum port.

import {
  JuteWriter,
  beginPacket,
  endPacket,
  packetTypes,
  writeAckEpoch,
  writeInitialMessage,
  writeLearnerInfo,
  writeNotification,
} from '@corral/protocol';
import type { Ballot, Zxid } from '@corral/protocol';

export const bytesOf = (write: (out: JuteWriter) => void): Uint8Array => {
  const out = new JuteWriter();
  write(out);
  return out.toBytes();
};

export const greeting = (sid: number): Uint8Array =>
  bytesOf((out) => writeInitialMessage(out, { form: 'v1', sid, addresses: [{ host: '127.0.0.1', port: 9 }] }));

export const vote = (ballot: Partial<Ballot>): Uint8Array =>
  bytesOf((out) =>
    writeNotification(out, {
      state: 'looking',
      leader: 3,
      zxid: 1 as Zxid,
      round: 1,
      peerEpoch: 1,
      config: '',
      ...ballot,
    }),
  );

export const learnerInfo = (type: number, sid: number, { epoch = 0, protocolVersion = 0x10000 } = {}): Uint8Array =>
  bytesOf((out) => {
    const at = beginPacket(out, type, (epoch * 2 ** 32) as Zxid);
    writeLearnerInfo(out, { sid, protocolVersion, configVersion: 0 as Zxid });
    endPacket(out, at);
  });

export const ackEpoch = (last: number): Uint8Array =>
  bytesOf((out) => {
    const at = beginPacket(out, packetTypes.ackEpoch, last as Zxid);
    writeAckEpoch(out, undefined);
    endPacket(out, at);
  });
