/** Who the client is, and the access token that says so. */

import { type ServiceError, status } from "@grpc/grpc-js";

import type { Pool } from "./connection.js";
import { AespError } from "./error.js";
import { EnterpriseAuthenticationService, type TokenResponse } from "./gen/aesp/v1/authentication_pb.js";

const LOGIN_TIMEOUT_MS = 10_000;
const PAUSE_AFTER_FAILED_RENEWAL_MS = 1_000;

/** Gives each request its proof. */
export interface Authenticator {
  /** Returns the access token to send, if any. */
  token(pool: Pool): Promise<string | undefined>;
  /** Notes that the Host refused a token; returns whether another one is available. */
  rejected(token: string): boolean;
}

/** A token that somebody else obtained, or none for a client that shows a certificate. */
export class Fixed implements Authenticator {
  constructor(private readonly fixed: string | undefined) {}

  async token(): Promise<string | undefined> {
    return this.fixed;
  }

  rejected(): boolean {
    return false;
  }
}

/**
 * A service account's key, exchanged for access tokens that are renewed when three quarters of their life have passed.
 *
 * However many requests run, one renews; while the old token holds, nobody waits for it.
 */
export class ApiKey implements Authenticator {
  readonly #key: string;
  #access: string | undefined;
  #refresh: string | undefined;
  #renewAt = 0;
  #expiresAt = 0;
  #renewal: Promise<string> | undefined;

  constructor(key: string) {
    this.#key = key;
  }

  async token(pool: Pool): Promise<string | undefined> {
    const now = performance.now();
    const held = now < this.#expiresAt ? this.#access : undefined;
    if (held && now < this.#renewAt) return held;
    this.#renewal ??= this.#renew(pool).finally(() => {
      this.#renewal = undefined;
    });
    if (!held) return this.#renewal;
    this.#renewal.catch(() => {
      this.#renewAt = performance.now() + PAUSE_AFTER_FAILED_RENEWAL_MS;
    });
    return held;
  }

  rejected(token: string): boolean {
    if (token === this.#access) {
      this.#access = undefined;
      return true;
    }
    // Another request has had it replaced meanwhile.
    return this.#access !== undefined;
  }

  async #renew(pool: Pool): Promise<string> {
    const tokens = await this.#obtain(pool);
    const now = performance.now();
    const life = tokens.expiresInSeconds * 1000;
    this.#renewAt = now + life * 0.75;
    this.#expiresAt = now + life;
    this.#access = tokens.accessToken;
    this.#refresh = tokens.refreshToken;
    return tokens.accessToken;
  }

  async #obtain(pool: Pool): Promise<TokenResponse> {
    // A refresh replaces the token.
    const refreshToken = this.#refresh;
    this.#refresh = undefined;
    if (refreshToken) {
      try {
        return await ask(pool, EnterpriseAuthenticationService.method.refreshToken, { refreshToken });
      } catch {
        // Not accepted: the API key still opens.
      }
    }
    const login = EnterpriseAuthenticationService.method.authenticateServiceAccount;
    for (let others = pool.size - 1; ; others--) {
      try {
        return await ask(pool, login, { apiKey: this.#key });
      } catch (error) {
        if (others <= 0 || !(error instanceof AespError) || !error.isRetryable) throw error;
      }
    }
  }
}

type Login = typeof EnterpriseAuthenticationService.method;

async function ask(pool: Pool, method: Login["refreshToken"], request: { refreshToken: string }): Promise<TokenResponse>;
async function ask(pool: Pool, method: Login["authenticateServiceAccount"], request: { apiKey: string }): Promise<TokenResponse>;
async function ask(
  pool: Pool,
  method: Login["refreshToken"] | Login["authenticateServiceAccount"],
  request: object,
): Promise<TokenResponse> {
  const connection = await pool.connection();
  try {
    return await connection.unary(method as Login["refreshToken"], request, undefined, AbortSignal.timeout(LOGIN_TIMEOUT_MS));
  } catch (error) {
    const { code } = error as ServiceError;
    if (code === status.UNAVAILABLE || code === status.CANCELLED) pool.leave(connection);
    if (code === status.CANCELLED) throw new AespError("TRANSPORT_ERROR", "no answer to the login within 10 seconds");
    throw AespError.fromStatus(error as ServiceError);
  }
}
