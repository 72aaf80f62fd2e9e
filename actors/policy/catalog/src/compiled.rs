use std::sync::Arc;

use aesp_mcp::Level;
use aesp_policy::{CallArguments, PolicyArguments, Resource};
use aesp_proto::TenantId;
use quick_cache::sync::Cache;
use serde_json::{Map, Value};

use crate::{
    Asking, Contract, Digest, Error, Imported, Kind, Role, ServerKey, Violation, document,
    rows::StoredContract, schema::Schema, similar_keys::SimilarKeys, uris::Uris,
};

/// The longest arguments and parts of a stream.
pub const MAX_ARGUMENTS_BYTES: usize = 1 << 20;
/// The longest result, if the node's message limit is as high as it can be.
pub const MAX_RESULT_BYTES: usize = 64 << 20;

/// A contract with its schemas compiled.
#[derive(Debug)]
pub struct Compiled {
    contract: Contract,
    /// The contract's version as text.
    version: String,
    arguments: Schema,
    similar_keys: SimilarKeys,
    result: Schema,
    chunk: Option<Schema>,
    /// Of a resource.
    uris: Option<Uris>,
    imported: Option<Imported>,
}

/// Compiles contracts, each content once: validators are kept by digest.
#[derive(Debug)]
pub struct Compiler {
    known: Cache<(Digest, bool), Arc<Compiled>>,
}

impl Default for Compiler {
    fn default() -> Self {
        Self::new()
    }
}

impl Compiler {
    /// Creates a compiler that keeps the validators of about 10,000 contracts.
    #[must_use]
    pub fn new() -> Self {
        Self { known: Cache::new(10_000) }
    }

    /// Returns the compiled contract.
    ///
    /// # Errors
    /// [`Error::InvalidSchema`] if this build does not accept a schema, though another did.
    pub fn compile(&self, contract: &Contract) -> Result<Arc<Compiled>, Error> {
        let key = (contract.digest(), contract.is_development());
        self.known.get_or_insert_with(&key, || Compiled::new(contract.clone()).map(Arc::new))
    }

    /// Returns the compiled contract of a row, whose digest stands beside it: one that is known is not even read.
    ///
    /// # Errors
    /// As [`compile`](Self::compile).
    pub(crate) fn stored(&self, row: &StoredContract) -> Result<Arc<Compiled>, Error> {
        self.known.get_or_insert_with(&(row.digest, false), || Compiled::new(row.contract()).map(Arc::new))
    }
}

impl Compiled {
    fn new(contract: Contract) -> Result<Self, Error> {
        let compile = |which, schema: &Value| {
            Schema::new(schema).map_err(|reason| Error::InvalidSchema { which, reason })
        };
        Ok(Self {
            arguments: compile("parameters", contract.parameters())?,
            similar_keys: SimilarKeys::new(contract.parameters()),
            result: compile("result", contract.result())?,
            chunk: contract.chunk().map(|chunk| compile("chunk", chunk)).transpose()?,
            uris: match contract.traits().filter(|traits| traits.kind == Kind::Resource) {
                Some(traits) => Some(Uris::parse(&traits.uri).map_err(Error::InvalidContract)?),
                None => None,
            },
            version: contract.version().to_string(),
            imported: Imported::of(&contract),
            contract,
        })
    }

    /// Returns the contract.
    #[must_use]
    pub fn contract(&self) -> &Contract {
        &self.contract
    }

    /// Returns what it is to its MCP server, if it was imported from one.
    #[must_use]
    pub fn imported(&self) -> Option<&Imported> {
        self.imported.as_ref()
    }

    /// Returns the MCP server that it was imported from, if that is known.
    #[must_use]
    pub fn server(&self) -> Option<&ServerKey> {
        self.imported.as_ref()?.server.as_ref()
    }

    /// Returns what it stands for. A contract that was not imported is an entry.
    #[must_use]
    pub fn role(&self) -> Role {
        self.imported.as_ref().map_or(Role::Entry, |imported| imported.role)
    }

    /// Returns whether a Runtime registered it itself, for one session.
    #[must_use]
    pub fn is_development(&self) -> bool {
        self.contract.is_development()
    }

