//! Makes a request for an operation from its tool's schema alone, as a model would.

use aesp_openapi::{Credential, Location, Operation, Request, Supplied};
use reqwest::Url;
use serde_json::{Value, json};

/// Optional members end here, and with them a schema's cycles.
const MAX_DEPTH: usize = 4;

/// Returns a request with every argument, in which each number without an `enum` is `number`.
pub(super) fn request(operation: &Operation, base_url: &Url, number: u32) -> Request {
    let sampler = Sampler { root: &operation.input_schema, number };
    let arguments = sampler.sample(sampler.root, 0).to_string();
    let supplied: Vec<_> = operation.security.first().into_iter().flatten().map(supplied).collect();
    operation
        .request(base_url, &supplied, &arguments)
        .unwrap_or_else(|error| panic!("{}: {error}", operation.name))
}

fn supplied(credential: &Credential) -> Supplied<'_> {
    let authorization = |value| Supplied { location: Location::Header, name: "Authorization", value };
    match credential {
        Credential::ApiKey { location, name } => Supplied { location: *location, name, value: "sample" },
        Credential::Http { scheme } if scheme == "basic" => authorization("Basic YTpi"),
        _ => authorization("Bearer sample"),
    }
}

struct Sampler<'a> {
    root: &'a Value,
    number: u32,
}

impl Sampler<'_> {
    fn sample(&self, schema: &Value, depth: usize) -> Value {
        if let Some(reference) = schema["$ref"].as_str() {
            return self.sample(self.root.pointer(&reference[1..]).unwrap(), depth);
        }
        if let Some(choice) = schema["enum"].get(0) {
            return choice.clone();
        }
        if let Some(choice) = schema["anyOf"].get(0) {
            return self.sample(choice, depth);
        }
        match schema["type"].get(0).unwrap_or(&schema["type"]).as_str() {
            Some("integer" | "number") => self.number.into(),
            Some("boolean") => true.into(),
            Some("array") => vec![self.sample(&schema["items"], depth + 1); 2].into(),
            Some("string") if schema["contentEncoding"] == "base64" => "AAECAw==".into(),
            Some("string") if schema["format"] == "uuid" => "00000000-0000-4000-8000-000000000000".into(),
            Some("string") if schema["format"] == "date-time" => "2026-01-02T03:04:05+01:00".into(),
            Some("string") => "a&b+c".into(),
            _ => self.object(schema, depth),
        }
    }

    fn object(&self, schema: &Value, depth: usize) -> Value {
        let mut object = json!({});
        for (name, member) in schema["properties"].as_object().into_iter().flatten() {
            if depth < MAX_DEPTH {
                object[name] =
                    if name == "media_type" { "image/png".into() } else { self.sample(member, depth + 1) };
            }
        }
        object
    }
}
