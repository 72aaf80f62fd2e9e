//! Times in files, for `#[serde(with)]` on milliseconds since 1970.

use aesp_node_command::when;
use aesp_proto::Timestamp;
use serde::{Deserialize, Deserializer, Serializer};

pub(crate) fn serialize<S: Serializer>(ms: &i64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&Timestamp(*ms).rfc3339().unwrap_or_else(|| ms.to_string()))
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    let text = match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text,
        toml::Value::Datetime(time) => time.to_string(),
        other => other.to_string(),
    };
    when::absolute(&text).map_err(serde::de::Error::custom)
}
