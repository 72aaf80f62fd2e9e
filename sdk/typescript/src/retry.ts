import type { AespError } from "./error.js";

/** How often, and with what backoff, a retryable request is retried. */
export interface Retry {
  /** How often it is sent at most, the first time included. 1 never repeats. */
  readonly attempts: number;
  /** The pause before the second attempt; doubled for each further one. */
  readonly baseMs: number;
  /** The longest pause. When the Host asks for a longer one, its refusal is thrown instead. */
  readonly longestMs: number;
}

export const DEFAULT_RETRY: Retry = { attempts: 5, baseMs: 100, longestMs: 5_000 };

/** Returns the pause after the failed attempt number `attempt` (from 1); nothing when that was the last. */
export function pauseAfter(attempt: number, error: AespError, retry: Retry): number | undefined {
  if (attempt >= retry.attempts || !error.isRetryable) return undefined;
  const own = backoff(retry.baseMs, retry.longestMs, attempt);
  if (error.retryAfterMs === undefined) return own;
  return error.retryAfterMs > retry.longestMs ? undefined : Math.max(own, error.retryAfterMs + own / 4);
}

/** Returns between half and all of `base * 2 ** (attempt - 1)`, at most `longest`. */
export function backoff(base: number, longest: number, attempt: number): number {
  const full = Math.min(base * 2 ** Math.min(attempt - 1, 20), longest);
  return full * (0.5 + Math.random() / 2);
}
