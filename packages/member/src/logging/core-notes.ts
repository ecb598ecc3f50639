// Turns the diagnostic events ("notes") of the replication core into log lines.

import { RepeatedNotes } from '@corral/core';
import type { Limit, Note, SizeLimit } from '@corral/core';
import type { Logger } from '@corral/platform';
import { formatSessionId } from '@corral/protocol';

const limitTexts: Readonly<Record<Limit, string>> = {
  handshakes: 'a client was disconnected: sessions are created faster than connection_throttle_tokens allows',
  failures: 'a client was disconnected: its address has sent more wrong passwords than auth.failuresPerMinute allows',
  budget: 'a request was refused: its client has used up budget.perAddress, budget.perIdentity or a budget in bytes',
  wait: 'a request was refused: it waited longer than throttled_op_wait_time',
  largeRequests: 'a client was disconnected: its request would exceed largeRequestMaxBytes',
};

const sizeTexts: Readonly<Record<SizeLimit, string>> = {
  multiRead: 'a multiRead was refused with BadArguments',
  reply: 'a read was refused with MarshallingError',
  transaction: 'a write was refused with BadArguments',
};

/** Logs failed handshakes, rate-limited per address because any remote host can cause them. */
export function handshakeReporter(logger: Logger, port: string): (address: string, reason: string) => void {
  const notes = new RepeatedNotes((level, message, facts) => logger[level](facts, message));
  return (address, reason) =>
    notes.write(
      performance.now(),
      address,
      'warn',
      `${port}: handshake with ${address} failed: ${reason.slice(0, 500)}`,
      {},
      'distinct',
    );
}

export function reporterOf(logger: Logger): (note: Note) => void {
  const repeated = (): RepeatedNotes => new RepeatedNotes((level, message, facts) => logger[level](facts, message));
  // Rate-limit the warnings that clients can trigger at will, per kind, so that one kind cannot suppress another.
  const [refusals, exceeded, throttled, delayed, oversized] = Array.from({ length: 5 }, repeated);
  return (note) => {
    switch (note.kind) {
      case 'sessionExpired':
        return logger.info({ session: formatSessionId(note.session) }, 'session expired');
      case 'sessionMoved':
        return logger.debug({ session: formatSessionId(note.session), address: note.address }, 'session moved here');
      case 'authFailed':
        return refusals.write(
          performance.now(),
          note.address,
          'warn',
          'authentication failed',
          {
            scheme: note.scheme,
            address: note.address,
            ...(note.reason !== undefined && { reason: note.reason }),
          },
          note.reason === undefined ? 1 : 'distinct',
        );
      case 'throttled':
        return throttled.write(performance.now(), `${note.limit} ${note.address}`, 'warn', limitTexts[note.limit], {
          address: note.address,
        });
      case 'delayed': {
        const { limit, tenant, address } = note;
        const facts = { tenant, address, session: formatSessionId(note.session) };
        const message = `requests are delayed: their tenant has used up ${limit}`;
        return delayed.write(performance.now(), `${limit} ${tenant}`, 'warn', message, facts);
      }
      case 'watchRefused': {
        const { address, setting, bytes, bytesMax } = note;
        const message = `a watch was refused with BadArguments: watches have reached ${setting}, ${bytesMax} bytes`;
        return throttled.write(performance.now(), `${setting} ${address}`, 'warn', message, { address, bytes });
      }
      case 'tooLarge': {
        const { limit, address, excess } = note;
        const facts = { session: formatSessionId(note.session), ...(address !== undefined && { address }) };
        return oversized.write(
          performance.now(),
          `${limit} ${address}`,
          'warn',
          `${sizeTexts[limit]}: ${excess}`,
          facts,
        );
      }
      case 'multiReadTooLarge': {
        const message = `a multiRead was refused: ${note.reason}; in ClickHouse, lower max_block_size`;
        return throttled.write(performance.now(), note.address, 'warn', message, { address: note.address });
      }
      case 'softQuotaExceeded':
        return exceeded.write(performance.now(), note.path, 'warn', 'soft quota exceeded', { path: note.path });
      case 'ensemble':
        return logger[note.level](note.fields ?? {}, note.message);
    }
  };
}
