// Tells systemd that the server has started (Type=notify). Its socket takes datagrams, which Node cannot send to a path,
// so the message goes through systemd's own program. The unit needs NotifyAccess=all for that.

import type { Logger } from '../logging/logger.ts';

const timeoutMs = 30_000;
/** Before version 246, systemd drops a message whose sender has already exited. Repeating READY=1 is harmless. */
const repeatDelaysMs = [1000, 2000, 5000, 20_000];

/** Does nothing unless a service manager listens. A failure is logged, and the server goes on. */
export async function notifyReady(env: NodeJS.ProcessEnv, logger: Logger): Promise<void> {
  if ((env['NOTIFY_SOCKET'] ?? '') === '') return;
  const { execFile } = await import('node:child_process');
  const send = (attempt: number): void => {
    execFile('systemd-notify', ['--ready'], { env, timeout: timeoutMs }, (error) => {
      if (error !== null) logger.warn({ reason: error.message }, 'the service manager could not be told of the start');
      else if (attempt < repeatDelaysMs.length) setTimeout(send, repeatDelaysMs[attempt], attempt + 1).unref();
    });
  };
  send(0);
}
