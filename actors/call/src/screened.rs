//! Screens tool results for prompt injection and secrets. Applies only to contracts that opt in with a tag.

use std::sync::atomic::{AtomicBool, Ordering};

use aesp_audit::Event;
use aesp_catalog::{Contract, Kind, RECORD_TAG, WITHHOLD_TAG};
use aesp_proto::{
    Action, Error, ErrorCode, actions,
    v1::{EventType, FunctionResult, Outcome, ResultStatus, StreamChunk, ToolError},
};
use aesp_runtime::Update;
use aesp_screening::{Screened, screen};
use serde_json::Deserializer;

use crate::Calls;

/// Longer texts are read where no other call waits for it.
const SHORT_BYTES: usize = 2_048;
/// How many levels of JSON inside strings are read.
const NESTED_DOCUMENTS: u8 = 2;

/// Whether the patterns are compiled, which the first screening does.
static COMPILED: AtomicBool = AtomicBool::new(false);

/// What a tool said, as a model would read it.
pub(crate) struct ToolOutput {
    text: String,
    /// Whether it is meant to speak to a model, as prompts and questions are.
    instructs: bool,
}

impl ToolOutput {
    /// Returns what there is to look at in a result; nothing unless the contract wants that.
    pub(crate) fn in_result(contract: &Contract, result: &FunctionResult) -> Option<Self> {
        let mut said = Self::of(contract, &result.content_json, result.error.as_ref())?;
        said.instructs |= result.status() == ResultStatus::InputRequired && result.error.is_none();
        Some(said)
    }

    /// As [`in_result`](Self::in_result), in whatever a Runtime reports of a call.
    pub(crate) fn in_update(contract: &Contract, update: &Update) -> Option<Self> {
        match update {
            Update::Result(reported) => Self::in_result(contract, reported.result.as_ref()?),
            Update::Chunk(StreamChunk { payload, error, .. }) => Self::of(contract, payload, error.as_ref()),
            Update::Failed(_) | Update::Lost(_) => None,
        }
    }

    /// As [`in_result`](Self::in_result), in the contract that holds a server's instructions.
    pub(crate) fn in_instructions(contract: &Contract) -> Option<Self> {
        Self::of(contract, b"", None)
            .map(|_| Self { text: contract.description().to_owned(), instructs: true })
    }

    fn of(contract: &Contract, json: &[u8], error: Option<&ToolError>) -> Option<Self> {
        contract.tags().iter().find(|tag| [WITHHOLD_TAG, RECORD_TAG].contains(&tag.as_str()))?;
        let mut text = texts(json);
        if let Some(error) = error {
            text.extend([error.r#type.as_str(), "\n", error.message.as_str()]);
        }
        Some(Self { text, instructs: contract.kind() == Kind::Prompt })
    }
}

/// Returns every string of a JSON text without its escapes, one a line: names too, and both values of a name that is there twice.
fn texts(json: &[u8]) -> String {
    let mut all = String::new();
    push_texts(json, NESTED_DOCUMENTS, &mut all);
    all
}

/// A string that holds JSON, as the text of an API's answer does, has escapes of its own. Its strings follow it.
fn push_texts(mut json: &[u8], levels: u8, all: &mut String) {
    while let Some(quote) = json.iter().position(|byte| *byte == b'"') {
        let mut strings = Deserializer::from_slice(&json[quote..]).into_iter::<String>();
        let Some(Ok(text)) = strings.next() else {
            all.push_str(&String::from_utf8_lossy(json));
            break;
        };
        all.extend([text.as_str(), "\n"]);
        if levels > 0 && text.trim_start().starts_with(['{', '[', '"']) && text.contains('\\') {
            push_texts(text.as_bytes(), levels - 1, all);
        }
        json = &json[quote + strings.byte_offset()..];
    }
}

impl Calls {
    /// Looks at what a tool said, and puts what it finds on record in an `alert`. Returns what the caller hears instead, if it is withheld.
    pub(crate) async fn screen(
        &self,
        contract: &Contract,
        said: ToolOutput,
        alert: impl FnOnce(EventType, Action, Outcome) -> Event,
    ) -> Result<Option<Error>, Error> {
        let Screened { certain, suspected } =
            if said.text.len() <= SHORT_BYTES && COMPILED.load(Ordering::Relaxed) {
                screen(&said.text, said.instructs)
            } else {
                let screened = tokio::task::spawn_blocking(move || screen(&said.text, said.instructs)).await;
                COMPILED.store(true, Ordering::Relaxed);
                screened.map_err(Error::internal)?
            };
        if certain.is_empty() && suspected.is_empty() {
            return Ok(None);
        }
        let withheld = !certain.is_empty() && contract.tags().iter().any(|tag| tag == WITHHOLD_TAG);
        let outcome = if withheld { Outcome::Denied } else { Outcome::Success };
        let mut event = alert(EventType::SecurityAlert, actions::TOOL_SCREEN, outcome);
        event.details.reason =
            format!("the answer {}", [&certain[..], &suspected[..]].concat().join(" and "));
        self.recorder().append(vec![event]).await?;
        Ok(withheld.then(|| {
            Error::new(
                ErrorCode::PolicyViolation,
                format!("the tool ran, but its answer is withheld: it {}", certain.join(" and ")),
            )
            .remedy("report it to the owner of the tool; a contract with the tag results:record instead of results:withhold lets such results pass")
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_hides_in_escapes_names_or_what_is_no_json() {
        assert_eq!(texts(br#"{"a": "\u0041\"", "a": [1, "b"]}"#), "a\nA\"\na\nb\n");
        assert!(texts(br#"["\ud800", "behind"]"#).contains("behind"));
        assert!(texts(br#"{"text": "[\"\\udb40\\udc41\"]"}"#).contains('\u{e0041}'));
    }
}
