//! Finds the name that heads a person's card in HTML, and where the card ends.

use std::ops::Range;

use aesp_data_types::rule::is_among;
use aesp_scan::Hit;
use aesp_values::{given_names, mailbox::is_role_address, places, plausible};

use super::{MAX_DISTANCE_BYTES, MAX_ENTRY_BYTES, SUBHEADINGS, Style, Title, is_form_heading};

const CONTAINERS: [&str; 6] = ["div", "li", "section", "article", "td", "details"];
/// How far below its heading a card has an identifier without a label at most.
const MAX_CARD_BYTES: usize = 256;
const TERM_ENDS: [&str; 2] = ["<dt", "</dl"];
/// What follows a label.
pub(super) const LABEL_ENDS: [&str; 5] = [":", "</dt", "</th", "</label", "</td><td"];

/// Returns the last heading, line in bold or term before an identifier, if it has the form of a person's name.
pub(super) fn heading_above(text: &str, floor: usize, identifier: &Hit<'_>) -> Option<Title> {
    if !text[identifier.end..].starts_with('<') {
        return None;
    }
    let before = &text[floor..identifier.start];
    let content = |end: usize| {
        let words = before[..end].trim_end();
        words.rfind('>').map(|tag| floor + tag + 1..floor + words.len())
    };
    let ends_content = |end: &usize| before[*end..].starts_with("</") || begins_list(&before[*end..]);
    let mut contents =
        before.rmatch_indices('<').map(|(end, _)| end).filter(ends_content).filter_map(content);
    let name =
        contents.find(|content| is_title(text, content)).filter(|name| is_name(&text[name.clone()]))?;
    let is_heading = is_heading_end(&text[name.end..]);
    let below = name.end + "<".len();
    let first_label =
        match LABEL_ENDS.iter().filter_map(|sign| text[below..identifier.start].find(sign)).min() {
            Some(end) => below + end,
            None if is_heading && !is_card(text, &name, identifier) => return None,
            None => name.end,
        };
    let style = match &text[name.end..] {
        _ if is_heading => Style::Heading,
        after if after.starts_with("</dt") => Style::Plain,
        _ => Style::Item,
    };
    let title = Title::new(text, name, style, first_label, identifier);
    (title.is_confirmed || title.may_be_name(text, identifier)).then_some(title)
}

/// Returns whether a name stands closely above a person's identifier, with no more than her job between them.
fn is_card(text: &str, name: &Range<usize>, identifier: &Hit<'_>) -> bool {
    identifier.start - name.end <= MAX_CARD_BYTES && !is_role_address(&text[identifier.start..identifier.end])
}

/// Returns where the card ends that has a name: with its container, or at the next term or heading that isn't one of its own.
pub(super) fn card_end(text: &str, name: usize) -> usize {
    let below = &text[name..text.floor_char_boundary(name + MAX_ENTRY_BYTES)];
    let is_next_heading = |tag: &usize| {
        let content = below[*tag..].split(['>', '<']).nth(2).unwrap_or_default();
        below[tag + "<h".len()..].starts_with(|level: char| level.is_ascii_digit())
            && !is_among(&SUBHEADINGS, content)
    };
    let heading = below.match_indices("<h").map(|(tag, _)| tag).find(is_next_heading);
    let section = &below[..heading.unwrap_or(below.len())];
    let is_term = section.find('<').is_some_and(|tag| section[tag..].starts_with("</dt"));
    let end = if is_term {
        TERM_ENDS.iter().filter_map(|tag| section.find(tag)).min()
    } else {
        container_end(section)
    };
    name + end.unwrap_or(section.len())
}

/// Returns where a text closes a container that it hasn't opened.
fn container_end(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    for (at, _) in text.match_indices('<') {
        let tag = text[at + 1..].split(['>', ' ', '\n']).next().unwrap_or_default();
        match tag.strip_prefix('/') {
            Some(name) if CONTAINERS.contains(&name) && depth == 0 => return Some(at),
            Some(name) => depth -= usize::from(CONTAINERS.contains(&name)),
            None => depth += usize::from(CONTAINERS.contains(&tag)),
        }
    }
    None
}

/// Returns whether an element's content heads what follows it.
fn is_title(text: &str, content: &Range<usize>) -> bool {
    let words = &text[content.clone()];
    let after = &text[content.end..];
    if is_heading_end(after) {
        return !is_among(&SUBHEADINGS, words);
    }
    let is_term =
        || after.starts_with("</dt") && (given_names::has_given_name(words) || has_two_definitions(after));
    (is_bold_line_end(after) || begins_list(after) || is_term()) && is_name(words) && !is_form_heading(words)
}

fn is_name(words: &str) -> bool {
    plausible::full_name(words) && !places::names_place(words)
}

/// Returns whether a term has several definitions. One that has only one is rather its label.
fn has_two_definitions(after: &str) -> bool {
    let near = &after[..after.floor_char_boundary(MAX_DISTANCE_BYTES)];
    near.split("<dt").next().unwrap_or_default().matches("<dd").nth(1).is_some()
}

fn is_heading_end(tag: &str) -> bool {
    matches!(tag.as_bytes(), [b'<', b'/', b'h', b'1'..=b'6', ..]) || tag.starts_with("</summary>")
}

fn is_bold_line_end(tag: &str) -> bool {
    let after = tag.strip_prefix("</b>").or(tag.strip_prefix("</strong>"));
    after.is_some_and(|after| {
        ["<br", "</p", "</div", "<ul"].iter().any(|end| after.trim_start().starts_with(end))
    })
}

fn begins_list(after: &str) -> bool {
    after.trim_start().starts_with("<ul")
}
