//! Reads the pairs within a line: logs, labels in prose, query and connection strings, commands.

use std::ops::Range;

use aesp_record_model::{Container, Input, Records, Value, words::is_symbol};

use super::{
    commands,
    heads::{self, Head, Sign},
    house_numbers, markup,
    quotes::Quoted,
    scalars, sentences, signs, tags,
};

/// How deep pairs are looked for in values, as in a connection string in a message in a log. Each level reads the line once more.
const MAX_DEPTH: usize = 4;
/// How far an element's end tag is sought.
const ELEMENT_BYTES: usize = 256;

/// Adds a list with a record for each line, or part of a line, that has a known key.
pub(super) fn read<'t>(
    input: Input<'t, '_>,
    lines: impl IntoIterator<Item = Range<usize>>,
    records: &mut Records<'t>,
) {
    let depth = records.depth();
    let mut values = Vec::new();
    let mut end = input.start;
    for line in lines {
        values.clear();
        collect(input.part(line.clone()), 0, &mut values);
        let data = values
            .iter()
            .filter(|value| !names_element(input.text, value) && !fills_control(input.text, value));
        if !data.filter_map(|value| value.key.as_deref()).any(|key| heads::is_known(input, key)) {
            continue;
        }
        if records.depth() == depth {
            records.open(None, Container::List, line.start);
        }
        end = end.max(line.end);
        tags::label_values(input, &mut values);
        add_records(input.text, &values, line, records);
    }
    records.close_to(depth, end);
}

/// Returns whether a value is the key in `<field name="email">…`. A record for its line would cut that field out of its row.
fn names_element(text: &str, value: &Value<'_>) -> bool {
    let before =
        text[..value.span.start].strip_suffix(['"', '\'']).and_then(|rest| rest.strip_suffix(" name="));
    if before.is_none() || text[value.span.clone()].contains(' ') {
        return false;
    }
    let after = markup::after(text, value.span.end, ELEMENT_BYTES).lines().next().unwrap_or_default();
    after.contains("</") && !after.contains(" value=")
}

/// Returns whether a value is that of a form's control. A record for its line would cut it out of its form.
fn fills_control(text: &str, value: &Value<'_>) -> bool {
    value.key.as_deref() == Some("value") && heads::is_in_control(text, value.span.start)
}

/// Adds the record of a line, and another wherever its first key repeats.
fn add_records<'t>(text: &str, values: &[Value<'t>], line: Range<usize>, records: &mut Records<'t>) {
    records.open(None, Container::Record, line.start);
    let mut end = line.start;
    for (index, value) in values.iter().enumerate() {
        if index > 0 && value.key == values[0].key && value.span.start >= end {
            end += usize::from(text[end..].starts_with(['"', '\'']));
            records.close(end);
            records.open(None, Container::Record, end);
        }
        end = end.max(value.span.end);
        records.value(value.clone());
    }
    records.close(line.end);
}

/// Adds the values of a line. Of the pairs within values it adds only those with known keys.
pub(super) fn collect<'t>(input: Input<'t, '_>, depth: usize, values: &mut Vec<Value<'t>>) {
    let mut next = commands::directive(input).or_else(|| find_head(input, None));
    while let Some(head) = next {
        let pair = Pair::read(input, &head);
        if let Some(value) = pair.value
            && (depth == 0 || head.is_known(input))
            && !head.names_control(input.text)
        {
            values.push(Value { key: Some(head.name()), ..value });
        }
        if depth < MAX_DEPTH {
            collect(input.part(pair.inside), depth + 1, values);
        }
        next = pair.next;
    }
}

/// What follows a head.
pub(super) struct Pair<'t> {
    value: Option<Value<'static>>,
    /// The text that may hold further pairs.
    pub(super) inside: Range<usize>,
    /// The head of the next pair in the line.
    pub(super) next: Option<Head<'t>>,
}

impl<'t> Pair<'t> {
    pub(super) fn read(input: Input<'t, '_>, head: &Head<'t>) -> Self {
        let text = input.text;
        let from = |start| Input { start, ..input };
        if let Some(quoted) = Quoted::at(text, head.value) {
            if quoted.ends_string(text) {
                let next = find_head(from(quoted.inside.start), None);
                return Self { value: None, inside: head.value..head.value, next };
            }
            let next = find_head(from(quoted.end), None);
            return Self { value: quoted.value(text), inside: quoted.inside, next };
        }
        let next = find_head(from(head.value), Some(head));
        let limit = match next {
            Some(next) if ends_name(input, head, &next) => next.start + next.key.len(),
            Some(next) => {
                head.value + without_conjunction(markup::trim_openers(&text[head.value..next.start])).len()
            }
            None => text.len(),
        };
        Self { value: scalars::bare(input, head, limit), inside: head.value..limit, next }
    }
}

