//! Finds the parts of a text that have a syntax or a margin of their own.

use std::ops::Range;

use aesp_record_model::{
    Input,
    bytes::{after_spaces, line_end, run_end, window},
    margins::{self, MAX_NUMBER_DIGITS, after_lettered_number},
    notices,
};

use crate::code::Syntax;

const MAX_PATH_BYTES: usize = 256;

pub(super) struct Section {
    pub(super) range: Range<usize>,
    /// What its file's name or its fence says.
    pub(super) syntax: Option<Syntax>,
    pub(super) margin: Option<Margin<'static>>,
}

/// What a program has put before each line.
#[derive(Clone, Copy)]
pub(super) enum Margin<'t> {
    Diff,
    /// The line's number, as from `cat -n`.
    Number,
    /// A path of so many bytes and perhaps a number, as from `grep`.
    Path(usize),
    /// This text, with any digits in the place of its own.
    Like(&'t str),
}

impl Margin<'_> {
    /// Returns how many bytes of a line are its margin, or `None` if it has none. A tool's notice is all margin.
    pub(super) fn length(self, line: &str) -> Option<usize> {
        self.own_length(line).or_else(|| notices::stands_for_lines(line).then_some(line.len()))
    }

    fn own_length(self, line: &str) -> Option<usize> {
        match self {
            Self::Diff => match line.as_bytes() {
                // Git ends a hunk's heading with an earlier line of the file.
                [b'@', b'@', b' ', ..] => Some(line.find(" @@ ").map_or(line.trim_end().len(), |at| at + 4)),
                [b'+' | b'-' | b' ', ..] => Some(1),
                [b'\\', b' ', ..] => Some(line.len()),
                [b'\r' | b'\n', ..] => Some(0),
                _ => None,
            },
            Self::Number => number_length(line),
            Self::Like(model) => margins::length_like(model, line),
            Self::Path(length) => {
                let rest = line.get(length..)?;
                let number = number_length(rest.strip_prefix([':', '-'])?);
                // `app.py: message` is a label.
                let is_label = rest.starts_with('-') || (rest.starts_with(": ") && !rest.starts_with(":  "));
                number.or((!is_label).then_some(0)).map(|number| length + 1 + number)
            }
        }
    }
}

fn number_length(line: &str) -> Option<usize> {
    if let Some(rest) = after_lettered_number(line) {
        return Some(line.len() - rest.len());
    }
    let bytes = line.as_bytes();
    let start = after_spaces(bytes, 0);
    let end = run_end(bytes, start, |byte| byte.is_ascii_digit());
    match bytes[end..] {
        _ if end == start || end - start > MAX_NUMBER_DIGITS => None,
        // A time or a date.
        [b':', b'0'..=b'9', b'0'..=b'9', b':', ..] | [b'-', b'0'..=b'9', b'0'..=b'9', b'-', ..] => None,
        [b':' | b'|', b' ', b'!'..=b'~', ..] => Some(end + 2),
        [b'\t' | b':' | b'-' | b'|', ..] => Some(end + 1),
        [b' ', b'|', ..] => Some(end + 2),
        _ => line[end..].starts_with('→').then_some(end + '→'.len_utf8()),
    }
}

/// Returns whether a line begins with its number, and not with a time or a range: `9:30`, `1-5`.
fn has_certain_number(line: &str) -> bool {
    number_length(line)
        .is_some_and(|length| !matches!(line.as_bytes()[length - 1..], [b':' | b'-', b'0'..=b'9', ..]))
}

/// Returns the sections of a text, in order.
pub(super) fn find(input: Input<'_, '_>) -> Vec<Section> {
    let mut finder =
        Finder { text: input.text, at: input.start, file: None, follows_row: false, may_have_script: true };
    let mut sections = Vec::new();
    let mut previous = "";
    while finder.at < input.text.len() {
        let line = finder.line();
        let fence = if continues_cell(line, previous) { None } else { finder.fence(line) };
        let section = fence
            .or_else(|| finder.script(line))
            .or_else(|| finder.hunks(line))
            .or_else(|| finder.listing(line, previous));
        let content = line.trim_ascii();
        if !content.is_empty() {
            finder.follows_row =
                section.is_none() && memchr::memchr2(b'\t', b'|', content.as_bytes()).is_some();
        }
        match section {
            Some(section) => sections.push(section),
            None => finder.at += line.len(),
        }
        previous = line;
    }
    sections
}

/// Returns whether a line is padded to the width of the one before, as in an aligned table.
fn continues_cell(line: &str, previous: &str) -> bool {
    line.trim_end_matches(['\r', '\n']).ends_with("  ") && line.chars().count() == previous.chars().count()
}

struct Finder<'t> {
    text: &'t str,
    /// The beginning of the next line.
    at: usize,
    /// The syntax of the file that a diff has named last.
    file: Option<Syntax>,
    /// Whether the last line that isn't blank may be a table's.
    follows_row: bool,
    /// Whether an end tag of a script may still follow.
    may_have_script: bool,
}

