//! Rows as Python prints them: `[(1, 'Ada', None), (2, "O'Neill", Decimal('1.5'))]`, a tuple on each line, SQL's rows without their columns,
//! or the arguments of a constructor: `User("Ada", "ada@example.org")`.

use std::ops::Range;

use super::HeadlessTable;

/// A longer tuple isn't read, so that time stays linear.
const MAX_BYTES: usize = 4_096;
/// How many brackets before a place are tried as the start of its tuple.
const MAX_TRIES: usize = 16;
/// With the indentation after it.
const MAX_TYPE_BYTES: usize = 64;
/// How much may stand between two calls of a constructor.
const MAX_GAP_BYTES: usize = 128;
/// With the marks of a diff.
const BETWEEN: [char; 8] = [',', ';', ' ', '\t', '\r', '\n', '+', '-'];

/// Values in parentheses.
pub struct Tuple {
    /// Where it stands.
    pub span: Range<usize>,
    /// Where its values stand.
    pub cells: Vec<Range<usize>>,
    is_closed: bool,
}

/// Returns the tuple of which a value is a cell, with its neighbours of the same length.
pub(super) fn around(text: &str, value: &Range<usize>, floor: usize) -> Option<HeadlessTable> {
    let Some(own) = beginning_in(text, floor..value.start).find(|tuple| tuple.cells.contains(value)) else {
        return constructed(text, value, floor);
    };
    let width = own.cells.len();
    let Range { mut start, mut end } = own.span;
    let mut rows = vec![own.cells];
    let head = statement_head(&text[floor..start]);
    loop {
        let before = text[floor..start].trim_end_matches(BETWEEN);
        let last = floor + before.strip_suffix(head).unwrap_or(before).trim_end_matches(BETWEEN).len();
        let is_previous = |tuple: &Tuple| tuple.span.end == last && tuple.cells.len() == width;
        let Some(previous) = beginning_in(text, floor..last).find(is_previous) else { break };
        start = previous.span.start;
        rows.push(previous.cells);
    }
    rows.reverse();
    let next_start = |end: usize| {
        let after = text[end..].trim_start_matches(BETWEEN);
        text.len() - after.strip_prefix(head).unwrap_or(after).trim_start_matches(BETWEEN).len()
    };
    while let Some(next) = read(text, next_start(end))
        && next.cells.len() == width
    {
        end = next.span.end;
        rows.push(next.cells);
    }
    // `head` may end amid a row.
    if let Some(mut cut) = read_to_end(text, next_start(end))
        && !cut.is_closed
        && cut.cells.len() <= width
    {
        end = text.len();
        cut.cells.resize(width, end..end);
        rows.push(cut.cells);
    }
    Some(HeadlessTable { rows, end, may_be_prose: false })
}

/// Returns the arguments of the constructor that is given a value, and those of its calls that follow.
fn constructed(text: &str, value: &Range<usize>, floor: usize) -> Option<HeadlessTable> {
    let (class, own) = brackets_in(text, floor..value.start).find_map(|bracket| {
        let class = class_before(text, bracket)?;
        Some((class, arguments(text, bracket).filter(|call| call.is_closed && call.cells.contains(value))?))
    })?;
    let opening = format!("{class}(");
    let width = own.cells.len();
    let mut end = own.span.end;
    let mut rows = vec![own.cells];
    while let Some(gap) = text[end..text.floor_char_boundary(end + MAX_GAP_BYTES)].find(&opening)
        && let Some(next) = arguments(text, end + gap + class.len())
        && next.cells.len() == width
    {
        end = next.span.end;
        rows.push(next.cells);
    }
    Some(HeadlessTable { rows, end, may_be_prose: false })
}

/// Returns the capitalised word that ends at a bracket.
fn class_before(text: &str, bracket: usize) -> Option<&str> {
    let before = &text[text.ceil_char_boundary(bracket.saturating_sub(MAX_TYPE_BYTES))..bracket];
    let word = before.rsplit(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_').next()?;
    (word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase)).then_some(word)
}

/// Returns the `INSERT INTO t VALUES` that a text ends with, or nothing. A dump repeats it before each row.
fn statement_head(before: &str) -> &str {
    let near = before[before.ceil_char_boundary(before.len().saturating_sub(MAX_BYTES))..].trim_end();
    let start = if near.ends_with("VALUES") { near.rfind("INSERT ") } else { None };
    start.map_or("", |start| &near[start..])
}