/// Leaves out the word that joins two terms of a search: `last_name:Trew AND city:Truro`.
fn without_conjunction(value: &str) -> &str {
    let words = value.trim_end_matches(' ');
    [" AND NOT", " AND", " OR"].iter().find_map(|word| words.strip_suffix(word)).unwrap_or(value)
}

/// Returns whether a head is in truth the last word of a name that a remark follows: `Customer: Ann Trew: asked for a refund`.
fn ends_name(input: Input<'_, '_>, open: &Head<'_>, head: &Head<'_>) -> bool {
    let is_capitalised = |word: &str| word.starts_with(char::is_uppercase) && !word.ends_with([',', ';']);
    let Some(before) = input.text[open.value..head.start].strip_suffix(' ') else { return false };
    open.sign == Sign::Colon
        && head.sign == Sign::Colon
        && before.split(' ').chain([head.key]).all(is_capitalised)
        && sentences::is_unlabelled_remark(head.key, &input.text[head.value..])
        && open.is_known(input)
        && !head.is_known(input)
}

/// Returns the next head. If the input begins with the value of the head `open`, it skips the heads inside that value.
pub(super) fn find_head<'t>(input: Input<'t, '_>, open: Option<&Head<'t>>) -> Option<Head<'t>> {
    let mut from = input.start;
    loop {
        let sign = signs::next(input.text.as_bytes(), from)?;
        from = sign + 1;
        let Some(head) = signs::head(input, sign) else { continue };
        let head = with_key(input, head, open);
        let follows_its_like = open.is_some_and(|open| open.sign == head.sign);
        let is_pair = head.sign != Sign::TightColon || follows_its_like || head.is_known(input);
        let is_in_address = |open: &Head<'_>| house_numbers::is_in_address(input.text, open, &head);
        if open.is_some_and(is_in_address) && !input.vocabulary.is_field(head.key) {
            continue;
        }
        if is_pair && open.is_none_or(|open| ends_value(input, open, &head)) {
            return Some(head);
        }
    }
}

/// Decides which of the words before a sign are the key, and which end the value before it.
fn with_key<'t>(input: Input<'t, '_>, head: Head<'t>, open: Option<&Head<'t>>) -> Head<'t> {
    let Some(last_word) = head.last_word() else { return head };
    let before = &input.text[input.start..head.start];
    let is_tight = matches!(head.sign, Sign::TightEquals | Sign::TightColon);
    // The `dlq7` of `password=Xk29;dlq7 ok=true` is the rest of the value.
    let is_rest = |word: &str| word.contains(|sign: char| sign.is_ascii_digit() || "!@#$%^*".contains(sign));
    if is_tight && open.is_some() && head.key.split(' ').next().is_some_and(is_rest) {
        return last_word;
    }
    let is_set_off = before.ends_with(['"', '\'', '*', '[', '\t'])
        || before.ends_with(is_symbol)
        || before.ends_with([';', '|'])
        || (!is_tight && (before.ends_with("  ") || before.trim_end().ends_with([';', '|'])));
    if is_set_off || (open.is_none() && !is_tight) {
        return head.without_preamble(input);
    }
    let follows_comma = before.trim_end().ends_with([',', '.']) && !is_tight;
    if follows_comma && last_word.key.starts_with(char::is_lowercase) {
        return head;
    }
    let begins_value = before.is_empty() && open.is_some_and(|open| open.sign != Sign::Colon);
    let head = if begins_value { head.without_first_word() } else { head };
    match head.known_words(input) {
        Some(known) => head.qualified(known),
        None if follows_comma && !begins_value => head,
        None => head.qualified(last_word),
    }
}

/// Returns whether a head begins the next pair, and doesn't stand inside the value that the input begins with.
fn ends_value(input: Input<'_, '_>, open: &Head<'_>, head: &Head<'_>) -> bool {
    let before = markup::trim_openers(&input.text[input.start..head.start]);
    if before.is_empty() {
        let is_empty = open.sign == Sign::TightEquals && input.text[..input.start].ends_with(' ');
        return is_empty || (head.sign == Sign::Colon && open.sign == Sign::Colon);
    }
    let is_delimiter = |sign| matches!(sign, ' ' | '\t' | ',' | ';' | '|' | '&') || is_symbol(sign);
    before.ends_with(is_delimiter)
        || ["\\n", "\\r", "\\t", "<br>", "<br/>", "<br />"].iter().any(|escape| before.ends_with(escape))
        || follows_end_tag(&input.text[input.start..head.start])
}

/// Returns whether an item or a paragraph of HTML ends shortly before a text does. Only its end is read, which keeps the time linear.
fn follows_end_tag(before: &str) -> bool {
    let near = &before[before.ceil_char_boundary(before.len().saturating_sub(ELEMENT_BYTES))..];
    near.contains('<') && ["</li>", "</p>", "</div>"].iter().any(|tag| near.contains(tag))
}
