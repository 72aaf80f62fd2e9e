//! Recognises the data files whose values hold code: a table of tickets, a dump, a workflow with its scripts, a feed.
//!
//! Cut at a code fence or read as source code, such a file would lose the keys of all that follows.

use aesp_record_model::{
    Input,
    words::{begins_with, is_among},
};

use crate::{
    code::{self, Language, Syntax},
    config::is_block_indicator,
};

/// A page or a component that begins with one of these has scripts and expressions of its own.
const PAGE_ROOTS: [&str; 10] =
    ["html", "head", "body", "script", "style", "template", "div", "form", "section", "main"];
/// With blank ones.
const MAX_TITLE_LINES: usize = 3;
const MAX_TITLE_BYTES: usize = 256;

/// Returns the end and the syntax of the file that a text begins with, if its values have misled the guess of the whole text's syntax.
pub(super) fn find(input: Input<'_, '_>, guessed: Option<Syntax>) -> Option<(usize, Syntax)> {
    const SQL: Syntax = Syntax::Source(Language::Sql);
    if guessed == Some(Syntax::Data) {
        return None;
    }
    let dump_end = if guessed == Some(SQL) { None } else { aesp_tables::leading_dump_end(input) };
    dump_end.map(|end| (end, SQL)).or_else(|| Some((end(input)?, Syntax::Data)))
}

/// Returns the end of the table, JSON, YAML, INI or XML that a text begins with.
fn end(input: Input<'_, '_>) -> Option<usize> {
    if input.text[input.start..].trim_start_matches('\u{feff}').starts_with("<?xml ") {
        return Some(input.text.len());
    }
    aesp_tables::leading_table_end(input)
        .or_else(|| code::printed_end(input))
        .or_else(|| html_table_end(input))
        .or_else(|| fenced_cell_end(input))
        .or_else(|| element_end(input))
        .or_else(|| yaml_end(input))
        .or_else(|| ini_end(input))
        .or_else(|| titled_table_end(input))
}

/// Returns the end of a table below a title, a path or Excel's `sep=,`, if a quoted cell in it has several lines.
fn titled_table_end(input: Input<'_, '_>) -> Option<usize> {
    let text = input.text;
    let may_be_title = |line: &&str| {
        line.len() <= MAX_TITLE_BYTES
            && !line.contains(['`', '"', '\'', '(', '{'])
            && !line.starts_with(['~', '@', '+', '-'])
    };
    let mut start = input.start;
    text[start..].split_inclusive('\n').take(MAX_TITLE_LINES).take_while(may_be_title).find_map(|title| {
        start += title.len();
        let header = text[start..].lines().next()?;
        let end = header
            .contains([',', ';', '\t'])
            .then(|| aesp_tables::leading_table_end(Input { start, ..input }))??;
        text[start..end].lines().any(aesp_tables::has_odd_quotes).then_some(end)
    })
}

/// `sqlite3` writes the rows without their table.
fn html_table_end(input: Input<'_, '_>) -> Option<usize> {
    let text = &input.text[input.start..];
    if !["<table", "<tr>"].iter().any(|tag| begins_with(text.trim_ascii_start(), tag)) {
        return None;
    }
    last_row_end(text).map(|end| input.start + end)
}

/// Returns the end of a page's table, or of a file of TOML, whose cell or string holds the text's first code fence.
fn fenced_cell_end(input: Input<'_, '_>) -> Option<usize> {
    let text = &input.text[input.start..];
    let before = &text[..text.find("```")?];
    let last = |tags: [&str; 2]| tags.iter().filter_map(|tag| before.rfind(tag)).max();
    let is_in_table = last(["<table", "<TABLE"]) > last(["</table>", "</TABLE>"]);
    let is_in_string = ["\"\"\"", "'''"].iter().any(|quotes| {
        let is_open = before.matches(quotes).count() % 2 == 1;
        is_open && before.rsplit_once(quotes).is_some_and(|(key, _)| key.ends_with("= "))
    });
    if !(is_in_table || is_in_string) || Syntax::of(before) != Syntax::Data {
        return None;
    }
    if is_in_string {
        return (Syntax::of(text) == Syntax::Data).then_some(input.text.len());
    }
    last_row_end(text).filter(|end| *end > before.len()).map(|end| input.start + end)
}

