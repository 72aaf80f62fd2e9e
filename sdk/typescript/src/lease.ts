/** Tracks whether the node at the other end still holds its lease. No I/O, no clock. */

const ECHO_MS = 1_000;
/** So many unanswered heartbeats are remembered. */
const ASKED = 64;

/** What a heartbeat of the Host is: the answer to one of ours, a question to be sent back, or our own answer coming back. */
export type Beat = "answer" | "question" | "echo";

/**
 * Watches a link for silence. Times are milliseconds on a clock that only goes forward.
 *
 * After more silence than what was left of the node's lease, the sender may have been frozen, and another node may have taken over what it
 * owned: no call begins until it has answered a heartbeat that was sent after the silence. Frames say what is left; of a node whose frames
 * don't, it is the whole lease. A length of 0 stands for a node that says nothing about a lease: it is never doubted.
 */
export class Lease {
  #heard: number;
  #allowed: number | undefined;
  /** Our sequences are far from those that a Host would count from 0. */
  readonly #first: bigint;
  #next: bigint;
  readonly #asked = new Map<bigint, number>();
  #doubt: bigint | undefined;
  #answered: { sequence: bigint; at: number } | undefined;

  constructor(
    readonly length: number,
    now: number,
    random: number,
  ) {
    this.#heard = now;
    this.#allowed = length || undefined;
    this.#first = this.#next = (1n << 62n) | (BigInt(Math.floor(random * 2 ** 48)) << 12n);
  }

  /**
   * Notes something that is no answer to a heartbeat of ours, and what it says is left of the node's lease. Returns whether that raised
   * doubt, so that a heartbeat must be sent.
   */
  hear(now: number, left: number | undefined): boolean {
    const wasSilent = this.#allowed !== undefined && this.silence(now) > this.#allowed;
    const isLost = left === 0;
    const asks = wasSilent || (isLost && this.#doubt === undefined);
    this.#heard = now;
    this.#allowed = this.#atMost(left);
    if (wasSilent || isLost) this.#doubt = this.#next;
    return asks;
  }

  /** Returns what is left of the lease, which can't be more than its length; nothing if neither is known. */
  #atMost(left: number | undefined): number | undefined {
    if (left === undefined) return this.length || undefined;
    return this.length ? Math.min(left, this.length) : left;
  }

  /** Returns whether a heartbeat with this sequence is an answer to one of ours. */
  isOwn(sequence: bigint): boolean {
    return this.#first <= sequence && sequence < this.#next;
  }

  /** Returns how long nothing arrived. */
  silence(now: number): number {
    return now - this.#heard;
  }

  /** Whether no call may begin. */
  get inDoubt(): boolean {
    return this.#doubt !== undefined;
  }

  /** Returns the sequence of the next heartbeat to send. */
  ask(now: number): bigint {
    const sequence = this.#next++;
    const [oldest] = this.#asked.keys();
    if (this.#asked.size >= ASKED && oldest !== undefined) this.#asked.delete(oldest);
    this.#asked.set(sequence, now);
    return sequence;
  }

  /**
   * Takes a heartbeat of the Host, and what it says is left of the node's lease. The same question is answered once a second at most: were
   * it our own answer coming back, it would go back and forth for ever.
   */
  beat(now: number, sequence: bigint, left: number | undefined): Beat {
    if (this.isOwn(sequence)) {
      this.#answer(now, sequence, left);
      return "answer";
    }
    if (this.#answered?.sequence === sequence && now - this.#answered.at < ECHO_MS) return "echo";
    this.#answered = { sequence, at: now };
    return "question";
  }

  /**
   * Takes the answer to a heartbeat of ours. The node said what is left after we asked, so it lasts from then on at least, however long the
   * answer was on its way.
   */
  #answer(now: number, sequence: bigint, said: number | undefined): void {
    this.#heard = now;
    const askedAt = this.#asked.get(sequence);
    if (askedAt === undefined) return;
    for (const asked of this.#asked.keys()) if (asked <= sequence) this.#asked.delete(asked);
    const left = this.#atMost(said);
    if (left === undefined) return;
    this.#allowed = Math.max(askedAt + left - now, 0);
    if (this.#allowed === 0) this.#doubt ??= this.#next;
    else if (this.#doubt !== undefined && sequence >= this.#doubt) this.#doubt = undefined;
  }
}
