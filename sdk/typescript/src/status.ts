/** What a Runtime tells about itself, from moment to moment. */
export interface RuntimeStatus {
  readonly state: "connecting" | "serving" | "draining" | "stopped";
  /** The node that it is connected to. */
  readonly endpoint?: string | undefined;
  /** The Host's name of the connection. */
  readonly connectionId?: string | undefined;
  /** The tools that the Host lets it fulfil. */
  readonly fulfilled: ReadonlySet<string>;
  /** The tools that the Host does not let it fulfil, with the reasons. */
  readonly rejected: ReadonlyMap<string, string>;
  /** The tools that the Host registered for sessions in DEVELOPMENT mode. */
  readonly registered: ReadonlySet<string>;
  /** The tools that the Host did not register, with the reasons. */
  readonly notRegistered: ReadonlyMap<string, string>;
  /** Why the last attempt to connect failed, the last connection ended, or the Host asked it to end. */
  readonly lastError?: string | undefined;
}

export const FRESH: RuntimeStatus = {
  state: "connecting",
  fulfilled: new Set(),
  rejected: new Map(),
  registered: new Set(),
  notRegistered: new Map(),
};

/** Shows a status, and wakes those who wait for one. */
export class Board {
  #status = FRESH;
  readonly #waiting = new Set<() => void>();

  get status(): RuntimeStatus {
    return this.#status;
  }

  change(changed: Partial<RuntimeStatus>): void {
    this.#status = { ...this.#status, ...changed };
    for (const look of this.#waiting) look();
  }

  /** Waits until the status is as wanted. */
  until(holds: (status: RuntimeStatus) => boolean): Promise<RuntimeStatus> {
    return new Promise((resolve) => {
      const look = () => {
        if (!holds(this.#status)) return;
        this.#waiting.delete(look);
        resolve(this.#status);
      };
      this.#waiting.add(look);
      look();
    });
  }
}

/** Returns whether `offered`, `name` or `name@version`, is what the Host calls `fulfilled`. */
export function sameTool(offered: string, fulfilled: string): boolean {
  return offered === fulfilled || offered === fulfilled.split("@")[0];
}
