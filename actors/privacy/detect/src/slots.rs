//! Says what surrounds each finding in its string: a cell, a string of SQL, a URL.

use std::{cell::OnceCell, collections::HashSet};

use aesp_data_types::keys::Keys;
use aesp_decode::json::{Leaf, Visitor, walk};
use aesp_records::Slot;
use serde_json::Value;

use crate::{Detector, Error, Finding, Place, as_scanned};

/// The arguments in which tools that edit files take the new text.
const NEW_TEXTS: [&str; 4] = ["/newText", "/new_text", "/new_string", "/new_str"];
const OLD_TEXTS: [&str; 4] = ["/oldText", "/old_text", "/old_string", "/old_str"];
const PATHS: [&str; 2] = ["path", "file_path"];

/// The slots of a document's findings. The document is read when the first one is needed.
pub struct Slots<'a> {
    json: &'a [u8],
    findings: &'a [Finding],
    found: OnceCell<Vec<Slot>>,
    /// The values in the old texts of edits, with the names of their slots.
    replaced: OnceCell<HashSet<(&'a str, &'static str)>>,
    /// The slot that the name of the edited file suggests.
    by_path: OnceCell<Slot>,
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
            by_path: OnceCell::new(),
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
        let index = self.findings.partition_point(|other| other.span.start < finding.span.start);
        let slot = self.found.get_or_init(|| self.read()).get(index).copied().unwrap_or(Slot::Plain);
        let is_new_piece = slot == Slot::Plain && finding.depth == 1 && is_in(&NEW_TEXTS, finding);
        let by_path = || *self.by_path.get_or_init(|| self.by_path());
        // A table of one column has no delimiter that shows its format.
        let is_in_column =
            slot == Slot::Plain && finding.pointer == "/content" && matches!(by_path(), Slot::InCell(_));
        if is_in_column || (is_new_piece && !self.is_replaced(finding, slot)) { by_path() } else { slot }
    }

    fn by_path(&self) -> Slot {
        let arguments: Value = serde_json::from_slice(self.json).unwrap_or_default();
        PATHS.iter().find_map(|name| arguments[name].as_str()).map_or(Slot::Plain, Slot::in_file)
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

    fn read(&self) -> Vec<Slot> {
        let mut reader = Reader {
            keys: &Detector::builtin().rules.builtin.keys,
            findings: self.findings,
            slots: Vec::new(),
        };
        // Plain text is malformed as JSON.
        let _ = walk(self.json, &mut reader, &mut ());
        reader.slots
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

struct Reader<'a> {
    keys: &'a Keys,
    findings: &'a [Finding],
    /// Those of the first findings.
    slots: Vec<Slot>,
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

impl Visitor for Reader<'_> {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        let end = leaf.in_input(leaf.text.len());
        let own = self.findings[self.slots.len()..].iter().take_while(|finding| finding.span.start < end);
        let spans: Vec<_> = own
            .map(|finding| offset_in(leaf, finding.span.start)..offset_in(leaf, finding.span.end))
            .collect();
        match &spans[..] {
            [] => {}
            [whole] if whole.len() == leaf.text.len() => self.slots.push(Slot::Plain),
            _ => self.slots.extend(aesp_records::slots(leaf.text, &spans, self.keys)),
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
        for (path, slot) in [("a.csv", Slot::InCell(',')), ("a.txt", Slot::Plain)] {
            let content = "label\n<LOCATION_0123456789abcdef>\n";
            let json = json!({ "path": path, "content": content }).to_string().into_bytes();
            let findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
            assert_eq!(Slots::new(&json, &findings).of(&findings[0]), slot);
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
