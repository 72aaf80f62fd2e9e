import assert from "node:assert/strict";
import { test } from "node:test";

import { type CallContext, tool } from "../src/index.js";

test("a program runs a tool with a context of its own, which has only the members of the first release", () => {
  const call: CallContext = {
    invocationId: "i",
    correlationId: "c",
    tenantId: "t",
    sessionId: "s",
    tool: "who",
    version: "1.0.0",
    depth: 0,
    streaming: false,
    signal: new AbortController().signal,
    send: async () => {},
    call: () => Promise.reject(new Error("not called")),
  };
  const who = tool({ name: "who", description: "", parameters: { type: "object" } }, (_, call: CallContext) => call.tenantId);
  assert.equal(who.run({}, call), "t");
});
