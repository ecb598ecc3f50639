// Standard base64 with padding: digest ids carry their hash in it.

declare function btoa(binary: string): string;

export const base64 = (bytes: Uint8Array): string =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
