//! The commands that fill a hash of Redis, in a script, at a prompt, or as `MONITOR` prints them.
//!
//! Source: Redis's reference, "HSET".

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{
    Container, Escapes, Form, Input, Records, Value,
    bytes::{after_spaces, is_word_byte, line_end, run_end},
};
use memchr::memmem::Finder;

static COMMANDS: LazyLock<[Finder<'static>; 4]> =
    LazyLock::new(|| ["HSET", "HMSET", "hset", "hmset"].map(Finder::new));

/// Adds a record for each command such as `HSET user:1 last_name "Byron"`.
pub fn commands<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let bytes = input.text.as_bytes();
    for command in &*COMMANDS {
        let mut at = input.start;
        while let Some(distance) = command.find(&bytes[at..]) {
            let start = at + distance;
            let end = start + command.needle().len();
            at = line_end(bytes, end);
            let is_word = !bytes[..start].last().is_some_and(|byte| is_word_byte(*byte));
            if is_word && matches!(bytes[end..], [b' ', ..] | [b'"', b' ', ..]) {
                add_fields(input, start, &arguments(&bytes[..at], end + 1), records);
            }
        }
    }
}

fn add_fields<'t>(input: Input<'t, '_>, start: usize, arguments: &[Range<usize>], records: &mut Records<'t>) {
    let text = input.text;
    // The first argument is the hash's name.
    let (pairs, rest) = arguments.get(1..).unwrap_or_default().as_chunks::<2>();
    let Some([_, last]) = pairs.last() else { return };
    // In a sentence about the command, a field's name follows too.
    let is_known = |key: &Range<usize>| input.vocabulary.knows(&text[key.clone()]);
    if !rest.is_empty() || !pairs.iter().any(|[key, value]| is_known(key) && !is_known(value)) {
        return;
    }
    records.open(None, Container::Record, start);
    for [key, value] in pairs.iter().filter(|[_, value]| !value.is_empty()) {
        let key = Some(text[key.clone()].into());
        records.value(Value { key, span: value.clone(), form: Form::Data, escapes: Escapes::Backslash });
    }
    records.close(last.end);
}

/// Returns the arguments up to the end of a line, without their quotes.
fn arguments(line: &[u8], mut at: usize) -> Vec<Range<usize>> {
    let mut arguments = Vec::new();
    loop {
        at = after_spaces(line, at);
        let argument = match line.get(at) {
            None | Some(b'#' | b'\r') => return arguments,
            Some(quote @ (b'"' | b'\'')) => at + 1..closing_quote(line, at + 1, *quote),
            Some(_) => at..run_end(line, at + 1, |byte| !byte.is_ascii_whitespace()),
        };
        at = line.len().min(argument.end + 1);
        arguments.push(argument);
    }
}

fn closing_quote(line: &[u8], start: usize, quote: u8) -> usize {
    let mut at = start;
    while line.get(at).is_some_and(|byte| *byte != quote) {
        at += if line[at] == b'\\' { 2 } else { 1 };
    }
    at.min(line.len())
}
