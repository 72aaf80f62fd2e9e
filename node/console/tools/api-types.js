// Writes generated/api.d.ts from a Host's OpenAPI document, so that tsc finds a route or field that the API doesn't have.
import { mkdirSync, writeFileSync } from "node:fs";
import { Cluster } from "../test/cluster.js";

function type(schema = {}) {
  if (schema.$ref) return schema.$ref.split("/").at(-1).replaceAll(".", "_");
  if (schema.enum) return schema.enum.map((name) => JSON.stringify(name)).join(" | ");
  if (schema.type === "array") return `Array<${type(schema.items)}>`;
  if (schema.properties) {
    // A message that is also sent lists nothing as required. In an answer it has every field all the same.
    const member = ([name, value]) => `"${name}"${(schema.required?.includes(name) ?? true) ? "" : "?"}: ${type(value)};`;
    return `{ ${Object.entries(schema.properties).map(member).join(" ")} }`;
  }
  if (schema.type === "object") return `Record<string, ${type(schema.additionalProperties || {})}>`;
  return { integer: "number", number: "number", string: "string", boolean: "boolean" }[schema.type] ?? "unknown";
}

function route(method, path, operation) {
  const properties = { ...operation.requestBody?.content["application/json"].schema.properties };
  for (const parameter of operation.parameters) if (parameter.in !== "header") properties[parameter.name] = parameter.schema;
  const content = operation.responses[200].content;
  const answer = content["application/json"]?.schema ?? content["text/event-stream"].schema.properties.data.contentSchema.anyOf[0];
  return `"${method.toUpperCase()} ${path}": [Sent<${type({ properties })}>, ${type(answer)}];`;
}

const cluster = await Cluster.start(1);
const { paths, components } = await cluster.request("GET /v1/openapi.json").finally(() => cluster.stop());
const routes = Object.entries(paths).flatMap(([path, methods]) => Object.entries(methods).map(([method, one]) => route(method, path, one)));
const types = Object.entries(components.schemas).map(([name, schema]) => `type ${type({ $ref: name })} = ${type(schema)};`);
types.push("type Sent<T> = T extends object ? { [K in keyof T]?: Sent<T[K]> } : T;");
const folder = new URL("../generated/", import.meta.url);
mkdirSync(folder, { recursive: true });
writeFileSync(
  new URL("api.d.ts", folder),
  `declare namespace Api {\n${types.join("\n")}\ninterface Routes {\n${routes.join("\n")}\n}\n}\n`,
);
