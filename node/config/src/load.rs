use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use aesp_keys::{AzureConfig, Pkcs11Config, VaultConfig};
use figment::{
    Figment,
    error::Kind,
    providers::{Format, Serialized, Toml},
    value::Value,
};

use super::{
    Audit, AuditArchive, Backup, Bridge, Cluster, Config, Embeddings, Error, Keys, Listen, Telemetry,
    origin::{Origin, line_at, line_of},
    validate::validate,
};

/// What a configuration is made from; later ones win.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// The file, if there is one.
    pub file: Option<PathBuf>,
    /// The process's environment; only `AESP_<SECTION>__<KEY>` is looked at.
    pub environment: BTreeMap<String, String>,
    /// What flags set: the key (`listen.grpc`), the flag (`--listen-grpc`), the value.
    pub flags: Vec<(String, String, String)>,
}

/// Reads, merges and validates the configuration.
///
/// # Errors
/// [`Error`], which names the place and what would be right there.
pub fn load(sources: &Sources) -> Result<Config, Error> {
    let loaded = Loaded::read(sources)?;
    validate(loaded.parse()?, &loaded)
}

/// Reads the listeners of a file. Values aren't validated, because the node may get further ones from variables and flags.
///
/// # Errors
/// [`Error`], also for an unknown key or a wrong type outside `[listen]`.
pub fn load_listen(file: &Path) -> Result<Listen, Error> {
    let sources = Sources { file: Some(file.to_owned()), ..Sources::default() };
    Ok(Loaded::read(&sources)?.parse()?.listen)
}

/// The sources in a form that records where a key was set last.
pub(super) struct Loaded {
    pub(super) file: Option<PathBuf>,
    text: String,
    overrides: Vec<(Vec<String>, Origin, String)>,
}

impl Loaded {
    fn read(sources: &Sources) -> Result<Self, Error> {
        let text = match &sources.file {
            Some(path) => read_toml(path)?,
            None => String::new(),
        };
        let variables = sources.environment.iter().filter_map(|(name, value)| {
            let key = name.strip_prefix("AESP_").filter(|key| key.contains("__"))?;
            let path = key.to_lowercase().split("__").map(str::to_owned).collect();
            Some((path, Origin::Variable(name.clone()), value.clone()))
        });
        let flags = sources.flags.iter().map(|(key, flag, value)| {
            (key.split('.').map(str::to_owned).collect(), Origin::Flag(flag.clone()), value.clone())
        });
        let overrides = variables.chain(flags).collect();
        Ok(Self { file: sources.file.clone(), text, overrides })
    }

    fn parse(&self) -> Result<Config, Error> {
        let mut figment = Figment::new().merge(Toml::string(&self.text));
        for (path, _, text) in &self.overrides {
            let key = path.join(".");
            figment = figment.merge(Serialized::default(&key, typed(&key, text)));
        }
        figment.extract().map_err(|error| self.explain(&error, &figment))
    }

    /// Returns where the key was set last.
    pub(super) fn origin(&self, path: &[String]) -> Origin {
        let overridden = self.overrides.iter().rev().find(|(key, _, _)| key.starts_with(path));
        if let Some((_, origin, _)) = overridden {
            return origin.clone();
        }
        match (&self.file, line_of(&self.text, path)) {
            (Some(file), Some(line)) => Origin::Line(file.clone(), line),
            _ => Origin::Default,
        }
    }

