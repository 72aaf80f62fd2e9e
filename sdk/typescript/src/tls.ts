import { readFileSync } from "node:fs";
import { createSecureContext, type SecureContext } from "node:tls";

import { AespError } from "./error.js";

/** How often the file of the certificate is looked at. */
export const LOOK_MS = 1_000;

/** PEM files. What is not given is taken from AESP_CA, AESP_CLIENT_CERT and AESP_CLIENT_KEY. */
export interface TlsFiles {
  /** The authority of the nodes' certificates. */
  readonly ca?: string | undefined;
  /** The certificate to show. */
  readonly certificate?: string | undefined;
  /** Its key. */
  readonly key?: string | undefined;
}

/**
 * Whom to trust and, where there is a certificate, who one is.
 *
 * The files are read again at every new connection, so a renewed certificate is used without a restart.
 */
export class Tls {
  readonly #files: TlsFiles;

  constructor(files: TlsFiles, needsIdentity: boolean) {
    const ca = files.ca ?? process.env["AESP_CA"];
    let { certificate, key } = files;
    if (!certificate && !key && needsIdentity) {
      certificate = process.env["AESP_CLIENT_CERT"];
      key = process.env["AESP_CLIENT_KEY"];
    }
    if (!ca) throw refused("no certificate authority is given", "give `ca`, or set AESP_CA, to the Host's ca.pem");
    if (!certificate !== !key) {
      throw refused("a certificate without its key, or a key without its certificate", "give both");
    }
    this.#files = { ca, certificate, key };
    this.context();
  }

  get hasIdentity(): boolean {
    return this.#files.certificate !== undefined;
  }

  /** Returns the certificate as it is now. Asked before connecting, so that no change is missed. */
  shown(): string | undefined {
    try {
      return this.#files.certificate && readFileSync(this.#files.certificate, "latin1");
    } catch {
      return undefined;
    }
  }

  /** Returns whether there is another certificate, and its key too. The Host closes a connection at the end of the one that it shows. */
  isReplaced(shown: string | undefined): boolean {
    const now = this.shown();
    if (!now || now === shown) return false;
    try {
      this.context();
      return true;
    } catch {
      return false;
    }
  }

  /** Returns the settings of one connection: TLS 1.3 and nothing older. */
  context(): SecureContext {
    const { ca, certificate, key } = this.#files;
    try {
      const authority = readFileSync(ca ?? "");
      if (!authority.includes("BEGIN CERTIFICATE")) throw new Error(`${ca} holds no certificate`);
      return createSecureContext({
        minVersion: "TLSv1.3",
        ca: authority,
        ...(certificate && key && { cert: readFileSync(certificate), key: readFileSync(key) }),
      });
    } catch (cause) {
      const files = [ca, certificate, key].filter(Boolean).join(", ");
      const step = "give PEM files: the authority, and a certificate with its own key, not encrypted";
      throw refused(`${files} can't be used: ${(cause as Error).message}`, step, cause);
    }
  }
}

function refused(message: string, nextStep: string, cause?: unknown): AespError {
  return new AespError("CONFIGURATION_ERROR", message, { nextStep, cause });
}
