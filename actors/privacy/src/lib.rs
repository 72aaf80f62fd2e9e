//! Data protection: masks what `aesp-detect` finds in a call, keeps the values behind tokens, and serves data subjects.
//!
//! The crate decides nothing about permissions. The stages of a call ask the policy engine for an [`Action`] for each type of data, and
//! [`CallData`] applies it.
//!
//! # Erasure
//!
//! A data subject is a pseudonym, the keyed hash of an identifier. It has a key among the audit log's subject keys, so legal holds,
//! restores and the list of destructions treat customers as they treat accounts. Tokens and outcomes are sealed under a key that is derived
//! from the keys of the caller, of every subject whom they concern, and of the call's retention partition. Destroying any one of these
//! makes them unreadable, in one commit. Captured content is sealed under the key of its subject, or of a group that goes with any member.

mod call_data;
mod capture;
mod certificate;
mod consent;
mod erasure;
mod export;
mod hidden;
mod holds;
mod inventory;
mod jobs;
mod look_up;
mod mask;
mod names;
mod naming;
mod owners;
mod pasted;
mod people;
mod phone;
mod placeholder;
mod preview;
mod privacy;
mod recipients;
mod report;
mod requests;
mod rows;
mod rules;
mod schema;
mod sealed;
mod spelling;
mod subject;
#[cfg(test)]
mod tests;
mod tokens;
mod unmasked;
mod warnings;

pub use aesp_detect::{
    AllowList, BINARY, Classification, DataType, Detector, Finding, Hints, Scanned, StreamScanner, TOKEN,
    flattened, texts, with_blobs_decoded, with_covered,
};
pub use call_data::{CallData, Plan, Scope};
pub use capture::{CALL_EVENT, CONTENT, CONTENT_IN, Captured};
pub use certificate::{CERTIFICATE, Erased, certificate, is_certificate_of};
pub use consent::{
    MAX_CONSENTS, check_consent, consents, missing_basis, note_erasure, purpose, put_consents, withdraw,
};
pub use erasure::{Erasure, Linked, Reason, Reversible, Unlinked, forget, unlinked_values};
pub use export::{
    SubjectPart, SubjectParts, is_about, left_out, parts_of, remove_subjects_content, take_content,
};
pub use hidden::HiddenValues;
pub use holds::{EndedSession, Holds, KeptForHolds, has_hold, is_session_held};
pub use inventory::flows;
pub use look_up::LookUp;
pub use mask::{partial, redacted};
pub use names::NameModel;
pub use naming::{SubjectName, token_in};
pub use people::check_one_person;
pub use phone::{known_pseudonym, other_pseudonym};
pub use placeholder::Placeholder;
pub use preview::Preview;
pub use privacy::{Privacy, Wiring, unscanned};
pub use recipients::recipients;
pub use report::{Report, is_plain_name};
pub use requests::{close_request, close_requests_of, open_request, reminders, requests};
pub use rows::{DataRows, Prepared, Unsealed};
pub use rules::{Action, Direction, Mode, Rules, Settings};
pub use schema::{relax_parameters, relax_result};
pub use sealed::open;
pub use subject::{has_data, next_session, pseudonym};
pub use tokens::{Restored, SubjectTokens, tokens_of};
pub use warnings::{erasure_warnings, export_warnings, identifier_warning, is_amid_text};