    /// Returns what policies see of the tool when it is called in `tenant`.
    #[must_use]
    pub fn resource(&self, tenant: TenantId) -> Resource<'_> {
        let contract = &self.contract;
        Resource::Tool {
            tenant,
            name: contract.name(),
            version: &self.version,
            effects: contract.effects().as_str(),
            risk: contract.risk().as_str(),
            classification: contract.classification().as_str(),
            tags: contract.tags(),
            required_roles: contract.required_roles(),
            development: contract.is_development(),
        }
    }

    /// Checks the arguments of a call. No bytes at all are the empty object.
    ///
    /// # Errors
    /// [`Error::Malformed`] or [`Error::Violations`], neither of which quotes the arguments.
    pub fn check_arguments(&self, json: &[u8]) -> Result<Value, Error> {
        let value = if json.is_empty() {
            Value::Object(Map::new())
        } else {
            read("arguments", json, MAX_ARGUMENTS_BYTES)?
        };
        let value = check("arguments", &self.arguments, value)?;
        // Beside a reference, older drafts ignore `type`.
        if !value.is_object() {
            return Err(Error::Malformed { what: "arguments", reason: "not a JSON object".to_owned() });
        }
        self.similar_keys
            .check(self.contract.parameters(), &value)
            .map_err(|reason| Error::Malformed { what: "arguments", reason })?;
        let uri = value.get("uri").and_then(Value::as_str);
        if self.uris.as_ref().is_some_and(|uris| !uri.is_some_and(|uri| uris.has(uri))) {
            let expected = "a URI that the contract names".to_owned();
            let violations = vec![Violation { pointer: "/uri".to_owned(), expected }];
            return Err(Error::Violations { what: "arguments", violations });
        }
        Ok(value)
    }

    /// Returns the URIs of a resource.
    pub(crate) fn uris(&self) -> Option<&Uris> {
        self.uris.as_ref()
    }

    /// Checks a result. That of an imported contract may have `_meta` beside what the schema describes.
    ///
    /// # Errors
    /// As [`check_arguments`](Self::check_arguments).
    pub fn check_result(&self, json: &[u8]) -> Result<Value, Error> {
        check("result", &self.result, self.read_result(json)?)
    }

    fn read_result(&self, json: &[u8]) -> Result<Value, Error> {
        let mut result = read("result", json, MAX_RESULT_BYTES)?;
        if self.imported.is_some()
            && let Some(members) = result.as_object_mut()
            && members.get("_meta").is_some_and(Value::is_object)
        {
            members.remove("_meta");
        }
        Ok(result)
    }

    /// Returns whether a failure may keep this content: the whole error result of an MCP server, for a contract that returns MCP's content.
    #[must_use]
    pub fn is_error_result(&self, json: &[u8]) -> bool {
        let is_mcp = |result: Value| {
            let mut members = result.as_object().into_iter().flatten();
            result["content"].is_array()
                && members.all(|(name, _)| name == "content" || name == "structuredContent")
        };
        self.contract.result()["properties"]["content"]["type"] == "array"
            && self.read_result(json).is_ok_and(is_mcp)
    }

    /// Checks what the tool asks of its caller before it answers: an object whose `inputRequests` are requests of MCP by their names.
    ///
    /// # Errors
    /// [`Error::Malformed`], also of what the contract does not let it ask.
    pub fn check_asked(&self, json: &[u8]) -> Result<Value, Error> {
        let refused = |reason: &str| Error::Malformed { what: "questions", reason: reason.to_owned() };
        let asked = read("questions", json, MAX_ARGUMENTS_BYTES)?;
        let requests = asked.get("inputRequests").and_then(Value::as_object);
        let requests = requests.ok_or_else(|| refused("inputRequests is an object"))?;
        let allowed = self.contract.traits().map(|traits| traits.may_ask.as_slice()).unwrap_or_default();
        let may = |request: &Value| {
            let method = request.get("method").and_then(Value::as_str);
            method.and_then(Asking::of_method).is_some_and(|asking| allowed.contains(&asking))
        };
        if requests.is_empty() || !requests.values().all(may) {
            return Err(refused("the contract does not let the tool ask that"));
        }
        Ok(asked)
    }

    /// Checks a part of a streamed result. That of an imported contract may be a log message instead.
    ///
    /// # Errors
    /// As [`check_arguments`](Self::check_arguments); [`Error::Malformed`] if the contract does not stream.
    pub fn check_chunk(&self, json: &[u8]) -> Result<Value, Error> {
        let Some(chunk) = &self.chunk else {
            return Err(Error::Malformed { what: "chunk", reason: "the contract does not stream".into() });
        };
        let part = read("chunk", json, MAX_ARGUMENTS_BYTES)?;
        if self.imported.is_some() && is_log_message(&part) {
            return Ok(part);
        }
        check("chunk", chunk, part)
    }

    /// Returns the visible arguments that are not redacted, of those that are there.
    ///
    /// # Errors
    /// [`Error::NotVisible`] if one can't be given with its declared type: policies that would not see it are not asked.
    pub fn policy_arguments(&self, arguments: &Value) -> Result<PolicyArguments, Error> {
        self.call_arguments(arguments).recorded().map_err(|pointer| Error::NotVisible(pointer.to_owned()))
    }

    /// Returns the arguments of a call for the authoriser, which extracts the redacted ones that policies read.
    #[must_use]
    pub fn call_arguments<'a>(&'a self, json: &'a Value) -> CallArguments<'a> {
        CallArguments { json, visible: self.contract.policy_visible() }
    }
}

fn is_log_message(part: &Value) -> bool {
    let is_known = |name: &String| ["level", "logger", "data"].contains(&name.as_str());
    part["level"].as_str().and_then(Level::parse).is_some()
        && part.as_object().is_some_and(|all| all.keys().all(is_known))
}

fn read(what: &'static str, json: &[u8], limit: usize) -> Result<Value, Error> {
    document::parse(json, limit).map_err(|reason| Error::Malformed { what, reason })
}

fn check(what: &'static str, schema: &Schema, value: Value) -> Result<Value, Error> {
    schema.check(&value).map(|()| value).map_err(|violations| Error::Violations { what, violations })
}
