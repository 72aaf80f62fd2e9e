//! Says what surrounds each finding in its string: a cell, a string of SQL, a URL.

use std::{cell::OnceCell, collections::HashSet, ops::Range};

use aesp_decode::json::{Leaf, Visitor, walk};
use aesp_records::{Expansion, Slot};
use serde_json::Value;

use crate::{Detector, Error, Finding, Place, as_scanned};

/// The arguments in which tools that edit files take the new text.
const NEW_TEXTS: [&str; 4] = ["/newText", "/new_text", "/new_string", "/new_str"];
const OLD_TEXTS: [&str; 4] = ["/oldText", "/old_text", "/old_string", "/old_str"];
const PATHS: [&str; 2] = ["path", "file_path"];
/// How far before a value the quote of its attribute is sought.
const MAX_BEFORE_BYTES: usize = 1024;

/// The slots of a document's findings. The document is read when the first one is needed.
pub struct Slots<'a> {
    json: &'a [u8],
    findings: &'a [Finding],
    found: OnceCell<Vec<Slot>>,
    /// The values in the old texts of edits, with the names of their slots.
    replaced: OnceCell<HashSet<(&'a str, &'static str)>>,
    expansions: OnceCell<Vec<Expansion>>,
    /// That of the file that is written.
    path: OnceCell<String>,
}

impl<'a> Slots<'a> {
    /// Takes a JSON document and its findings. In plain text every slot is [`Slot::Plain`].
    #[must_use]
    pub fn new(json: &'a [u8], findings: &'a [Finding]) -> Self {
        Self {
            json: as_scanned(json, findings),
            findings,
            found: OnceCell::new(),
            replaced: OnceCell::new(),
            expansions: OnceCell::new(),
            path: OnceCell::new(),
        }
    }

    /// Returns the slot of one of the findings.
    #[must_use]
    pub fn of(&self, finding: &Finding) -> Slot {
        let is_whole = finding.start == 0 && self.json.get(finding.span.end) == Some(&b'"');
        if is_whole && is_in(&NEW_TEXTS, finding) {
            return Slot::Edit;
        }
        if is_whole && is_in(&OLD_TEXTS, finding) {
            return Slot::Sought;
        }
        if is_whole || finding.place != Place::Text {
            return Slot::Plain;
        }
        let slots = self.found.get_or_init(|| self.read(slots_in));
        let slot = slots.get(self.index(finding)).copied().unwrap_or(Slot::Plain);
        if finding.depth == 1 && is_in(&NEW_TEXTS, finding) && !self.is_replaced(finding, slot) {
            let start = finding.span.start;
            return slot.in_piece_of(self.path(), &self.json[start.saturating_sub(MAX_BEFORE_BYTES)..start]);
        }
        // A single row of quoted cells doesn't show that it is CSV, in which a backslash escapes nothing.
        if slot == Slot::DoubleQuoted
            && finding.depth == 1
            && is_in(&OLD_TEXTS, finding)
            && Slot::in_file(self.path()) == Slot::InCell(',')
        {
            return Slot::QuotedCell('"');
        }
        if finding.pointer == "/content" { self.in_column(finding, slot) } else { slot }
    }

    /// Corrects the slot in a file's content by the file's name. A table of one column has no delimiter that shows its format.
    fn in_column(&self, finding: &Finding, slot: Slot) -> Slot {
        let delimiter = match (slot, Slot::in_file(self.path())) {
            (Slot::Plain, Slot::InCell(delimiter)) | (Slot::InCell(delimiter), Slot::InCell(_)) => delimiter,
            _ => return slot,
        };
        let begins_line = finding.start == 0 || self.json[..finding.span.start].ends_with(b"\\n");
        let ends_line = matches!(self.json[finding.span.end..], [b'"', ..] | [b'\\', b'n' | b'r', ..]);
        if begins_line && ends_line { Slot::Cell(delimiter) } else { Slot::InCell(delimiter) }
    }

    /// Returns whether a shell, Make or another reader would change a value that is written so in a finding's place.
    #[must_use]
    pub fn expands(&self, finding: &Finding, written: &str) -> bool {
        let is_new = finding.pointer == "/content" || is_in(&NEW_TEXTS, finding);
        if !written.contains(['$', '`']) || is_in(&OLD_TEXTS, finding) || self.is_in_edited_file(finding) {
            return false;
        }
        let in_file = Expansion::in_file(self.path());
        let all = self
            .expansions
            .get_or_init(|| self.read(|text, spans| aesp_records::expansions(text, spans, in_file)));
        let expansion = all.get(self.index(finding)).copied().unwrap_or_default();
        (is_new || expansion == Expansion::HereDocument) && expansion.changes(written, self.of(finding))
    }

    fn index(&self, finding: &Finding) -> usize {
        self.findings.partition_point(|other| other.span.start < finding.span.start)
    }

    fn path(&self) -> &str {
        self.path.get_or_init(|| {
            let arguments: Value = serde_json::from_slice(self.json).unwrap_or_default();
            PATHS.iter().find_map(|name| arguments[name].as_str()).unwrap_or_default().to_owned()
        })
    }

