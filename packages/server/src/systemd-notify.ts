// Reports readiness to systemd (Type=notify). Node cannot send Unix datagrams, so this runs systemd-notify, which
// requires NotifyAccess=all in the unit.

import type { Logger } from '@corral/platform';

const timeoutMs = 30_000;
/** Before version 246, systemd drops a message whose sender has already exited. Repeating READY=1 is harmless. */
const repeatDelaysMs = [1000, 2000, 5000, 20_000];

/** Tells systemd that the server is ready. Does nothing without NOTIFY_SOCKET. A failure is only logged. */
export async function notifyReady(env: NodeJS.ProcessEnv, logger: Logger): Promise<void> {
  if ((env['NOTIFY_SOCKET'] ?? '') === '') return;
  const { execFile } = await import('node:child_process');
  const send = (attempt: number): void => {
    execFile('systemd-notify', ['--ready'], { env, timeout: timeoutMs }, (error) => {
      if (error !== null) logger.warn({ reason: error.message }, 'could not notify the service manager of readiness');
      else if (attempt < repeatDelaysMs.length) setTimeout(send, repeatDelaysMs[attempt], attempt + 1).unref();
    });
  };
  send(0);
}
