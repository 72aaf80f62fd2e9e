//! Reads the files that commands are given.

use std::{
    fs,
    io::{self, Read},
    path::Path,
};

use super::failure::Failure;

/// Reads a file, or standard input for `-`.
fn bytes(path: &Path) -> Result<Vec<u8>, Failure> {
    let read = if path == Path::new("-") {
        let mut bytes = Vec::new();
        io::stdin().lock().read_to_end(&mut bytes).map(|_| bytes)
    } else {
        fs::read(path)
    };
    read.map_err(|error| {
        Failure::usage(format!("can't read {}: {error}", path.display()), "name a file that exists")
    })
}

/// Reads text in UTF-8, or in UTF-16 behind a byte order mark, as Windows PowerShell writes it.
pub fn text(path: &Path) -> Result<String, Failure> {
    decoded(&bytes(path)?)
        .ok_or_else(|| Failure::usage(format!("{} is not UTF-8", path.display()), "convert it to UTF-8"))
}

/// Reads and parses a file. A failure names the file.
pub fn parse<T>(path: &Path, parse: impl FnOnce(&str) -> Result<T, Failure>) -> Result<T, Failure> {
    parse(&text(path)?).map_err(|failure| failure.about(path.display()))
}

/// Returns a text without what editors change: its line ends and blank last lines.
pub fn comparable(text: &str) -> String {
    text.trim_end().lines().flat_map(|line| [line, "\n"]).collect()
}

/// Returns the value of `--args`: the text itself, the file for `@FILE`, or standard input for `-`. JSON begins with neither.
pub fn arguments(given: &str) -> Result<String, Failure> {
    match given.strip_prefix('@') {
        Some(path) => {
            let text = text(Path::new(path))?;
            serde_json::from_str::<serde::de::IgnoredAny>(&text).map_err(|error| {
                Failure::usage(format!("{path} is not JSON: {error}"), "correct the file")
            })?;
            Ok(text)
        }
        None if given == "-" => text(Path::new(given)),
        None => Ok(given.to_owned()),
    }
}

/// Says where and why a TOML text can't be read. The parser's own text quotes the line, which may hold a secret.
pub fn toml_fault(text: &str, error: &toml::de::Error) -> String {
    let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
    let line = before.matches('\n').count() + 1;
    // A string in the place of a list or table is quoted in the message, and may be a command line or a header with a secret.
    let mistyped = error.message().strip_prefix("invalid type: string ");
    match mistyped.and_then(|rest| rest.rsplit_once(", expected ")) {
        Some((_, expected)) => format!("line {line}: invalid type: string, expected {expected}"),
        None => format!("line {line}: {}", error.message()),
    }
}

/// Decodes UTF-8, or UTF-16 behind a byte order mark.
pub fn decoded(bytes: &[u8]) -> Option<String> {
    let wide = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (units, odd) = rest.as_chunks();
        if !odd.is_empty() {
            return None;
        }
        String::from_utf16(&units.iter().copied().map(unit).collect::<Vec<_>>()).ok()
    };
    match bytes {
        [0xFF, 0xFE, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xFE, 0xFF, rest @ ..] => wide(rest, u16::from_be_bytes),
        [0xEF, 0xBB, 0xBF, rest @ ..] | rest => str::from_utf8(rest).ok().map(str::to_owned),
    }
}
