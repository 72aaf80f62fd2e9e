//! Lets a patch have what its format allows. Documents describe a patch by the resource's schema, or by a class of their language.

use serde_json::{Value, json};

use super::{Keywords, REFERENCE_BYTES, Schemas, describe, is_bare_object, or_null};

/// A format of patches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::read) enum Patch {
    /// RFC 7396: a member that is left out stays, and null removes one.
    Merge,
    /// RFC 6902: a list of steps with any values. Springdoc writes `{type: object}` for both the list and a value.
    Json,
}

impl Patch {
    pub(in crate::read) fn of(media_type: &str) -> Option<Self> {
        if media_type.ends_with("merge-patch+json") {
            Some(Self::Merge)
        } else {
            media_type.ends_with("json-patch+json").then_some(Self::Json)
        }
    }
}

impl<'d> Schemas<'_, 'd> {
    /// Changes the `keywords` that `schema` has been rewritten to.
    pub(super) fn open_for_patch(
        &mut self,
        schema: &'d Value,
        keywords: &mut Keywords,
    ) -> Result<(), String> {
        if self.is_condition {
            return Ok(());
        }
        // A step of a JSON Patch is also sent as plain JSON.
        let properties = &schema["properties"];
        if properties.get("op").is_some()
            && properties.get("path").is_some()
            && self.references.follow(&properties["value"]).is_ok_and(is_bare_object)
            && let Some(value) = keywords.get_mut("properties").and_then(|all| all.get_mut("value"))
        {
            let described = std::mem::replace(value, json!({}));
            describe(value, &described["description"], "");
        }
        if self.patch != Some(Patch::Merge) {
            return Ok(());
        }
        keywords.retain(|keyword, _| !matches!(keyword.as_str(), "required" | "dependentRequired"));
        for (keyword, value) in keywords {
            let members = match (keyword.as_str(), value) {
                ("properties" | "patternProperties", Value::Object(named)) => named.values_mut().collect(),
                ("additionalProperties", others) => vec![others],
                _ => Vec::new(),
            };
            for member in members {
                self.budget.write(REFERENCE_BYTES)?;
                *member = or_null(member.take());
            }
        }
        Ok(())
    }
}