    fn explain(&self, error: &figment::Error, merged: &Figment) -> Error {
        let mut path = error.path.clone();
        if let Kind::UnknownField(field, known) = &error.kind {
            if path.last() != Some(field) {
                path.push(field.clone());
            }
            let hint = match aesp_proto::nearest(field, known) {
                Some(meant) => {
                    let section = &path[..path.len() - 1];
                    format!("did you mean `{}`?", [section, &[meant.to_owned()]].concat().join("."))
                }
                None => format!("the keys here are {}", known.join(", ")),
            };
            return Error::UnknownKey { origin: self.origin(&path), key: path.join("."), hint };
        }
        let key = path.join(".");
        let found = || match merged.find_value(&key) {
            Ok(Value::String(_, text)) => format!("\"{text}\""),
            Ok(value) => value.to_actual().to_string(),
            Err(_) => "absent".into(),
        };
        let (found, expected) = match &error.kind {
            Kind::InvalidType(found, expected) | Kind::InvalidValue(found, expected) => {
                (found.to_string(), expected.clone())
            }
            Kind::UnknownVariant(found, known) => {
                (format!("\"{found}\""), format!("one of {}", known.join(", ")))
            }
            // What stands there may be the secret itself.
            Kind::Message(text) if *text == aesp_keys::Invalid.to_string() => {
                ("something else".into(), text.clone())
            }
            _ if key.starts_with("listen.") => {
                (found(), "an address with a port, for example \"127.0.0.1:9443\"".into())
            }
            other => (found(), format!("as `aesp config default` shows ({other})")),
        };
        // A URL may hold a secret.
        let found = if found.contains("://") { "a text with a URL".to_owned() } else { found };
        Error::Invalid { origin: self.origin(&path), key, found, expected }
    }
}

/// Gives the text of a variable or flag the type that its key has.
pub fn typed(key: &str, text: &str) -> Value {
    // A section that may be absent has types, too.
    let backup = Some(Backup::default());
    let keys = Keys {
        vault: Some(VaultConfig::default()),
        azure: Some(AzureConfig::default()),
        pkcs11: Some(Pkcs11Config::default()),
        ..Keys::default()
    };
    let anchor = Some(aesp_witness::Anchor::default());
    let audit = Audit { anchor, archive: Some(AuditArchive::default()), ..Audit::default() };
    let vault = aesp_pki::VaultPki { access: Some(VaultConfig::default()), ..Default::default() };
    let pki = aesp_pki::Config { vault, ..Default::default() };
    let cluster = Some(Cluster::default());
    let telemetry = Telemetry { sample_ratio: Some(0.0), ..Telemetry::default() };
    let bridge = Some(Bridge { tenant_servers: Some(true), ..Bridge::default() });
    let embeddings = Embeddings { dimensions: Some(0), timeout_ms: Some(0), ..Embeddings::default() };
    let full =
        Config { bridge, embeddings, cluster, backup, keys, audit, pki, telemetry, ..Config::default() };
    let template = Figment::from(Serialized::defaults(full));
    match template.find_value(key) {
        Ok(Value::Num(_, figment::value::Num::F64(_))) => {
            text.trim().parse::<f64>().map_or_else(|_| text.into(), Value::from)
        }
        Ok(Value::Num(..)) => text.trim().parse::<i64>().map_or_else(|_| text.into(), Value::from),
        Ok(Value::Bool(..)) => text.trim().parse::<bool>().map_or_else(|_| text.into(), Value::from),
        Ok(Value::Array(..)) => {
            text.split(',').map(str::trim).filter(|item| !item.is_empty()).collect::<Vec<_>>().into()
        }
        _ => text.into(),
    }
}

fn read_toml(path: &Path) -> Result<String, Error> {
    let bytes = std::fs::read(path).map_err(|source| Error::Unreadable { path: path.to_owned(), source })?;
    let text = String::from_utf8(bytes).map_err(|error| Error::Syntax {
        path: path.to_owned(),
        line: error.as_bytes()[..error.utf8_error().valid_up_to()].split(|byte| *byte == b'\n').count(),
        message: "the text is not UTF-8; save the file in that encoding".into(),
    })?;
    match toml::de::DeTable::parse(&text) {
        Ok(_) => Ok(text),
        Err(error) => Err(Error::Syntax {
            path: path.to_owned(),
            line: line_at(&text, error.span().map_or(0, |span| span.start)),
            message: error.message().to_owned(),
        }),
    }
}
