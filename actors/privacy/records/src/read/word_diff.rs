//! Reads both sides of what `git diff --word-diff` prints: `password: [-old-]{+new+}`.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Input, Records};
use memchr::memmem::Finder;

use super::{excerpt::Excerpt, read_text};
use crate::code::Syntax;

const REMOVED: [&str; 2] = ["[-", "-]"];
const ADDED: [&str; 2] = ["{+", "+}"];
/// How far a mark's end is sought. It lies in the same line.
const MAX_MARKED_BYTES: usize = 1_024;

static REPLACEMENT: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("-]{+"));

pub(super) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    if REPLACEMENT.find(input.text.as_bytes()).is_none() {
        return;
    }
    for kept in [REMOVED, ADDED] {
        let excerpt = Excerpt::of_pieces(input.text, &side(input.text, kept), "");
        let mut inner = Records::default();
        read_text(Input { text: excerpt.text(), ..input }, Some(Syntax::Data), 1, &mut inner);
        excerpt.copy(&inner, records);
    }
}

/// Returns the text outside the marks, and inside those of one kind.
fn side(text: &str, kept: [&str; 2]) -> Vec<Range<usize>> {
    let mut pieces = Vec::new();
    let mut start = 0;
    for at in memchr::memchr2_iter(b'[', b'{', text.as_bytes()) {
        let marks =
            [REMOVED, ADDED].into_iter().find(|[opener, _]| at >= start && text[at..].starts_with(opener));
        let Some(marks @ [opener, closer]) = marks else { continue };
        let inside = at + opener.len();
        let line = text[inside..text.floor_char_boundary(inside + MAX_MARKED_BYTES)].lines().next();
        let Some(length) = line.and_then(|line| line.find(closer)) else { continue };
        pieces.push(start..at);
        pieces.extend((marks == kept).then_some(inside..inside + length));
        start = inside + length + closer.len();
    }
    pieces.push(start..text.len());
    pieces
}
