//! Policy tests that name an active tool: its contract supplies the tool's attributes and the arguments that policies see.

use serde_json::{Map, Value};

use super::{Case, TENANT};
use crate::{CallArguments, OwnedResource, Question, Request, Tool, Visible};

/// Finds a tool in service, by its name and perhaps its version, with the arguments that its contract shows.
pub type Contracts<'a> = &'a dyn Fn(&str, Option<&str>) -> Option<(Tool, Vec<Visible>)>;

/// The call that a test describes.
pub(super) struct Call {
    question: Question,
    json: Value,
    visible: Vec<Visible>,
}

impl Call {
    pub(super) fn as_request(&self) -> Request<'_> {
        let mut request = self.question.as_request();
        request.context.call = Some(CallArguments { json: &self.json, visible: &self.visible });
        request
    }
}

impl Case {
    /// Returns the call as the Host would decide it, if the tool is in service; or why there can be no such call.
    pub(super) fn by_contract(
        &self,
        made_up: &Question,
        contracts: Contracts<'_>,
    ) -> Result<Option<Call>, String> {
        if !matches!(made_up.resource, OwnedResource::Tool(_)) {
            return Ok(None);
        }
        let Some((tool, visible)) = contracts(&self.tool, self.version.as_deref()) else {
            return Ok(None);
        };
        self.agrees_with(&tool)?;
        let mut json = Value::Object(Map::new());
        for (pointer, value) in &self.arguments {
            let place = place(&mut json, pointer);
            *place.ok_or_else(|| {
                format!("{pointer:?} is not the JSON pointer of an argument, such as \"/path\"")
            })? = serde_json::to_value(value).map_err(|error| error.to_string())?;
        }
        let recorded = CallArguments { json: &json, visible: &visible }.recorded();
        let recorded =
            recorded.map_err(|pointer| format!("{pointer:?} is not of the type that the contract shows"))?;
        // The policy is tested alone.
        let resource = OwnedResource::Tool(Tool { tenant: TENANT, required_roles: Vec::new(), ..tool });
        let question = Question { resource, arguments: Some(recorded), ..made_up.clone() };
        Ok(Some(Call { question, json, visible }))
    }

    fn agrees_with(&self, tool: &Tool) -> Result<(), String> {
        let contract = format!("the contract {}@{}", tool.name, tool.version);
        for (what, said, real) in [
            ("effects", &self.effects, &tool.effects),
            ("risk", &self.risk, &tool.risk),
            ("classification", &self.classification, &tool.classification),
        ] {
            if let Some(said) = said.as_ref().filter(|said| *said != real) {
                return Err(format!("{contract} has the {what} {real}, not {said}"));
            }
        }
        let missing = self.tags.iter().find(|tag| !tool.tags.contains(tag));
        missing.map_or(Ok(()), |tag| Err(format!("{contract} has no tag {tag:?}")))
    }
}

/// Returns the place of a pointer in a document, making the objects on the way.
fn place<'a>(document: &'a mut Value, pointer: &str) -> Option<&'a mut Value> {
    if pointer.len() > 200 {
        return None;
    }
    pointer.strip_prefix('/')?.split('/').try_fold(document, |at, token| {
        let name = token.replace("~1", "/").replace("~0", "~");
        Some(at.as_object_mut()?.entry(name).or_insert_with(|| Map::new().into()))
    })
}
