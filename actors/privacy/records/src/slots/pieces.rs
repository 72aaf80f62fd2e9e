//! The slots in a piece of a file, which an edit sends. A piece may be too short to show its format, or may look like another.

use aesp_record_model::words::is_among;

use super::Slot;

#[rustfmt::skip]
const MARKUP: [&str; 11] = ["xml", "html", "htm", "xhtml", "svg", "config", "csproj", "plist", "xsd", "xsl", "resx"];
#[rustfmt::skip]
const CODE: [&str; 14] = ["py", "js", "mjs", "jsx", "ts", "tsx", "rb", "php", "go", "java", "kt", "cs", "rs", "swift"];
/// Further files with strings in quotes. Their rows of cells are no strings.
#[rustfmt::skip]
const WITH_STRINGS: [&str; 21] = [
    "sql", "yaml", "yml", "toml", "sh", "bash", "zsh", "ps1", "pl", "lua", "vue", "svelte", "r", "dart", "groovy", "gradle", "tf", "c", "cpp", "h", "scala",
];

impl Slot {
    /// Returns the slot of a value in a piece that shows no format, by the file's name.
    #[must_use]
    pub fn in_file(path: &str) -> Self {
        match extension(path).as_str() {
            "csv" => Self::InCell(','),
            "tsv" => Self::InCell('\t'),
            "json" | "jsonl" => Self::DoubleQuoted,
            "config" if !is_dotnet_config(path) => Self::Plain,
            markup if is_among(&MARKUP, markup) => Self::Element,
            _ => Self::Plain,
        }
    }

    /// Corrects the slot that a piece has shown, by the file's name. `before` is the JSON that precedes the value.
    #[must_use]
    pub fn in_piece_of(self, path: &str, before: &[u8]) -> Self {
        let extension = extension(path);
        let is_markup = is_among(&MARKUP, &extension);
        let is_code = is_among(&CODE, &extension);
        let has_strings = is_code || is_among(&WITH_STRINGS, &extension);
        match (self, extension.as_str()) {
            (Self::Plain, _) if has_strings && is_in_first_line(before) => Self::Piece,
            (Self::Plain, _) => Self::in_file(path),
            (Self::DoubleQuoted, "csv") => Self::QuotedCell('"'),
            // Some writers of TSV quote cells, and others leave JSON in a cell as it is.
            (Self::DoubleQuoted, "tsv") => Self::Nested,
            (Self::Cell(_) | Self::InCell(_), "sql") => Self::SqlPiece,
            (Self::InCell(_), _) if is_code => Self::Nested,
            (Self::QuotedCell('"'), _) if is_code => Self::DoubleQuoted,
            (Self::QuotedCell(_), _) if is_code => Self::SingleQuoted,
            (Self::Url | Self::UrlLogin | Self::JsonIn(_) | Self::Element, _) => self,
            _ if is_markup && is_in_attribute(before) => Self::Attribute,
            _ => self,
        }
    }
}

/// Other files that end in `.config` may not be XML.
fn is_dotnet_config(path: &str) -> bool {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    is_among(&["web.config", "app.config"], name)
}

fn extension(path: &str) -> String {
    path.rsplit('.').next().unwrap_or_default().to_ascii_lowercase()
}

/// Returns whether the string that some JSON ends in has had no line break and no comment.
fn is_in_first_line(json: &[u8]) -> bool {
    let quote = memchr::memrchr_iter(b'"', json).find(|at| !json[..*at].ends_with(b"\\"));
    let text = &json[quote.map_or(0, |at| at + 1)..];
    ["\\n", "# ", "// ", "-- "].iter().all(|sign| memchr::memmem::find(text, sign.as_bytes()).is_none())
}

/// Returns whether the last quote in some JSON follows a name and an equals sign.
fn is_in_attribute(json: &[u8]) -> bool {
    let opens = |quote: u8| {
        let before = &json[..memchr::memrchr(quote, json)?];
        let name = before.strip_suffix(b"\\").unwrap_or(before).strip_suffix(b"=")?;
        name.last().is_some_and(u8::is_ascii_alphanumeric).then_some(before.len())
    };
    // A single quote before the last double one is in another string of the JSON, or in another attribute.
    opens(b'"').is_some() || opens(b'\'') > memchr::memrchr(b'"', json)
}
