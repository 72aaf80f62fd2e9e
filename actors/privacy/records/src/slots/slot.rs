//! The kinds of places for a value, and how a value is written in each.

use std::fmt::Write;

use super::{Outer, hl7};

const LINE_BREAKS: [char; 2] = ['\n', '\r'];

/// What surrounds a value in a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Slot {
    /// Prose, or nothing.
    Plain,
    /// All of an edit's new text, which doesn't show what will surround it in the file.
    Edit,
    /// The first line of an edit's new text in a program, a script of SQL or a file of settings. A quote may have opened before it.
    Piece,
    /// All of an edit's old text. The value may also stand elsewhere in the file, where it wasn't masked: `Mark` in `Marketing`.
    Sought,
    /// All of a cell without quotes, in a table with this delimiter.
    Cell(char),
    /// A part of such a cell.
    InCell(char),
    /// A cell in these quotes.
    QuotedCell(char),
    /// A cell of a Markdown table.
    MarkdownCell,
    /// A string or a name of SQL, in these quotes.
    SqlString(char),
    /// SQL outside quotes.
    SqlCode,
    /// A string as JSON, YAML, TOML and most programming languages write it.
    DoubleQuoted,
    /// A string without escapes: `r"…"`.
    RawString,
    /// `@"…"`, which has escapes in Objective-C and none in C#.
    AtString,
    /// A string in backticks, which is a template in JavaScript and raw in Go.
    Template,
    /// A string in single quotes, whose escapes differ from language to language.
    SingleQuoted,
    /// The same as all of a setting's value, which YAML and TOML read without backslash escapes.
    QuotedSetting,
    /// The same in what may be a piece of a statement of SQL, such as one row of an `INSERT`.
    SqlPiece,
    /// A string of JSON inside another format.
    JsonIn(Outer),
    /// Any other string inside a string.
    Nested,
    /// A value without quotes in `Server=db;Password=…`.
    ConnectionString,
    /// The value of a setting without quotes, after a colon.
    Setting,
    /// The same after an equals sign, as in properties and INI files.
    Property,
    /// An item of a list without quotes, after a dash.
    Item,
    /// A later part of such an item, or of a value after a colon.
    InSetting,
    /// YAML in brackets or braces, outside quotes.
    Flow,
    /// The beginning of a line that is indented by so many spaces, as in a block of YAML.
    Block(usize),
    /// The value of an environment variable, without quotes.
    Variable,
    /// A shell's command, outside quotes.
    Command,
    /// A shell's command, in double quotes.
    CommandString,
    /// A string inside a shell's double quotes.
    InCommandString,
    /// The text of an element of XML or HTML.
    Element,
    /// An attribute of such an element.
    Attribute,
    /// A property of a vCard or of iCalendar.
    Card,
    /// A field of HL7 version 2, or a part of one.
    Hl7,
    /// A URL's path or query.
    Url,
    /// A URL's user or password.
    UrlLogin,
}

impl Slot {
    /// Returns a value as it has to be written here, or `None` if no spelling is sure to be read as that value.
    #[must_use]
    pub fn write(self, value: &str) -> Option<String> {
        if !self.takes(value) {
            return None;
        }
        Some(match self {
            Self::Cell(delimiter) if value.contains([delimiter, '"', '\n', '\r']) => {
                format!("\"{}\"", doubled(value, '"'))
            }
            Self::QuotedCell(quote) | Self::SqlString(quote) => doubled(value, quote),
            Self::JsonIn(outer) => outer.slot().write(&Self::DoubleQuoted.write(value)?)?,
            Self::MarkdownCell => with_backslashes(value, "|"),
            Self::DoubleQuoted => with_backslashes(value, "\"\\\n\r\t"),
            Self::CommandString => with_backslashes(value, "\"\\"),
            Self::Card => with_backslashes(&value.replace("\r\n", "\n"), "\\,;\n"),
            Self::Hl7 => hl7::escaped(value),
            Self::Block(indent) => indented(value, indent),
            Self::Element => with_references(value),
            Self::Attribute => with_references(value).replace('"', "&quot;").replace('\'', "&#39;"),
            Self::Url => percent_encoded(value, ""),
            Self::UrlLogin => percent_encoded(value, "@/:[]"),
            _ => value.to_owned(),
        })
    }

