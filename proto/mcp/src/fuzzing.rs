//! Fuzz targets for MCP messages (`make fuzz`).

use aesp_proto::v1::{FunctionResult, InvokeResponse, ToolWrapper};

use crate::{
    Accept, Headers, Message, Method, Progress, Request, Revision, Routing, answer, is_json, read, refusal,
    succeeded, wrapper::Unwrapped,
};

/// Reads a message or a batch in every revision, and answers it.
///
/// # Panics
/// If an answer is not JSON, or a call's arguments are not what was sent.
pub fn message(body: &[u8]) {
    let header = String::from_utf8_lossy(body);
    std::hint::black_box((Accept::read([&*header]), is_json(&header)));
    if let Some(notice) = Progress::new(Revision::Handshake, Some(1.into()), None).part(body) {
        json(notice.to_json().as_bytes());
    }
    match Message::batch(body) {
        Ok(Some(all)) => all.iter().for_each(|text| one(text.as_bytes())),
        Ok(None) => one(body),
        Err(refused) => json(&refusal(None, &refused)),
    }
}

fn one(body: &[u8]) {
    let (id, method, params) = match Message::parse(body) {
        Ok(Message::Request { id, method, params }) => (id, method, params),
        Ok(Message::Notification { method, params }) => return drop(Request::cancelled(&method, params)),
        Ok(Message::Response { .. }) => return,
        Err((id, refused)) => return json(&refusal(id.as_ref(), &refused)),
    };
    drop(Routing::of(&method, params));
    for version in Revision::names() {
        let headers =
            Headers { version: Some(version), method: Some(&method), name: Some("echo"), session: None };
        match Request::read(&headers, &method, params) {
            Err(refused) => json(&refusal(Some(&id), &refused)),
            Ok(Request { method: Method::Call(mut call), revision, .. }) => {
                assert!(params.contains(call.arguments()) || call.arguments() == "{}");
                let outer = call.arguments().len();
                if let Ok(Unwrapped::Call(ToolWrapper::Any | ToolWrapper::ReadOnly)) = call.unwrap_once() {
                    assert!(call.arguments().starts_with('{') && call.arguments().len() < outer);
                    assert!(!call.name.is_empty() && !call.name.contains(':'));
                }
                let inputs = call.inputs();
                assert!(inputs.is_empty() || serde_json::from_str::<serde::de::IgnoredAny>(&inputs).is_ok());
                let content_json = call.arguments().to_owned().into();
                let result = Some(FunctionResult { content_json, ..FunctionResult::default() });
                let response = InvokeResponse { result, ..InvokeResponse::default() };
                json(&answer(revision, &id, &succeeded(revision, &response)));
                match read(revision, call.sought, &call.name, &response) {
                    Ok(reading) => json(&answer(revision, &id, &reading)),
                    Err(refused) => json(&refusal(Some(&id), &refused)),
                }
            }
            Ok(_) => {}
        }
    }
}

fn json(bytes: &[u8]) {
    serde_json::from_slice::<serde::de::IgnoredAny>(bytes).expect("an answer is JSON");
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    #[test]
    fn the_committed_corpus_runs() {
        let mut ran = 0;
        for entry in
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/mcp_message")).unwrap()
        {
            super::message(&std::fs::read(entry.unwrap().path()).unwrap());
            ran += 1;
        }
        assert!(ran > 3);
    }

    proptest! {
        #[test]
        fn any_bytes_are_answered(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            super::message(&bytes);
        }
    }
}
