//! An operation as an MCP tool.

use serde_json::{Value, json};

use crate::{Location, Method, Operation, Parameter};

impl Operation {
    /// Returns its entry in `tools/list`. The annotations are what the method proposes.
    ///
    /// Source: RFC 9110 §9.2.
    #[must_use]
    pub fn tool(&self) -> Value {
        let annotations = match self.method {
            Method::Get | Method::Head | Method::Options => json!({"readOnlyHint": true}),
            Method::Put | Method::Delete => {
                json!({"readOnlyHint": false, "destructiveHint": true, "idempotentHint": true})
            }
            Method::Post | Method::Patch => {
                json!({"readOnlyHint": false, "destructiveHint": true, "idempotentHint": false})
            }
        };
        let mut tool = json!({
            "name": self.name,
            "description": self.description,
            "inputSchema": self.input_schema,
            "annotations": annotations,
        });
        if !self.title.is_empty() {
            tool["title"] = self.title.as_str().into();
        }
        tool
    }

    /// Returns what decides the request that given arguments make. A pin covers this, the base URL that is used, and the tool.
    #[must_use]
    pub fn binding(&self) -> Value {
        let mut binding = json!({
            "method": self.method,
            "path": self.path,
            "fixed_query": self.fixed_query,
            "parameters": self.parameters,
            "body": self.body,
            "accepts": self.accepts,
        });
        if !self.fixed_headers.is_empty() {
            binding["fixed_headers"] = json!(self.fixed_headers);
        }
        if !self.answer_headers.is_empty() {
            binding["answer_headers"] = json!(self.answer_headers);
        }
        binding
    }

    /// Removes a parameter and its argument, if it has them, because the server's definition supplies the value. Documents often declare
    /// a key as an ordinary parameter. A path's parameters stay.
    pub fn remove_parameter(&mut self, location: Location, name: &str) {
        let is_supplied = |parameter: &Parameter| match location {
            Location::Path => false,
            Location::Header => parameter.location == location && parameter.name.eq_ignore_ascii_case(name),
            Location::Query | Location::Cookie => parameter.location == location && parameter.name == name,
        };
        let Some(position) = self.parameters.iter().position(is_supplied) else { return };
        let argument = self.parameters.remove(position).argument;
        if let Some(Value::Object(properties)) = self.input_schema.get_mut("properties") {
            properties.retain(|name, _| *name != argument);
        }
        if let Some(Value::Array(required)) = self.input_schema.get_mut("required") {
            required.retain(|name| *name != argument);
        }
    }
}
