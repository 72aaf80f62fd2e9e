export { Client, type ClientOptions } from "./client.js";
export type { CallContext, MeteredContext } from "./context.js";
export { AespError, type Code, ToolFailure } from "./error.js";
export type { Retry } from "./retry.js";
export { Runtime, type RuntimeOptions, serve } from "./runtime.js";
export type { JsonSchema, Of } from "./schema.js";
export { type CallOptions, CallResult, CallStream, type CatalogueTool, Session } from "./session.js";
export type { RuntimeStatus } from "./status.js";
export { type Contract, type ContractOptions, contractFile, type Tool, tool } from "./tool.js";
