// Detects the platform of an executable from its header.

const elfMachines = new Map([
  [0x3e, 'linux-x64'],
  [0xb7, 'linux-arm64'],
]);
const machMachines = new Map([
  [0x01000007, 'darwin-x64'],
  [0x0100000c, 'darwin-arm64'],
]);

/** The platform that this process runs on, as `platformOf` names it. */
export const ownPlatform = `${process.platform}-${process.arch}`;

/** `linux-x64`, `linux-arm64`, `darwin-x64` or `darwin-arm64`; undefined for any other file. @param {Buffer} program */
export function platformOf(program) {
  if (program.length < 20) return undefined;
  if (program.toString('latin1', 0, 4) === '\x7fELF') return elfMachines.get(program.readUInt16LE(18));
  return program.readUInt32LE(0) === 0xfeedfacf ? machMachines.get(program.readUInt32LE(4)) : undefined;
}