fn last_row_end(text: &str) -> Option<usize> {
    let ends = ["</table>", "</TABLE>", "</tr>", "</TR>"].into_iter();
    ends.filter_map(|tag| Some(text.rfind(tag)? + tag.len())).max()
}

/// Returns the end of a text that is one element of XML. JSX has expressions in its attributes.
fn element_end(input: Input<'_, '_>) -> Option<usize> {
    let text = input.text[input.start..].trim_ascii();
    let (root, _) = text.strip_prefix('<')?.split_once(['>', ' ', '\n', '\r'])?;
    let (_, last) = text.trim_end_matches(['-', '\n', '\r']).strip_suffix('>')?.rsplit_once("</")?;
    (last == root && !is_among(&PAGE_ROOTS, root) && !text.contains("={")).then_some(input.text.len())
}

/// Returns the end of the sections that a text begins with, if a value in them has several lines.
fn ini_end(input: Input<'_, '_>) -> Option<usize> {
    let text = &input.text[input.start..];
    let is_section = |line: &str| line.starts_with('[') && line.trim_ascii_end().ends_with(']');
    let is_remark = |line: &str| line.starts_with(['#', ';']) || line.trim_ascii().is_empty();
    let is_in_key = |sign: char| sign.is_alphanumeric() || "_-. ".contains(sign);
    let is_entry = |line: &str| line.trim_start_matches(is_in_key).starts_with('=');
    if !text.lines().find(|line| !is_remark(line)).is_some_and(is_section) {
        return None;
    }
    let mut end = input.start;
    let mut has_entry = false;
    let mut is_continued = false;
    for line in text.split_inclusive('\n') {
        if line.starts_with([' ', '\t']) {
            is_continued |= has_entry;
        } else if is_entry(line) {
            has_entry = true;
        } else if !is_section(line) && !is_remark(line) {
            break;
        }
        end += line.len();
    }
    is_continued.then_some(end)
}

/// Only a scalar of several lines can hold lines of code.
fn yaml_end(input: Input<'_, '_>) -> Option<usize> {
    let mut end = input.start;
    let mut has_block = false;
    for line in input.text[input.start..].split_inclusive('\n').take_while(|line| may_be_yaml(line)) {
        has_block |= begins_block(line) || leaves_quote_open(line);
        end += line.len();
    }
    has_block.then_some(end)
}

fn may_be_yaml(line: &str) -> bool {
    let is_in_key = |sign: char| sign.is_alphanumeric() || "_-./\"'".contains(sign);
    let has_key = || matches!(line.trim_start_matches(is_in_key).as_bytes(), [b':'] | [b':', ..=b' ', ..]);
    [" ", "\r", "\n", "#", "- ", "---"].iter().any(|start| line.starts_with(start)) || has_key()
}

/// Returns whether a line is a key and the beginning of a quoted scalar.
fn leaves_quote_open(line: &str) -> bool {
    let Some((key, value)) = line.trim_ascii().trim_start_matches("- ").split_once(": ") else {
        return false;
    };
    let is_open = match value.as_bytes() {
        [b'\'', ..] => value.matches('\'').count() % 2 == 1,
        [b'"', ..] => (value.matches('"').count() - value.matches("\\\"").count()) % 2 == 1,
        _ => false,
    };
    is_open && key.chars().all(|sign| sign.is_alphanumeric() || "_-. ".contains(sign))
}

fn begins_block(line: &str) -> bool {
    let line = line.trim_ascii();
    let head = line.rsplit_once(' ').filter(|(_, last)| is_block_indicator(last)).map(|(head, _)| head);
    head.is_some_and(|head| head.ends_with(':') || head == "-")
}