    /// Returns whether an edit's old text has a finding's value in the same kind of place. The edited file then has it as it was read.
    #[must_use]
    pub fn is_in_edited_file(&self, finding: &Finding) -> bool {
        self.is_replaced(finding, self.of(finding))
    }

    fn is_replaced(&self, finding: &Finding, slot: Slot) -> bool {
        let old = self.findings.iter().filter(|other| is_in(&OLD_TEXTS, other));
        let placed = old.map(|other| (other.value.as_str(), self.of(other).name()));
        self.replaced.get_or_init(|| placed.collect()).contains(&(finding.value.as_str(), slot.name()))
    }

    /// Returns what a function says of each finding, given its string and the spans of all findings there.
    fn read<T>(&self, judge: impl Fn(&str, &[Range<usize>]) -> Vec<T>) -> Vec<T> {
        let mut reader = Reader { judge: &judge, findings: self.findings, found: Vec::new() };
        // Plain text is malformed as JSON.
        let _ = walk(self.json, &mut reader, &mut ());
        reader.found
    }
}

fn slots_in(text: &str, spans: &[Range<usize>]) -> Vec<Slot> {
    match spans {
        [whole] if whole.len() == text.len() => vec![Slot::Plain],
        _ => aesp_records::slots(text, spans, &*Detector::builtin().rules.builtin.keys),
    }
}

fn is_in(arguments: &[&str], finding: &Finding) -> bool {
    arguments.iter().any(|ending| finding.pointer.ends_with(ending))
}

/// Returns whether a key says that its value is somebody else's than the record's person's, as `manager_email` does.
#[must_use]
pub fn names_third_party(key: &str) -> bool {
    let detector = Detector::builtin();
    detector.rules.builtin.keys.read(key.as_bytes()).names_third_party()
}

struct Reader<'a, F, T> {
    judge: &'a F,
    findings: &'a [Finding],
    /// What it has said of the first findings.
    found: Vec<T>,
}