impl<'t> Finder<'t> {
    /// Returns the next line with its line break.
    fn line(&self) -> &'t str {
        &self.text[self.at..self.text.len().min(line_end(self.text.as_bytes(), self.at) + 1)]
    }

    /// Moves over a line and those after it that satisfy a test. Returns their range.
    fn lines(&mut self, test: impl Fn(&str, &str) -> bool) -> Range<usize> {
        let start = self.at;
        let mut line = self.line();
        loop {
            self.at += line.len();
            line = self.line();
            if line.is_empty() || !test(line, &self.text[self.at + line.len()..]) {
                return start..self.at;
            }
        }
    }

    fn fence(&mut self, line: &str) -> Option<Section> {
        let opening = line.trim_ascii_start();
        let sign = opening.bytes().next().filter(|first| matches!(first, b'`' | b'~'))?;
        let (marks, info) = opening.split_at(run_end(opening.as_bytes(), 0, |byte| byte == sign));
        // Tildes alone underline a heading.
        if marks.len() < 3 || info.contains(['`', '^']) || (sign == b'~' && marks.len() > 3) {
            return None;
        }
        let is_closing = |line: &str| {
            line.trim_ascii().strip_prefix(marks).is_some_and(|rest| rest.bytes().all(|byte| byte == sign))
        };
        let range = self.lines(|line, _| !is_closing(line));
        self.at += self.line().len();
        let name = info.trim_ascii().split([' ', ',', ':']).next().unwrap_or_default();
        let margin = (name == "diff" && !self.text[range.clone()].contains("\n@@ ")).then_some(Margin::Diff);
        // Text after the marks may be the fence's first line.
        let has_name_alone = info.trim_ascii().bytes().all(|byte| byte.is_ascii_alphanumeric());
        let start = range.start + line.len() - if has_name_alone { 0 } else { info.len() };
        Some(Section { range: start..range.end, syntax: Syntax::named(name), margin })
    }

    /// Reads the script of a page or a component, if its start tag has a line of its own and it isn't in a table's cell.
    fn script(&mut self, line: &str) -> Option<Section> {
        let attributes = line.trim_ascii().strip_prefix("<script")?.strip_suffix('>')?;
        let is_data =
            ["json", "template", "html", "xml", "plain", "<"].iter().any(|word| attributes.contains(word));
        if is_data || !self.may_have_script {
            return None;
        }
        let start = self.at + line.len();
        let length = self.text[start..].find("</script");
        self.may_have_script = length.is_some();
        let end = start + length?;
        let after = self.text[end..].trim_start_matches("</script>").trim_ascii_start();
        if ["</td", "<td", "<tr", "</tr"].iter().any(|tag| after.starts_with(tag)) {
            self.may_have_script = false;
            return None;
        }
        self.at = end;
        Some(Section { range: start..end, syntax: Syntax::named("js"), margin: None })
    }

    /// Reads a hunk of source code, or all hunks of another file, whose first may have a table's heading.
    fn hunks(&mut self, line: &str) -> Option<Section> {
        if let Some(path) = line.strip_prefix("+++ ").or(line.strip_prefix("--- "))
            && !path.starts_with("/dev/null")
        {
            self.file = syntax_of_file(path.split(['\t', '\r', '\n']).next().unwrap_or_default());
        }
        if !line.starts_with("@@ -") {
            return None;
        }
        let is_source = matches!(self.file, Some(Syntax::Source(_)));
        let range = self.lines(|line, rest| {
            let is_next = (line.starts_with("--- ") && rest.starts_with("+++ "))
                || (is_source && line.starts_with("@@ "));
            !is_next && Margin::Diff.length(line).is_some()
        });
        Some(Section { range, syntax: self.file, margin: Some(Margin::Diff) })
    }

    /// Reads the lines that `grep` has found in one file, or a file with numbered lines.
    fn listing(&mut self, line: &str, previous: &str) -> Option<Section> {
        if let Some(path) = path(line) {
            let margin = Margin::Path(path.len());
            let range = self.lines(|line, _| {
                (line.starts_with(path) && margin.length(line).is_some()) || notices::stands_for_lines(line)
            });
            return Some(Section { range, syntax: syntax_of_file(path), margin: Some(margin) });
        }
        // The rows of a table are numbered too, but they follow its heading or another row.
        let title = previous.trim_ascii();
        let may_begin =
            (title.is_empty() && !self.follows_row) || (title.ends_with(':') && title.contains('.'));
        if !may_begin || !has_certain_number(line) {
            return None;
        }
        number_length(&self.text[self.at + line.len()..])?;
        let range = self.lines(|line, _| Margin::Number.length(line).is_some());
        Some(Section { range, syntax: None, margin: Some(Margin::Number) })
    }
}

fn syntax_of_file(path: &str) -> Option<Syntax> {
    Syntax::named(path.rsplit_once('.')?.1)
}

/// Returns the path of a file of known syntax that begins a line of `grep`.
fn path(line: &str) -> Option<&str> {
    let bytes = window(line.as_bytes(), 0, MAX_PATH_BYTES);
    let run = &line[..run_end(bytes, 0, |byte| byte.is_ascii_alphanumeric() || b"._-/\\@~+".contains(&byte))];
    run.match_indices('.').find_map(|(dot, _)| {
        let end = run_end(run.as_bytes(), dot + 1, |byte| byte.is_ascii_alphanumeric());
        Syntax::named(&run[dot + 1..end])?;
        Margin::Path(end).length(line).map(|_| &run[..end])
    })
}
