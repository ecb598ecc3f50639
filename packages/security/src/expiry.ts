// How long a certificate has left, for the server's log, the doctor and `corral certs`.

const dayMs = 86_400_000;

/** Days before a certificate's expiry at which warnings start. */
export const warningDays = 30;

export const daysUntil = (at: number, now: number): number => Math.floor((at - now) / dayMs);