    fn takes(self, value: &str) -> bool {
        match self {
            Self::InCell(delimiter) => !value.contains([delimiter, '"', '\n', '\r']),
            Self::Edit => !value.contains([',', ';', '\t', '|', '"', '\'', '\\', '&', '<']),
            Self::Sought => false,
            Self::MarkdownCell => !value.contains(LINE_BREAKS),
            // MySQL reads a backslash as an escape, and the standard doesn't.
            Self::SqlString(_) => !value.contains('\\'),
            // The double quotes may hold a statement or a command, whose own quotes aren't followed.
            Self::JsonIn(Outer::DoubleQuotes) => Self::Nested.takes(value),
            Self::SqlCode => is_exact_integer(value),
            Self::SingleQuoted | Self::QuotedSetting | Self::SqlPiece => {
                !value.contains(['\'', '\\', '\n', '\r'])
            }
            Self::Nested | Self::Piece => !value.contains(['\'', '"', '\\', '\n', '\r']),
            Self::ConnectionString => Self::Nested.takes(value) && !value.contains(';'),
            // A properties file reads a backslash as an escape, and an INI file doesn't.
            Self::Property => is_bare(value) && !value.contains('\\'),
            Self::Setting | Self::Item => {
                let is_yaml = value.starts_with(|first| "*&!|>%@{}[],`".contains(first))
                    || value.starts_with("- ")
                    || value.starts_with("? ");
                is_bare(value) && Self::InSetting.takes(value) && !is_yaml
            }
            Self::InSetting => {
                let has_comment = value.starts_with('#') || value.contains(" #");
                let has_key = value.contains(": ") || value.ends_with(':');
                !has_comment && !has_key && !value.contains(LINE_BREAKS)
            }
            Self::Flow => Self::Setting.takes(value) && !value.contains([',', '[', ']', '{', '}', '?']),
            // In Python, a last backslash would keep the string open.
            Self::RawString => !value.contains(['"', '\n', '\r']) && !value.ends_with('\\'),
            Self::AtString => !value.contains(['"', '\\', '\n', '\r']),
            Self::Template => !value.contains(['`', '\\']) && !value.contains("${"),
            Self::Command => value.chars().all(|sign| sign.is_alphanumeric() || "@%+=:,./_-".contains(sign)),
            // The same line may be a string of another language, which doesn't know `\$`.
            Self::CommandString => !value.contains(['$', '`', '!', '\n', '\r']),
            Self::InCommandString => Self::Nested.takes(value) && Self::CommandString.takes(value),
            // Some readers of env files expand variables and escapes, and a shell reads more signs.
            Self::Variable => is_bare(value) && !value.contains(|sign| "$`\\'\"&;|<>".contains(sign)),
            _ => true,
        }
    }

    /// Returns a name for its kind. Stored rows have these names, so they don't change.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "plain text",
            Self::Edit => "an edit that has nothing but the token",
            Self::Sought => "an edit's old text",
            Self::Cell(_) => "a cell",
            Self::InCell(_) => "a cell without quotes",
            Self::QuotedCell(_) => "a cell in quotes",
            Self::Piece => "a piece of a line that may be in quotes",
            Self::MarkdownCell => "a Markdown table",
            Self::SqlString(_) => "a string of SQL",
            Self::JsonIn(outer) => outer.name(),
            Self::SqlCode => "SQL without quotes",
            Self::DoubleQuoted => "double quotes",
            Self::SingleQuoted | Self::SqlPiece => "single quotes",
            Self::QuotedSetting => "a setting's single quotes",
            Self::Nested => "quotes inside quotes",
            Self::ConnectionString => "a connection string",
            Self::Setting => "a setting without quotes",
            Self::Item => "a list without quotes",
            Self::InSetting => "a part of a setting without quotes",
            Self::Flow => "brackets without quotes",
            Self::RawString => "a raw string",
            Self::AtString => "a string after @",
            Self::Template => "backticks",
            Self::Property => "a property without quotes",
            Self::Command => "a command without quotes",
            Self::CommandString => "a command's double quotes",
            Self::InCommandString => "quotes inside a command's double quotes",
            Self::Variable => "a variable without quotes",
            Self::Block(_) => "an indented block",
            Self::Element => "an element",
            Self::Attribute => "an attribute",
            Self::Card => "a card",
            Self::Hl7 => "a field of HL7",
            Self::Url => "a URL",
            Self::UrlLogin => "a URL's login",
        }
    }
}

/// Returns whether a database keeps every character of a bare number. It drops a leading zero, and rounds fractions and large numbers.
fn is_exact_integer(value: &str) -> bool {
    value.parse::<i64>().is_ok_and(|number| number >= 0 && number.to_string() == value)
}

/// Returns whether a setting's value can do without quotes.
fn is_bare(value: &str) -> bool {
    !value.starts_with(['"', '\'']) && !value.contains(" #") && !value.contains(LINE_BREAKS)
}

/// Indents the lines after the first, but for empty ones.
fn indented(value: &str, indent: usize) -> String {
    let mut text = String::with_capacity(value.len());
    for (index, line) in value.split_inclusive('\n').enumerate() {
        if index > 0 && !line.trim_matches(LINE_BREAKS).is_empty() {
            text.push_str(&" ".repeat(indent));
        }
        text.push_str(line);
    }
    text
}

fn doubled(value: &str, quote: char) -> String {
    value.replace(quote, &String::from_iter([quote, quote]))
}

fn with_backslashes(value: &str, signs: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for character in value.chars() {
        if !signs.contains(character) {
            text.push(character);
            continue;
        }
        text.push('\\');
        text.push(match character {
            '\n' => 'n',
            '\r' => 'r',
            '\t' => 't',
            other => other,
        });
    }
    text
}

fn with_references(value: &str) -> String {
    value.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Encodes what has a meaning in a URL or would end it in the text around it, and `more`.
fn percent_encoded(value: &str, more: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for character in value.chars() {
        if character <= ' ' || "\"#$%&'()+,;<>?\\`{|}".contains(character) || more.contains(character) {
            write!(text, "%{:02X}", u32::from(character)).expect("a string takes any text");
        } else {
            text.push(character);
        }
    }
    text
}