/// Returns the first offset of a leaf that doesn't lie before an offset of the input.
fn offset_in(leaf: &Leaf<'_>, in_input: usize) -> usize {
    let mut low = 0;
    let mut high = leaf.text.len();
    while low < high {
        let middle = low.midpoint(high);
        if leaf.in_input(middle) < in_input {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    leaf.text.ceil_char_boundary(low)
}

impl<F: Fn(&str, &[Range<usize>]) -> Vec<T>, T> Visitor for Reader<'_, F, T> {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        let end = leaf.in_input(leaf.text.len());
        let own = self.findings[self.found.len()..].iter().take_while(|finding| finding.span.start < end);
        let spans: Vec<_> = own
            .map(|finding| offset_in(leaf, finding.span.start)..offset_in(leaf, finding.span.end))
            .collect();
        if !spans.is_empty() {
            self.found.extend((self.judge)(leaf.text, &spans));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Slot, Slots};
    use crate::{Detector, Hints};

    #[test]
    fn each_token_has_the_slot_of_its_own_string() {
        let token = "<PERSON_0123456789abcdef>";
        let query = format!("SELECT \"é\"\nFROM people WHERE mail = 'a@x.org' AND last_name = '{token}'");
        let file = json!({ "name": token, "rows": format!("id,name\n1,{token}\n") }).to_string();
        let json = json!([token, query, file]).to_string().into_bytes();
        let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
        let slots = Slots::new(&json, &findings);
        let found: Vec<_> = findings.iter().map(|finding| slots.of(finding)).collect();
        let in_sql = Slot::SqlString('\'');
        assert_eq!(found, [Slot::Plain, in_sql, in_sql, Slot::Plain, Slot::Cell(',')]);
    }

    #[test]
    fn a_file_of_one_column_is_a_table_by_its_name() {
        for (path, slot) in [("a.csv", Slot::Cell(',')), ("a.txt", Slot::Plain)] {
            let content = "label\n<LOCATION_0123456789abcdef>\n";
            let json = json!({ "path": path, "content": content }).to_string().into_bytes();
            let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
            assert_eq!(Slots::new(&json, &findings).of(&findings[0]), slot);
        }
    }

    #[test]
    fn a_piece_of_an_edit_is_written_in_the_format_of_its_file() {
        for (path, piece, value, written) in [
            ("a.csv", "\"§\"", "2 \"Mill\" Road\nCork", Some("2 \"\"Mill\"\" Road\nCork")),
            ("a.tsv", "\"§\"", "Bob \"B\" Tammen", None),
            ("a.xml", "ship=\"§\"", "Rose & \"Crown\"", Some("Rose &amp; &quot;Crown&quot;")),
            ("a.html", "title=\"Ann's friend §\"", "Rose & Crown", Some("Rose &amp; Crown")),
            ("web.config", "key='Pw' value='§'", "a&'b", Some("a&amp;&#39;b")),
            ("a.html", "const name = \"§\";", "Rose & Crown", Some("Rose & Crown")),
            ("a.sh", "Dear §", "O'Rourke", None),
            ("site/Web.config", "Password §", "a&b", Some("a&amp;b")),
            ("linux.config", "Password §", "a&b", Some("a&b")),
            ("a.sql", "1,'§');", "O'Rourke", None),
            ("a.sql", "1,'§');", "Rourke, Ann", Some("Rourke, Ann")),
            ("a.py", "add(1,'§')", "O'Rourke", None),
            ("a.py", "1,\"§\"", "Bob \"B\"", Some("Bob \\\"B\\\"")),
        ] {
            let piece = piece.replace('§', "<PERSON_0123456789abcdef>");
            let edits = json!([{ "oldText": "TBD", "newText": piece }]);
            let json = json!({ "path": path, "edits": edits }).to_string().into_bytes();
            let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
            let slot = Slots::new(&json, &findings).of(&findings[0]);
            assert_eq!(slot.write(value).as_deref(), written, "{piece} in {path}: {slot:?}");
        }
    }

    #[test]
    fn a_quoted_cell_in_an_edits_old_text_keeps_its_backslash() {
        let piece = "\"CN=<PERSON_0123456789abcdef>,OU=Users,DC=acme\"";
        let edits = json!([{ "oldText": piece, "newText": piece }]);
        let json = json!({ "path": "a.csv", "edits": edits }).to_string().into_bytes();
        let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
        let slots = Slots::new(&json, &findings);
        let written =
            Vec::from_iter(findings.iter().filter_map(|token| slots.of(token).write("Kamau\\, Ann")));
        assert_eq!(written, ["Kamau\\, Ann"; 2]);
    }

    #[test]
    fn a_step_of_a_pipeline_and_a_line_of_a_crontab_are_commands() {
        for content in
            ["steps:\n  - run: mysql -u root -p§ shop\n", "0 1 * * * mysqldump -u root --password=§ shop\n"]
        {
            let json = json!({ "content": content.replace('§', "<PASSWORD_0123456789abcdef>") })
                .to_string()
                .into_bytes();
            let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
            assert_eq!(Slots::new(&json, &findings).of(&findings[0]), Slot::Command, "{content}");
        }
    }

    #[test]
    fn a_dollar_is_expanded_in_a_script_a_here_document_and_a_makefile() {
        for (path, content, written, is_expanded) in [
            ("a.txt", "cat <<EOF\nPW='§'\nEOF\n", "Xy$9p", true),
            ("a.sh", "cat <<'EOF'\nPW=\"§\"\nEOF\n", "Xy$9p", false),
            ("a.sh", "cat <<EOF\nok\nEOF\nPW='§'\n", "Xy$9p", false),
            ("a.sh", "psql \"password=§\"\n", "Xy$9p", true),
            ("a.sh", "psql \"password=§\"\n", "Xy\\$9p", false),
            ("db/Makefile", "db:\n\tPW='§' psql\n", "Xy$9p", true),
            ("db/Makefile", "PW = §\n", "Xy$$9p", false),
            ("a.py", "login(\"§\")\n", "Xy$9p", false),
            ("build.gradle", "def pw = \"§\"\n", "Xy$9p", true),
            ("build.gradle", "def pw = '§'\n", "Xy$9p", false),
            ("Dockerfile", "FROM x\nENV DB_PASSWORD §\n", "Xy$9p", true),
            ("a.php", "<?php\ndefine(\"DB_PASSWORD\", \"§\");\n", "Xy$9p", true),
            ("a.dart", "var pw = '§';\n", "Xy$9p", true),
        ] {
            let content = content.replace('§', "<PASSWORD_0123456789abcdef>");
            let json = json!({ "path": path, "content": content }).to_string().into_bytes();
            let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
            assert_eq!(Slots::new(&json, &findings).expands(&findings[0], written), is_expanded, "{content}");
        }
    }

    #[test]
    fn the_files_that_are_written_back_keep_their_slots() {
        for file in [
            "DEBUG=false\r\nADMIN=marit@post.example\r\nDB_PASSWORD=Wint3r\\Otter\r\n",
            "https://shop.example/leave?email=marit%2Bnews%40post.example&x=1",
            "INSERT INTO people (last_name) VALUES ('O''Renner');",
            "<password>Wint3r&amp;Otter</password>",
            "last_name,address,plan\nRenner,Elm Rd 7, Leeds,gold\n",
            "db:\n  password: 'Wint3r''Otter'\n",
            "postgres://app:Wint3r@Otter@db/crm",
        ] {
            let slots_in = |json: &[u8]| {
                let findings = Detector::builtin().scan(json, &Hints::default()).unwrap();
                let slots = Slots::new(json, &findings);
                let found: Vec<_> = findings.iter().map(|finding| slots.of(finding)).collect();
                (found, crate::splice(json, &findings, |_| Some("<PERSON_0123456789abcdef>".into())))
            };
            let (read, masked) = slots_in(json!({ "text": file }).to_string().as_bytes());
            assert!(!read.is_empty() && !read.contains(&Slot::Plain), "{file}: {read:?}");
            assert_eq!(slots_in(&masked).0, read, "{file}");
        }
    }
}
