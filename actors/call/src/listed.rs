//! Masks the lists of tools, resources and prompts. A server may list a customer's address as a resource's name, or a key in a default.

use std::{collections::HashMap, sync::Arc};

use aesp_catalog::{Compiled, Kind};
use aesp_privacy::{Action, Detector, Direction, Hints, Plan, TOKEN, unscanned, with_covered};
use aesp_proto::{
    Error, SessionId,
    v1::{EventType, Outcome, ToolSummary},
};
use serde_json::{Value, json};

use crate::{
    Calls, View,
    access::Granted,
    disclosure::Disclosure,
    protection::Protection,
    request::{ALIAS_PREFIX, alias_of},
};

/// Members whose text clients interpret, so that a mask would break the entry.
const STRUCTURE: [&str; 7] = ["type", "format", "required", "$ref", "$id", "$schema", "mimeType"];

impl Calls {
    /// Returns an entry as the caller may see it. Returns nothing for a template of URIs that can't be shown.
    pub(crate) async fn masked_entry(
        &self,
        granted: &Granted,
        view: &View,
        session: SessionId,
        compiled: &Compiled,
        entry: ToolSummary,
    ) -> Result<Option<ToolSummary>, Error> {
        let who = Disclosure {
            calls: self,
            view,
            caller: granted.caller(),
            behalf: None,
            session,
            tool: compiled.contract().name(),
            contract: Some(compiled),
        };
        let original = Texts::of(&entry);
        let mut texts = original.clone();
        if !has_findings(who.rules()?.detector(), &mut texts)? {
            return Ok(Some(entry));
        }
        let mut protection = Protection::begin(who).await?;
        texts.visit(&mut |text| mask(&mut protection, who, text))?;
        let mut event = granted.event(EventType::DataAccess, Outcome::Success, "tools");
        protection.annotate(&mut event);
        self.privacy().keep(&mut protection.data, &event, true).await?;
        if texts == original {
            return Ok(Some(entry));
        }
        let mut entry = entry;
        if texts.uri != original.uri {
            if original.uri.as_str().is_some_and(|uri| uri.contains('{')) {
                return Ok(None);
            }
            // A mask in a URI would name no resource.
            texts.uri = alias_of(compiled.contract()).into();
        }
        // A resource's name is made from the server's name for it. Clients read it by its URI.
        if compiled.contract().kind() == Kind::Resource && texts.mcp["name"] != original.mcp["name"] {
            entry.name = alias_of(compiled.contract()).replace(ALIAS_PREFIX, "resource_");
        }
        texts.write_to(&mut entry);
        Ok(Some(entry))
    }
}

/// All that an entry says in a server's words.
#[derive(Clone, PartialEq)]
struct Texts {
    description: Value,
    title: Value,
    uri: Value,
    parameters: Value,
    result: Value,
    mcp: Value,
}

impl Texts {
    fn of(entry: &ToolSummary) -> Self {
        let traits = entry.traits.clone().unwrap_or_default();
        Self {
            description: json!(entry.description),
            title: json!(traits.title),
            uri: json!(traits.uri),
            parameters: serde_json::from_slice(&entry.parameters_json).unwrap_or_default(),
            result: serde_json::from_slice(&entry.return_type_json).unwrap_or_default(),
            mcp: serde_json::from_str(&traits.mcp_json).unwrap_or_default(),
        }
    }

    fn write_to(self, entry: &mut ToolSummary) {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        entry.description = text(&self.description);
        entry.parameters_json = self.parameters.to_string().into_bytes();
        entry.return_type_json = self.result.to_string().into_bytes();
        if let Some(traits) = &mut entry.traits {
            traits.title = text(&self.title);
            traits.uri = text(&self.uri);
            traits.mcp_json = if self.mcp.is_null() { String::new() } else { self.mcp.to_string() };
        }
    }

    /// Visits each text by itself: in a schema, a member's name says nothing about the text below it.
    fn visit(&mut self, visit: &mut impl FnMut(&mut String) -> Result<(), Error>) -> Result<(), Error> {
        let Self { description, title, uri, parameters, result, mcp } = self;
        [description, title, uri, parameters, result, mcp]
            .into_iter()
            .try_for_each(|part| each_text(part, visit))
    }
}

fn each_text(
    value: &mut Value,
    visit: &mut impl FnMut(&mut String) -> Result<(), Error>,
) -> Result<(), Error> {
    match value {
        Value::String(text) => visit(text),
        Value::Array(items) => items.iter_mut().try_for_each(|item| each_text(item, visit)),
        Value::Object(members) => members
            .iter_mut()
            .filter(|(name, member)| member.is_object() || !STRUCTURE.contains(&name.as_str()))
            .try_for_each(|(_, member)| each_text(member, visit)),
        _ => Ok(()),
    }
}

fn has_findings(detector: &Detector, texts: &mut Texts) -> Result<bool, Error> {
    let mut found = false;
    texts.visit(&mut |text| {
        found |= has_finding(detector, text)?;
        Ok(())
    })?;
    Ok(found)
}

/// Returns whether the tenant's rules find anything to mask in a text.
pub(crate) fn has_personal_data(view: &View, text: &str) -> Result<bool, Error> {
    has_finding(view.tenant.config().privacy().rules()?.detector(), text)
}

fn has_finding(detector: &Detector, text: &str) -> Result<bool, Error> {
    let findings = detector.scan_text(text, &Hints::default()).map_err(|error| unscanned(&error))?;
    Ok(findings.iter().any(|finding| finding.data_type.name != TOKEN))
}

fn mask(protection: &mut Protection, who: Disclosure<'_>, text: &mut String) -> Result<(), Error> {
    let detector = Arc::clone(&protection.data.detector);
    let mut findings = detector.scan_text(text, &Hints::default()).map_err(|error| unscanned(&error))?;
    protection.data.drop_allowed(&protection.rules, &[], &mut findings);
    let mut actions =
        who.actions(with_covered(&findings).map(|finding| &finding.data_type), Direction::Results)?;
    // One entry must not cost the caller its whole list.
    for action in actions.values_mut() {
        *action = Action::Redact.min(*action);
    }
    let plan = Plan {
        direction: Direction::Results,
        actions: &actions,
        enforce: true,
        schema: None,
        restore: &HashMap::new(),
    };
    let masked = protection.data.mask(text.as_bytes(), &findings, plan)?;
    *text = String::from_utf8(masked).map_err(Error::internal)?;
    Ok(())
}
