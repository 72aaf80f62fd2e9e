//! Writes answers to standard output, as tables or JSON.

use std::io::{self, Write};

use aesp_proto::printable;
use clap::ValueEnum;
use prost::Message;
use serde_json::Value;

use super::{
    cell::{block, cell},
    failure::Failure,
    render::to_json,
};

/// A longer cell shifts the rest of its own row, and widens no other.
const WIDEST_COLUMN: usize = 160;

/// The form of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable tables.
    #[default]
    Table,
    /// Machine-readable JSON.
    Json,
}

/// Where answers go.
#[derive(Clone, Copy, Debug)]
pub struct Console {
    /// The form that `--output` names.
    pub format: Format,
}

impl Console {
    /// Shows one message of `aesp.v1`.
    pub fn one<M: Message>(self, name: &str, message: &M) -> Result<(), Failure> {
        self.value(&to_json(name, message)?)
    }

    /// Shows one JSON value: its fields below each other, or as it is.
    pub fn value(self, value: &Value) -> Result<(), Failure> {
        match (self.format, value) {
            (Format::Table, Value::Object(fields)) => self.lines(&block(fields)),
            (Format::Table, Value::String(text)) => self.lines(std::slice::from_ref(text)),
            _ => self.lines(&[format!("{value:#}")]),
        }
    }

    /// Shows the items of a listing, of each the named fields.
    pub fn list<M: Message>(
        self,
        name: &str,
        message: &M,
        items: &str,
        columns: &[&str],
    ) -> Result<(), Failure> {
        self.listing(&to_json(name, message)?, items, columns)
    }

    /// As [`Console::list`], for a message that is JSON already.
    pub fn listing(self, value: &Value, items: &str, columns: &[&str]) -> Result<(), Failure> {
        if self.format == Format::Json {
            return self.lines(&[format!("{value:#}")]);
        }
        let empty = Vec::new();
        let rows = value[items].as_array().unwrap_or(&empty);
        self.lines(&table(rows, columns))?;
        match value["next_cursor"].as_str() {
            Some(cursor) if !cursor.is_empty() => self.note(&format!("more follow: --cursor {cursor}")),
            _ => Ok(()),
        }
    }

    /// Shows rows as a table.
    pub fn table(self, rows: &[Value], columns: &[&str]) -> Result<(), Failure> {
        self.lines(&table(rows, columns))
    }

    /// Shows a message as rows that were made of it, or as JSON whole.
    pub fn rows<M: Message>(
        self,
        name: &str,
        message: &M,
        rows: impl FnOnce(&Value) -> Vec<Value>,
        columns: &[&str],
    ) -> Result<(), Failure> {
        let value = to_json(name, message)?;
        match self.format {
            Format::Json => self.lines(&[format!("{value:#}")]),
            Format::Table => self.lines(&table(&rows(&value), columns)),
        }
    }

    /// Shows one item of a listing that has no end, on one line: the named fields, or as JSON whole.
    pub fn item<M: Message>(self, name: &str, message: &M, columns: &[&str]) -> Result<(), Failure> {
        let value = to_json(name, message)?;
        let line = match self.format {
            Format::Json => value.to_string(),
            Format::Table => {
                columns.iter().map(|name| cell(name, &value[*name])).collect::<Vec<_>>().join("  ")
            }
        };
        self.part(&line)
    }

    /// Shows a part of an answer that goes on, and ends the command if its reader has left.
    pub fn part(self, text: &str) -> Result<(), Failure> {
        writeln!(io::stdout().lock(), "{}", printable(text.trim_end())).map_err(Failure::of_output)
    }

    /// Shows a text, which may have several lines.
    pub fn line(self, text: &str) -> Result<(), Failure> {
        self.lines(&[text.to_owned()])
    }

    /// Prints a note for the user that is not part of the answer.
    pub fn note(self, text: &str) -> Result<(), Failure> {
        if self.format == Format::Table {
            writeln!(io::stderr().lock(), "{}", printable(text))?;
        }
        Ok(())
    }

    fn lines(self, lines: &[String]) -> Result<(), Failure> {
        let mut out = io::stdout().lock();
        for line in lines {
            match writeln!(out, "{}", printable(line.trim_end())) {
                // `aesp … | head` is no failure.
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(()),
                other => other?,
            }
        }
        Ok(())
    }
}

fn table(rows: &[Value], columns: &[&str]) -> Vec<String> {
    let header = columns.iter().map(|name| {
        // These hold names where the caller may read them.
        let is_named =
            ["principal_id", "tenant_id"].iter().any(|id| name.ends_with(id)) && !columns.contains(&"name");
        let name = if is_named { name.trim_end_matches("_id") } else { name };
        name.to_uppercase().replace('_', " ").replace(" MS", "")
    });
    let header = header.collect();
    let cells = rows.iter().map(|row| columns.iter().map(|name| cell(name, field(row, name))).collect());
    let lines: Vec<Vec<String>> = std::iter::once(header).chain(cells).collect();
    let width = |column: usize| {
        let lengths = lines.iter().map(|line| line[column].chars().count());
        lengths.filter(|length| *length <= WIDEST_COLUMN).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..columns.len()).map(width).collect();
    let joined = lines.iter().map(|line| {
        let cells: Vec<String> =
            line.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}", width = *width)).collect();
        cells.join("  ")
    });
    joined.collect()
}

/// Returns a field of a row, or of an object in it: `principal.name`.
fn field<'a>(row: &'a Value, name: &str) -> &'a Value {
    name.split('.').fold(row, |value, part| &value[part])
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn columns_align_and_times_are_readable() {
        let rows = [
            json!({"name": "a", "created_at_ms": 0}),
            json!({"name": "longer\u{1b}[2J", "created_at_ms": 1_700_000_000_000_i64}),
        ];
        let lines = table(&rows, &["name", "created_at_ms"]);
        assert_eq!(lines[0], "NAME             CREATED AT          ");
        assert_eq!(lines[2], "longer\\u001b[2J  2023-11-14T22:13:20Z");
        assert!(lines[1].starts_with("a                -"));
    }
}
