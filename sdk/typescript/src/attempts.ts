import { AespError } from "./error.js";
import type { InvokeRequest } from "./gen/aesp/v1/agent_pb.js";

/** The attempts of one call. Once one has met an outage, only a repeat with the same id can't run the tool twice. */
export class Attempts {
  #metOutage = false;

  constructor(private readonly request: InvokeRequest) {}

  /** Waits for an attempt, and throws its error with the warning. */
  async watch<T>(attempt: Promise<T>): Promise<T> {
    try {
      return await attempt;
    } catch (error) {
      throw error instanceof AespError ? this.warned(error) : error;
    }
  }

  /** Adds the call's ids to an outage, and to a later error that invites a retry. */
  warned(error: AespError): AespError {
    const isOutage = error.code === "TRANSPORT_ERROR" || error.code === "SERVICE_UNAVAILABLE";
    this.#metOutage ||= isOutage;
    if (!isOutage && !(this.#metOutage && error.isRetryable)) return error;
    const { sessionId, invocationId } = this.request;
    const warning = `the tool may have run, so call again only with the invocation id ${invocationId}`;
    const nextStep = error.nextStep ? `${error.nextStep}; ${warning}` : warning;
    const details = { ...error.details, session_id: sessionId, invocation_id: invocationId };
    return new AespError(error.code, error.message, { ...error, nextStep, details, cause: error.cause });
  }
}
