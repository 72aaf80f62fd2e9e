//! Puts the values behind tokens into a document, each written as the text around its token requires.

use std::{borrow::Cow, collections::HashMap};

use aesp_detect::{Finding, Place, Slot, Slots, escaped};
use aesp_proto::Error;

use super::{CallData, Reversed};
use crate::{
    Direction, Restored,
    report::DETOKENIZE,
    spelling::{Mail, is_in_single_line, unindented},
};

/// How much the values behind tokens may add to a document: as much as arguments may have.
const MAX_RESTORED_BYTES: usize = 1 << 20;

/// The tokens of one document, while they are replaced.
pub(super) struct Restoring<'a> {
    scanned: &'a [u8],
    slots: &'a Slots<'a>,
    values: &'a HashMap<String, Restored>,
    mail: Mail<'a>,
    bytes: usize,
    /// Why the first value that doesn't fit its place can't be written.
    refusal: Option<Error>,
}

impl<'a> Restoring<'a> {
    pub(super) fn new(
        scanned: &'a [u8],
        slots: &'a Slots<'a>,
        values: &'a HashMap<String, Restored>,
    ) -> Self {
        Self { scanned, slots, values, mail: Mail::new(scanned), bytes: 0, refusal: None }
    }

    /// Returns the findings with the quotes that the tokens of numbers got, so that these are replaced too.
    pub(super) fn with_quotes<'f>(&self, findings: &'f [Finding]) -> Cow<'f, [Finding]> {
        let mut widened = Cow::Borrowed(findings);
        for (index, token) in findings.iter().enumerate() {
            let spelling = self.values.get(&token.value).and_then(|restored| restored.spelling.as_ref());
            if let Some(span) = spelling.and_then(|spelling| spelling.quoted_number(self.scanned, token))
                && (index == 0 || widened[index - 1].span.end <= span.start)
            {
                widened.to_mut()[index].span = span;
            }
        }
        widened
    }

    /// Returns the text for a token, or `None` if the token stays.
    pub(super) fn replace(&mut self, call: &mut CallData, token: &Finding) -> Option<String> {
        // A schema violation would quote an argument's name to the caller. It quotes nothing from inside a string.
        if token.place == Place::Name && token.depth == 1 {
            return None;
        }
        let restored = self.values.get(&token.value)?;
        self.bytes += restored.value.len();
        if self.bytes > MAX_RESTORED_BYTES {
            return None;
        }
        let slot = self.slots.of(token);
        let spelling = restored.spelling.as_ref().filter(|spelling| {
            let suits = spelling.suits(slot, token, restored.exact_value())
                || spelling.suits_card_line(self.scanned, token);
            (suits && !self.mail.would_garble(spelling, &restored.value, token))
                || self.slots.is_in_edited_file(token)
        });
        let spelled = spelling.and_then(|spelling| spelling.at(self.scanned, token));
        let written = || {
            spelled.clone().or_else(|| slot.write(&restored.value)).unwrap_or_else(|| restored.value.clone())
        };
        if restored.value.contains(['$', '`']) && self.slots.expands(token, &written()) {
            self.refusal.get_or_insert_with(|| would_expand(&token.value));
            return None;
        }
        // A header that was folded goes on in an indented line.
        let has_lines = restored.value.contains('\n')
            && written().split('\n').skip(1).any(|line| !line.starts_with([' ', '\t']));
        if has_lines && is_in_single_line(self.scanned, token) && !self.slots.is_in_edited_file(token) {
            self.refusal.get_or_insert_with(|| would_end_line(&token.value));
            return None;
        }
        if slot != Slot::Sought
            && let Some(spelled) = spelled
        {
            return call.note_restored(token, restored).then_some(spelled);
        }
        let Some(written) = slot.write(&unindented(restored, slot, token)) else {
            self.refusal.get_or_insert_with(|| does_not_fit(&token.value, &restored.value, slot));
            return None;
        };
        self.bytes += written.len().saturating_sub(restored.value.len());
        if !call.note_restored(token, restored) {
            return None;
        }
        if !written.contains(&restored.value) {
            // The tool may repeat it with its escapes.
            let reversed = Reversed { token: restored.token.clone(), owners: restored.owners.clone() };
            call.note_reversed(&restored.data_type, &written, reversed);
        }
        Some(escaped(&written, token.depth))
    }

    /// Refuses the document if a token had to stay.
    pub(super) fn finish(self) -> Result<(), Error> {
        if self.bytes > MAX_RESTORED_BYTES {
            return Err(Error::invalid(
                "the values behind the tokens are longer than the 1 MiB that arguments may have",
            ));
        }
        self.refusal.map_or(Ok(()), Err)
    }
}

