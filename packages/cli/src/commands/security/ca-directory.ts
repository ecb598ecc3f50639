// The directory of a certificate authority (CA), used by `corral certs` and `corral init`.

import { X509Certificate, createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createAuthority, isRevoked, issue, keyStoreOf, revocationList } from '@corral/authority';
import type { CertificateRequest, Credentials } from '@corral/authority';
import { readCertificates, subjectOf } from '@corral/security';
import { UsageError } from '../../lib/exit-codes.ts';
import { decodePem } from '../../lib/user-input.ts';
import { appendToFile, makeDirectories, removeFile, writeAtomically } from '../../lib/atomic-file.ts';

export const readPem = (file: string): string => decodePem(readFileSync(file));

/** The CA's own files. `issued` lists every certificate ever issued, so that revoking also covers pre-renewal ones. */
const own = { cert: 'ca.pem', key: 'ca.key', crl: 'crl.pem', issued: 'issued.pem' };
const secret = { mode: 0o600 };

const isName = (name: string): boolean =>
  /^\w[\w.@-]{0,63}$/.test(name) && !Object.values(own).includes(`${name.toLowerCase()}.pem`);

export class CaDirectory {
  readonly #dir: string;
  readonly caFile: string;
  readonly crlFile: string;

  constructor(dir: string) {
    this.#dir = dir;
    this.caFile = join(dir, own.cert);
    this.crlFile = join(dir, own.crl);
  }

  get exists(): boolean {
    return existsSync(this.caFile) || existsSync(join(this.#dir, own.key));
  }

  async create(days: number): Promise<void> {
    if (this.exists)
      throw new UsageError(`${this.#dir} already contains a certificate authority; use another --dir for a new one`);
    const authority = await createAuthority(days);
    await makeDirectories(this.#dir);
    await writeAtomically(join(this.#dir, own.key), authority.key, secret);
    await writeAtomically(this.caFile, authority.cert);
    await writeAtomically(this.crlFile, await revocationList(authority, []));
  }

  /** The names of the certificate holders that have a key store in the CA directory. */
  names(): string[] {
    this.#mustExist();
    const files = readdirSync(this.#dir).filter((file) => file.endsWith('.pem'));
    return files.map((file) => file.slice(0, -'.pem'.length)).filter(isName);
  }

  /** The path of the key store for `name`. */
  fileOf(name: string): string {
    if (isName(name)) return join(this.#dir, `${name}.pem`);
    throw new UsageError(
      `invalid certificate name "${name}": use up to 64 letters, digits and . _ @ -; the names ca, crl and issued are reserved`,
    );
  }

  /** Throws unless this CA issued the certificate, so that a renewal never signs a planted file. */
  certificateOf(name: string): X509Certificate {
    const [certificate] = readCertificates({ file: this.fileOf(name) });
    if (this.#issuedTo(name).some(({ raw }) => raw.equals(certificate.raw))) return certificate;
    throw new UsageError(`${this.fileOf(name)} was not issued by this CA; move it out of the directory`);
  }

  /** The end of the CA, which no certificate outlasts. Throws if the CA cannot sign. */
  get expiresAt(): number {
    return Date.parse(new X509Certificate(this.#authority().cert).validTo);
  }

  /** True if this is the CA's own certificate or one that lasts as long, so that a renewal cannot extend it. */
  caps(certificate: X509Certificate): boolean {
    if (!existsSync(this.caFile)) return false;
    const [authority] = readCertificates({ file: this.caFile });
    return certificate.checkIssued(authority) && Date.parse(certificate.validTo) >= Date.parse(authority.validTo);
  }

  /** Writes or replaces the key store, and returns its path. */
  async issue(request: CertificateRequest): Promise<string> {
    const file = this.fileOf(request.name);
    const hosts = (request.hosts ?? []).map((host) => host.replace(/\.$|%.*/, ''));
    const credentials = await issue(this.#authority(), { ...request, hosts });
    await appendToFile(join(this.#dir, own.issued), credentials.cert);
    await writeAtomically(file, keyStoreOf(credentials), secret);
    return file;
  }

  /** Revokes the certificates of `name` and deletes its key store, so that a renewal does not issue a new one. */
  async revoke(name: string): Promise<void> {
    const certs = this.#issuedTo(name).map(String);
    const list = await revocationList(this.#authority(), certs, readPem(this.crlFile));
    await writeAtomically(this.crlFile, list);
    await removeFile(this.fileOf(name));
  }

  hasRevoked(certificate: X509Certificate): boolean {
    return existsSync(this.crlFile) && isRevoked(readPem(this.crlFile), String(certificate));
  }

  /** Every certificate that this CA has issued, the oldest first. */
  issued(): readonly X509Certificate[] {
    this.#mustExist();
    const file = join(this.#dir, own.issued);
    return existsSync(file) ? readCertificates({ file }) : [];
  }

  #issuedTo(name: string): X509Certificate[] {
    const found = this.issued().filter((one) => subjectOf(one) === `CN=${name}`);
    if (found.length === 0)
      throw new UsageError(`the certificate authority in ${this.#dir} has issued no certificate to ${name}`);
    return found;
  }

  #authority(): Credentials {
    this.#mustExist();
    const [certificate] = readCertificates({ file: this.caFile });
    if (Date.parse(certificate.validTo) < Date.now())
      throw new UsageError(`${this.caFile} has expired; make a new certificate authority with corral certs init --dir`);
    const key = readPem(join(this.#dir, own.key));
    if (!certificate.checkPrivateKey(createPrivateKey(key)))
      throw new UsageError(`${own.key} is not the private key of ${this.caFile}`);
    return { cert: certificate.toString(), key };
  }

  #mustExist(): void {
    if (!this.exists)
      throw new UsageError(
        `${this.#dir} has no certificate authority; name its directory with --dir (corral init makes certs/members and certs/clients), or make one with corral certs init`,
      );
  }
}
