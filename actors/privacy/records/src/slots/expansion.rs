//! Finds where a shell, Make or a language with interpolation would replace a part of a value, whatever quotes the text around it has.

use std::ops::Range;

use super::Slot;

/// Who reads the `$` in a value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Expansion {
    /// Nobody, as far as is known.
    #[default]
    None,
    /// A shell or Groovy, unless the value stands in single quotes.
    Script,
    /// A shell, also in single quotes: a here-document whose delimiter has no quotes.
    HereDocument,
    /// Dart, in any quotes.
    Dart,
    /// Make, also in single quotes.
    Make,
}

impl Expansion {
    /// Returns that of a file with this name.
    #[must_use]
    pub fn in_file(path: &str) -> Self {
        let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
        match name.rsplit('.').next().unwrap_or(name) {
            "sh" | "bash" | "zsh" | "ps1" | "gradle" | "groovy" | "Jenkinsfile" | "kts" | "php"
            | "Dockerfile" => Self::Script,
            "dart" => Self::Dart,
            "Makefile" | "makefile" | "GNUmakefile" | "mk" => Self::Make,
            _ => Self::None,
        }
    }

    /// Returns whether the reader would get another value than the one that is written so.
    #[must_use]
    pub fn changes(self, written: &str, slot: Slot) -> bool {
        match self {
            Self::None => false,
            Self::Script if !is_outside_single_quotes(slot) => false,
            Self::Script | Self::HereDocument | Self::Dart => {
                written.replace("\\$", "").replace("\\`", "").trim_end_matches('$').contains(['$', '`'])
            }
            Self::Make => written.replace("$$", "").contains('$'),
        }
    }
}

/// Any other place of a script may lie in single quotes, or has rules of its own.
fn is_outside_single_quotes(slot: Slot) -> bool {
    let is_in_command = matches!(slot, Slot::Command | Slot::CommandString | Slot::InCommandString);
    is_in_command || matches!(slot, Slot::DoubleQuoted | Slot::Plain | Slot::Edit | Slot::Variable)
}

/// Returns the expansion at each span of a text, which has `outer` outside its here-documents.
#[must_use]
pub fn expansions(text: &str, spans: &[Range<usize>], outer: Expansion) -> Vec<Expansion> {
    let documents = if outer == Expansion::Make { Vec::new() } else { here_documents(text) };
    let at = |span: &Range<usize>| {
        let next = documents.partition_point(|(lines, _)| lines.end <= span.start);
        documents.get(next).filter(|(lines, _)| lines.start <= span.start).map_or(outer, |(_, own)| *own)
    };
    spans.iter().map(at).collect()
}

/// Returns the lines of each here-document that ends.
fn here_documents(text: &str) -> Vec<(Range<usize>, Expansion)> {
    let mut documents = Vec::new();
    let mut open = None;
    let mut end = 0;
    for line in text.split_inclusive('\n') {
        end += line.len();
        match open {
            Some((word, start, expansion)) if line.trim_ascii() == word => {
                documents.push((start..end, expansion));
                open = None;
            }
            Some(_) => {}
            None => open = delimiter(line).map(|(word, expansion)| (word, end, expansion)),
        }
    }
    documents
}

/// Reads `cat <<EOF` and `psql <<-'SQL'`. An assignment is a shift, or a string of another language.
fn delimiter(line: &str) -> Option<(&str, Expansion)> {
    let (command, rest) = line.split_once("<<").filter(|(command, _)| !command.contains(" = "))?;
    let rest = rest.trim_start_matches(['-', ' ']);
    let unquoted = rest.trim_start_matches(['\'', '"', '\\']);
    let word = unquoted.split(|sign: char| !sign.is_ascii_uppercase() && sign != '_').next()?;
    let expansion = if unquoted.len() < rest.len() { Expansion::None } else { Expansion::HereDocument };
    (word.len() > 1 && !command.trim_ascii().is_empty()).then_some((word, expansion))
}