impl CallData {
    /// Records that the tool gets a token's value. Returns `false` if the rules no longer have its type.
    fn note_restored(&mut self, token: &Finding, restored: &Restored) -> bool {
        let Some(data) = self.detector.data_type(&restored.data_type) else { return false };
        self.report.add(Direction::Arguments, data, DETOKENIZE, token);
        self.has_given(restored);
        true
    }
}

/// Doesn't say which character is the cause, because that is a part of the value.
fn does_not_fit(token: &str, value: &str, slot: Slot) -> Error {
    let cause = match slot {
        Slot::Sought => "may also stand elsewhere in the file, so an edit of nothing but the token may change the wrong place".into(),
        _ => format!("has a character that can't be written safely in {}", slot.name()),
    };
    Error::invalid(format!("the value of the token {token} {cause}"))
        .remedy(remedy(value, slot))
        .detail("token", token)
}

fn would_expand(token: &str) -> Error {
    Error::invalid(format!("the program that reads the file would change the value of the token {token}"))
        .remedy("in a script, put the token in single quotes, or quote its here-document's delimiter (<<'EOF'); in a Makefile or in Dart, read the value from the environment")
        .detail("token", token)
}

fn would_end_line(token: &str) -> Error {
    Error::invalid(format!("the value of the token {token} has a character that can't be written safely in a comment or a heading"))
        .remedy("put the token in double quotes, or in a paragraph of its own")
        .detail("token", token)
}

/// Suggests quotes only if the value can be written in them.
fn remedy(value: &str, slot: Slot) -> &'static str {
    let fits = |other: Slot| other.write(value).is_some();
    match slot {
        Slot::Edit | Slot::Piece | Slot::Sought => {
            "give the whole line, with its line break, as the old and as the new text"
        }
        Slot::InCell(_) => "put the whole cell in double quotes",
        Slot::SqlCode if fits(Slot::SqlString('\'')) => "put the token in single quotes",
        Slot::SingleQuoted | Slot::SqlPiece if fits(Slot::CommandString) => {
            "put the token in double quotes; in SQL, send the whole statement"
        }
        Slot::SingleQuoted | Slot::SqlPiece => {
            "put the token in double quotes, unless a shell reads them; in SQL, send the whole statement"
        }
        Slot::Setting | Slot::QuotedSetting | Slot::Flow => "put the token in double quotes",
        Slot::Item | Slot::InSetting => {
            "put the whole value in double quotes; in Markdown, begin the item with *"
        }
        Slot::ConnectionString => "put the token in the quotes that the connection string's driver reads",
        Slot::RawString | Slot::AtString | Slot::Template => {
            "put the token in double quotes without a prefix"
        }
        Slot::Property => "put the token in double quotes, if the file's format has them",
        Slot::Command | Slot::CommandString if fits(Slot::SingleQuoted) => "put the token in single quotes",
        Slot::Variable if fits(Slot::SingleQuoted) => {
            "put the token in single quotes; Compose keeps them in a list, so there move the variable to an env_file"
        }
        Slot::Command if fits(Slot::CommandString) => "put the token in double quotes",
        Slot::SqlString(_) | Slot::SqlCode => {
            "find the row by another column, such as its id, and copy the value with a subquery; or pass the token as a parameter of its own"
        }
        _ => "pass the token as an argument or a parameter of its own",
    }
}
