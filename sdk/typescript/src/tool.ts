import { create, type JsonObject, type MessageInitShape } from "@bufbuild/protobuf";

import type { CallContext, MeteredContext } from "./context.js";
import { AespError, ToolFailure } from "./error.js";
import { type ContractDraftSchema, Effects, Risk } from "./gen/aesp/v1/catalog_pb.js";
import { type FunctionResult, FunctionResultSchema, ResultStatus } from "./gen/aesp/v1/common_pb.js";
import { encode } from "./json.js";
import type { JsonSchema, Of } from "./schema.js";

/** What a tool's author proposes, and an administrator reviews and activates. Nothing can be called by it before. */
export interface ContractOptions<P extends JsonSchema = JsonSchema> {
  readonly name: string;
  readonly description: string;
  /** JSON Schema of the arguments, an object; the function's type follows from it. */
  readonly parameters: P;
  /** JSON Schema of the result; anything unless said otherwise. */
  readonly returns?: JsonSchema;
  /** JSON Schema of one chunk, for a tool that sends chunks. */
  readonly chunks?: JsonSchema;
  /** With a version, the tool fulfils that version of its contract only; without, whichever is active. */
  readonly version?: string;
  /** What happens when it runs twice; only a `read_only` or `idempotent` tool is tried again after a crash. */
  readonly effects?: "read_only" | "idempotent" | "non_idempotent";
  /** `high` has the Host record the intent before the tool hears of the call. */
  readonly risk?: "low" | "medium" | "high";
  readonly timeoutMs?: number;
  readonly classification?: "PUBLIC" | "INTERNAL" | "CONFIDENTIAL" | "RESTRICTED";
  readonly requiredRoles?: readonly string[];
  readonly tags?: readonly string[];
}

export type Contract = Required<Omit<ContractOptions, "chunks">> & Pick<ContractOptions, "chunks">;

/** A function that the Host's agents may call. */
export interface Tool {
  readonly contract: Contract;
  /** What a Runtime offers to fulfil: the contract's name, for whichever version is active, or `name@version`. */
  readonly offeredAs: string;
  run(args: JsonObject, call: CallContext): unknown;
}

/** Makes a function a tool. Its arguments arrive checked against `parameters`, and have the type that these say. */
export function tool<const P extends JsonSchema>(options: ContractOptions<P>, run: (args: Of<P>, call: MeteredContext) => unknown): Tool {
  const contract: Contract = {
    version: "1.0.0",
    returns: {},
    effects: "non_idempotent",
    risk: "medium",
    timeoutMs: 30_000,
    classification: "INTERNAL",
    requiredRoles: [],
    tags: [],
    ...options,
  };
  const offeredAs = options.version ? `${options.name}@${options.version}` : options.name;
  return { contract, offeredAs, run: run as Tool["run"] };
}

/** The Host expands it: policies see every scalar argument and list of strings. */
const DEFAULT_VISIBLE = "*";

/** Returns the content of the file that `aesp tool create --file` takes. */
export function contractFile(contract: Contract): JsonObject {
  const { returns, chunks, timeoutMs, requiredRoles, ...same } = contract;
  const visible = [{ path: DEFAULT_VISIBLE }];
  const file = { ...same, return_type: returns, timeout_ms: timeoutMs, required_roles: requiredRoles, policy_visible: visible };
  return { ...file, supports_streaming: chunks !== undefined, ...(chunks && { chunk_schema: chunks }) } as unknown as JsonObject;
}

/** Returns what the Host's catalogue takes. */
export function contractDraft(contract: Contract): MessageInitShape<typeof ContractDraftSchema> {
  return {
    name: contract.name,
    version: contract.version,
    description: contract.description,
    parametersJson: encode(contract.parameters),
    returnTypeJson: encode(contract.returns),
    supportsStreaming: contract.chunks !== undefined,
    ...(contract.chunks && { chunkSchemaJson: encode(contract.chunks) }),
    effects: Effects[contract.effects.toUpperCase() as keyof typeof Effects],
    risk: Risk[contract.risk.toUpperCase() as keyof typeof Risk],
    timeoutMs: contract.timeoutMs,
    securityClassification: contract.classification,
    requiredRoles: [...contract.requiredRoles],
    tags: [...contract.tags],
    policyVisible: [{ path: DEFAULT_VISIBLE }],
  };
}

/** Runs a tool and returns its result as JSON, or how it failed. */
export async function perform(tool: Tool, args: JsonObject, call: MeteredContext): Promise<Uint8Array | ToolFailure> {
  try {
    return encode(await tool.run(args, call));
  } catch (error) {
    if (error instanceof ToolFailure) return error;
    // Of a call that the tool made: the Host's texts are for the caller's eyes.
    if (error instanceof AespError) return new ToolFailure(error.message, error.code);
    console.error(`tool ${tool.contract.name} broke`, error);
    return new ToolFailure("the tool broke", "INTERNAL_ERROR");
  }
}

/** Returns what the wire says of a tool that has ended. */
export function ended(name: string, value: Uint8Array | ToolFailure): FunctionResult {
  if (value instanceof ToolFailure) {
    const error = { message: value.message, type: value.kind };
    return create(FunctionResultSchema, { name, status: ResultStatus.ERROR, error });
  }
  return create(FunctionResultSchema, { name, status: ResultStatus.SUCCESS, contentJson: value });
}
