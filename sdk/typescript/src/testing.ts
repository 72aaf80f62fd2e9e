/** A Host for tests of agents and tools: real, small, and gone afterwards. */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { JsonObject } from "@bufbuild/protobuf";

import { Client, type ClientOptions } from "./client.js";
import { Runtime, type RuntimeOptions } from "./runtime.js";
import { contractFile, type Tool } from "./tool.js";

const TENANT = "test";
const LISTENERS = ["grpc", "https", "metrics"].flatMap((name) => [`--listen-${name}`, "127.0.0.1:0"]);

/**
 * A Host with one tenant, in which the contracts of some tools are active, and an agent who may call every tool.
 *
 * It takes the program `aesp` from the path, or from AESP_BINARY, and about two seconds to start.
 */
export class Host {
  readonly #folder = mkdtempSync(join(tmpdir(), "aesp-test-"));
  readonly #pki = join(this.#folder, "data/pki");
  readonly #environment: NodeJS.ProcessEnv = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("AESP_")));
  #ca = join(this.#pki, "ca.pem");
  #worker = { id: "worker", certificate: join(this.#pki, "worker.pem"), key: join(this.#pki, "worker.key") };
  #node: ChildProcess | undefined;
  /** Where it takes gRPC. */
  url = "";
  /** The agent's. */
  apiKey = "";

  private constructor(private readonly tools: readonly Tool[]) {}

  static start(...tools: readonly Tool[]): Promise<Host> {
    const host = new Host(tools);
    return host.#after(host.#start());
  }

  /** Starts `aesp dev` instead: no contract is active, and a Runtime's tools are called under their own drafts. Its tenant is `dev`. */
  static development(...tools: readonly Tool[]): Promise<Host> {
    const host = new Host(tools);
    return host.#after(host.#develop());
  }

  async #after(start: Promise<void>): Promise<Host> {
    try {
      await start;
      return this;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Stops it and removes everything that it stored. */
  async stop(): Promise<void> {
    if (this.#node?.kill("SIGKILL")) await once(this.#node, "exit");
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Returns a client that is the agent. */
  client(options: ClientOptions = {}): Client {
    return new Client({ endpoints: [this.url], ca: this.#ca, apiKey: this.apiKey, ...options });
  }

  /** Returns a Runtime with the tools. */
  runtime(options: RuntimeOptions = {}): Runtime {
    const { id, certificate, key } = this.#worker;
    return new Runtime(id, this.tools, { endpoints: [this.url], ca: this.#ca, certificate, key, ...options });
  }

  /** Runs the command line as the platform's administrator, and returns what it answers. */
  command(args: readonly string[], input = ""): JsonObject {
    const answer = execFileSync(binary(), [...args, "--output", "json"], {
      input,
      env: this.#environment,
      stdio: ["pipe", "pipe", "inherit"],
    });
    return JSON.parse(answer.toString());
  }

  async #start(): Promise<void> {
    const made = this.command(["init", "--data-dir", join(this.#folder, "data"), ...LISTENERS]);
    const config = String(made["config"]);
    this.#node = spawn(binary(), ["node", "--config", config], { env: this.#environment, stdio: ["ignore", "ignore", "pipe"] });
    this.url = `https://localhost:${await port(this.#node)}`;
    const apiKey = String(made["administrator_api_key"]);
    Object.assign(this.#environment, { AESP_ENDPOINT: this.url, AESP_CA: made["ca"], AESP_CONFIG: config, AESP_API_KEY: apiKey });
    this.command(["tenant", "create", TENANT]);
    for (const { contract } of this.tools) {
      this.command(["tool", "create", "--tenant", TENANT, "--file", "-"], JSON.stringify(contractFile(contract)));
      this.command(["tool", "activate", contract.name, contract.version, "--tenant", TENANT]);
    }
    const identity = String(this.command(["pki", "issue", "--name", "worker", "--runtime", "worker"])["identity"]);
    this.command(["runtime", "register", "worker", "--identity", identity, "--serves", TENANT]);
    this.command(["role", "create", "caller", "--tenant", TENANT, "--grant", "tool.invoke=*"]);
    this.apiKey = this.#account("agent");
    // So that tools may call others.
    this.#account("worker");
    this.command(["account", "bind-certificate", "worker", "--identity", identity, "--tenant", TENANT]);
  }

  async #develop(): Promise<void> {
    // What it stores goes with our folder, however it ends.
    const env = { ...this.#environment, TMPDIR: this.#folder };
    const node = spawn(binary(), ["dev", "--output", "json", ...LISTENERS], { env, stdio: ["ignore", "pipe", "inherit"] });
    await once(node, "spawn");
    this.#node = node;
    const ready = await createInterface({ input: node.stdout })[Symbol.asyncIterator]().next();
    if (ready.done) throw new Error("aesp dev ended: see its standard error");
    const vars = JSON.parse(ready.value).environment;
    [this.url, this.apiKey, this.#ca] = [vars.AESP_ENDPOINT, vars.AESP_API_KEY, vars.AESP_CA];
    this.#worker = { id: vars.AESP_RUNTIME_ID, certificate: vars.AESP_CLIENT_CERT, key: vars.AESP_CLIENT_KEY };
    Object.assign(this.#environment, { AESP_ENDPOINT: this.url, AESP_CA: this.#ca, AESP_API_KEY: vars.AESP_ADMINISTRATOR_API_KEY });
  }

  #account(name: string): string {
    const roles = ["--role", "agent", "--role", "caller"];
    return String(this.command(["account", "create", name, "--tenant", TENANT, ...roles])["api_key"]);
  }
}

/** Waits until the node says where it listens. */
async function port(node: ChildProcess): Promise<string> {
  const said: string[] = [];
  if (node.stderr) {
    for await (const line of createInterface({ input: node.stderr })) {
      said.push(line);
      const listening = /"grpc":"[^"]*:(\d+)"/.exec(line);
      if (!listening?.[1]) continue;
      // What it says from now on is nobody's, but has to be read.
      node.stderr.resume();
      return listening[1];
    }
  }
  throw new Error(`the node ended: ${said.join("\n")}`);
}

function binary(): string {
  return process.env["AESP_BINARY"] ?? "aesp";
}
