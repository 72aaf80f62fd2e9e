use aesp_saml_protocol::{Answer, Question};

use crate::{logout, metadata, response, sign};

/// Reads or signs one message.
#[must_use]
pub fn answer(question: Question) -> Answer {
    let answered = match question {
        Question::Metadata { xml, entity_id } => metadata::read(&xml, &entity_id).map(Answer::Metadata),
        Question::Response { message, trust, keys } => response::read(&message, &trust, &keys),
        Question::Logout { message, trust } => logout::read(&message, &trust),
        Question::Sign { xml, key } => sign::sign(&xml, &key).map(Answer::Signed),
    };
    answered.unwrap_or_else(Answer::Refused)
}
