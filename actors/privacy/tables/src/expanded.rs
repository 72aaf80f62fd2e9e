//! Query results with one field a line: the expanded displays of psql, Spark and cqlsh, and MySQL's `\G`.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Records};

use super::{Candidate, shape, slice::Slice, table::Cell};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Client {
    /// Also Spark.
    Psql,
    Cqlsh,
    Mysql,
}

impl Client {
    /// Returns the client that begins a record with this line.
    fn of_marker(line: &str) -> Option<Self> {
        let line = line.trim_ascii();
        if line.starts_with("***") {
            return line.trim_matches(['*', ' ']).ends_with(". row").then_some(Self::Mysql);
        }
        if line.strip_prefix("@ Row ").is_some_and(|number| number.parse::<u32>().is_ok()) {
            return Some(Self::Cqlsh);
        }
        let label = line.trim_start_matches(['-', '+', '─', '┌', '├']);
        let is_marker =
            label.starts_with("[ RECORD ") || (label.starts_with("RECORD ") && label.ends_with('-'));
        (label.len() < line.len() && is_marker).then_some(Self::Psql)
    }

    /// Splits a line into a name and a value. The name is empty if the value continues the one above.
    fn field(self, line: Slice<'_>) -> Option<Field<'_>> {
        let trimmed = line.trim();
        if self != Self::Mysql {
            let framed = trimmed.between("| ", "|").or_else(|| trimmed.between("│ ", "│"));
            let inside = framed.unwrap_or(line);
            let (name, value) = inside.text.split_once(shape::is_bar)?;
            let value = inside.keep_end(value);
            let value = value.between("", " +").or_else(|| value.between("", "↵")).unwrap_or(value);
            return Some(Field { name: inside.take(name.len()).trim(), value });
        }
        let is_footer = trimmed.text.contains(" in set") || shape::is_fence(trimmed.text);
        let is_next_output = ["+--", "mysql>", "MariaDB ["].iter().any(|start| line.text.starts_with(start));
        if trimmed.text.is_empty() || is_footer || is_next_output {
            return None;
        }
        Some(match trimmed.text.split_once(':') {
            Some((name, value)) if value.is_empty() || value.starts_with(' ') => {
                Field { name: trimmed.take(name.len()), value: trimmed.keep_end(value) }
            }
            _ => Field { name: trimmed.take(0), value: trimmed },
        })
    }
}

struct Field<'t> {
    name: Slice<'t>,
    value: Slice<'t>,
}

/// Adds the records that begin at the candidate's line, and returns their range.
pub(super) fn read<'t>(candidate: &Candidate<'t, '_>, records: &mut Records<'t>) -> Option<Range<usize>> {
    let client = Client::of_marker(candidate.line.text)?;
    let start = candidate.line.start;
    let mut end = candidate.line.end();
    let mut key = Cow::Borrowed("");
    records.open(None, Container::List, start);
    records.open(None, Container::Record, start);
    for line in candidate.rest.clone() {
        if let Some(next) = Client::of_marker(line.text) {
            if next != client {
                break;
            }
            records.close(end);
            records.open(None, Container::Record, line.start);
            key = Cow::Borrowed("");
        } else if client == Client::Cqlsh && (line.text.is_empty() || shape::is_rule(line.text)) {
            continue;
        } else if let Some(field) = client.field(line) {
            if !field.name.text.is_empty() {
                key = Cell::plain(field.name).key();
            }
            Cell::plain(field.value).emit(key.clone(), records);
        } else {
            break;
        }
        end = line.end();
    }
    records.close(end);
    records.close(end);
    Some(start..end)
}