/// Returns the tuples that begin near the end of a range, the nearest first.
fn beginning_in(text: &str, range: Range<usize>) -> impl Iterator<Item = Tuple> {
    brackets_in(text, range).filter_map(|bracket| read(text, bracket))
}

fn brackets_in(text: &str, range: Range<usize>) -> impl Iterator<Item = usize> {
    let from = range.start.max(range.end.saturating_sub(MAX_BYTES));
    let brackets = memchr::memrchr_iter(b'(', &text.as_bytes()[from..range.end]);
    brackets.take(MAX_TRIES).map(move |at| from + at)
}

/// Reads the tuple whose parenthesis opens at an offset.
pub fn read(text: &str, start: usize) -> Option<Tuple> {
    read_to_end(text, start).filter(|tuple| tuple.is_closed)
}

/// Reads a tuple, or what the text has of it.
fn read_to_end(text: &str, start: usize) -> Option<Tuple> {
    let bytes = text.as_bytes();
    let is_call = bytes[..start].last().is_some_and(|last| last.is_ascii_alphanumeric() || *last == b'_');
    if bytes.get(start) != Some(&b'(')
        || (is_call && !text[..start].ends_with(" VALUES"))
        || follows_type(text, start)
    {
        return None;
    }
    arguments(text, start)
}

/// Reads what follows an opening bracket.
pub fn arguments(text: &str, start: usize) -> Option<Tuple> {
    let bytes = text.as_bytes();
    let closer = if bytes[start] == b'[' { b']' } else { b')' };
    let mut cells = Vec::new();
    let mut cell = start + 1;
    let mut depth = 0_usize;
    let mut quote = None;
    let mut rest = bytes.iter().enumerate().skip(cell).take(MAX_BYTES);
    while let Some((at, byte)) = rest.next() {
        match (*byte, quote) {
            (b'\\', Some(_)) => _ = rest.next(),
            (byte, Some(open)) if byte == open => quote = None,
            (_, Some(_)) => {}
            (b'\'' | b'"', None) => quote = Some(*byte),
            (b'(' | b'[' | b'{', None) => depth += 1,
            (sign, None) if depth == 0 && (sign == b',' || sign == closer) => {
                cells.push(content(text, cell..at));
                cell = at + 1;
                if sign == closer {
                    return Some(Tuple { span: start..cell, cells, is_closed: true });
                }
            }
            (b')' | b']' | b'}', None) => depth = depth.checked_sub(1)?,
            _ => {}
        }
    }
    if text.len() > start + MAX_BYTES {
        return None;
    }
    if !text[cell..].trim_ascii().is_empty() {
        cells.push(content(text, cell..text.len()));
    }
    Some(Tuple { span: start..text.len(), cells, is_closed: false })
}

/// Returns whether a bracket follows a constructor's name in a row, with a line break between them: `,phone_list_typ`.
fn follows_type(text: &str, bracket: usize) -> bool {
    let before = text[text.ceil_char_boundary(bracket.saturating_sub(MAX_TYPE_BYTES))..bracket].trim_end();
    let rest = before.trim_end_matches(|sign: char| sign.is_ascii_alphanumeric() || sign == '_');
    before[rest.len()..].contains('_') && rest.trim_end().ends_with(',')
}

/// Returns a string without its quotes, a number or a date. Any other cell is empty.
fn content(text: &str, cell: Range<usize>) -> Range<usize> {
    let written = text[cell.clone()].trim_start();
    let start = cell.end - written.len();
    let end = start + written.trim_end().len();
    match text.as_bytes()[start..end] {
        [b'\'', .., b'\''] | [b'"', .., b'"'] => start + 1..end - 1,
        [b'N', b'\'', .., b'\''] => start + 2..end - 1,
        [b'0'..=b'9', ..] => start..end,
        _ => date(text, start..end).unwrap_or(start..start),
    }
}

/// Returns the year, month and day of `datetime.date(1981, 1, 2)`.
fn date(text: &str, cell: Range<usize>) -> Option<Range<usize>> {
    let calls = ["datetime.date(", "datetime.datetime(", "date("];
    let rest = calls.iter().find_map(|call| text[cell.clone()].strip_prefix(call))?;
    let start = cell.end - rest.len();
    Some(start..start + rest.strip_suffix(", 0, 0)").or(rest.strip_suffix(')'))?.len())
}
