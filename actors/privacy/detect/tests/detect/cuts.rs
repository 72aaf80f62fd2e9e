//! Each person's values are one record, in a whole text and wherever `head` or `tail` cuts it.

use std::{collections::BTreeSet, ops::Range};

use serde_json::json;

use super::rendering::{Damage, FORMATS, Field, Person};
use aesp_detect::{Detector, Hints};

const NAMES: [[&str; 2]; 4] =
    [["Marit", "Oldenkamp"], ["Tobias", "Kelberg"], ["Ilse", "Lomberg"], ["Daris", "Murberg"]];

/// A text that lists people. In `entry`, `@n` is a person's number, and `@f`, `@l`, `@e` and `@d` are her values.
struct Listing {
    before: &'static str,
    entry: &'static str,
    between: &'static str,
    after: &'static str,
}

const fn lines(entry: &'static str) -> Listing {
    Listing { before: "", entry, between: "\n", after: "\n" }
}

const fn list(entry: &'static str) -> Listing {
    Listing { before: "[\n", entry, between: ",\n", after: "\n]\n" }
}

#[rustfmt::skip]
const LISTINGS: [Listing; 32] = [
    list("  {\n    \"first_name\": \"@f\",\n    \"last_name\": \"@l\",\n    \"email\": \"@e\",\n    \"dob\": \"@d\"\n  }"),
    list("\t{\r\n\t\t\"id\": @n,\r\n\t\t\"last_name\": \"@l\",\r\n\t\t\"email\": \"@e\",\r\n\t\t\"dob\": \"@d\"\r\n\t}"),
    list("  {\n    \"last_name\": \"@l\",\n    \"contact\": {\n      \"email\": \"@e\"\n    },\n    \"orders\": [\n      {\n        \"id\": 7\n      }\n    ],\n    \"dob\": \"@d\"\n  }"),
    Listing { before: "[{\n", between: "\n}, {\n", after: "\n}]", ..lines("  \"last_name\": \"@l\",\n  \"email\": \"@e\",\n  \"dob\": \"@d\"") },
    Listing { before: "{\n", after: "\n}", ..list("  \"u@n\": {\n    \"last_name\": \"@l\",\n    \"email\": \"@e\",\n    \"dob\": \"@d\"\n  }") },
    Listing { before: "[", between: ",\n ", after: "]", ..lines("{'dob': '@d',\n  'email': '@e',\n  'last_name': '@l'}") },
    list("  {\n    last_name: '@l',\n    email: '@e',\n    dob: '@d'\n  }"),
    lines("{\n  \"last_name\": \"@l\",\n  \"email\": \"@e\",\n  \"dob\": \"@d\"\n}"),
    Listing { before: "{\n \"people\": [\n", after: "\n ]\n}", ..list("  {\n   \"last_name\": \"@l\",\n   \"orders\": [\n    {\n     \"last_name\": null\n    }\n   ],\n   \"email\": \"@e\",\n   \"dob\": \"@d\"\n  }") },
    list("    User {\n        last_name: \"@l\",\n        email: \"@e\",\n        dob: \"@d\",\n    }"),
    lines("- last_name: @l\n  orders:\n  - id: 7\n    total: 3\n  email: @e\n  dob: @d"),
    lines("update c set last_name = '@l', email = '@e', dob = '@d' where id = @n"),
    Listing { before: "function seed() {\n", after: "\n}", ..lines("  const u@n = new User();\n  u@n.lastName = \"@l\";\n  u@n.email = \"@e\";") },
    lines("- last_name: @l\n  email: @e\n  dob: @d"),
    lines("u@n:\n  last_name: @l\n  email: @e\n  dob: @d"),
    lines("---\nlast_name: @l\nemail: @e\ndob: @d"),
    lines("Last name: @l\nEmail: @e\nDOB: @d\n"),
    lines("## Customer @n\n- Last name: @l\n- Email: @e\n- DOB: @d\n"),
    lines("-[ RECORD @n ]-----\nlast_name | @l\nemail     | @e\ndob       | @d"),
    lines("*************************** @n. row ***************************\nlast_name: @l\n    email: @e\n      dob: @d"),
    Listing { before: "<people>\n", after: "\n</people>", ..lines("  <person>\n    <last_name>@l</last_name>\n    <email>@e</email>\n    <dob>@d</dob>\n  </person>") },
    lines("## Customer @n\n\n| Field | Value |\n|---|---|\n| last_name | @l |\n| email | @e |\n| dob | @d |\n"),
    lines("## Customer @n\n\n| Field | Value |\n|---|---|\n| last_name | @l |\n| email | @e |\n\n### More\n\n| Field | Value |\n|---|---|\n| dob | @d |\n"),
    lines("| Field | Value |\n|---|---|\n| id | @n |\n| email | @e |\n| last_name | @l |\n"),
    lines("**Customer @n**\n\n| Last name | @l |\n|---|---|\n| Email | @e |\n| DOB | @d |\n"),
    lines("+-----------+-------------------+\n| Field     | Value             |\n+-----------+-------------------+\n| last_name | @l |\n| email     | @e |\n+-----------+-------------------+"),
    lines("Field,Value\nlast_name,@l\nemail,@e\ndob,@d\n"),
    lines("<table>\n<tr><th>Last name</th><td>@l</td></tr>\n<tr><th>Email</th><td>@e</td></tr>\n<tr><th>DOB</th><td>@d</td></tr>\n</table>"),
    lines("UPDATE c SET last_name = '@l', email = '@e', dob = '@d' WHERE id=@n;"),
    lines("UPDATE c\nSET last_name = '@l',\n    dob = '@d'\nWHERE email = '@e';"),
    lines("UPDATE c\nSET\n  last_name='@l'\nWHERE email='@e'\nAND dob='@d';"),
    lines("user = User()\nuser.last_name = \"@l\"\nuser.email = \"@e\"\nuser.dob = \"@d\"\nuser.save()"),
];

fn people() -> Vec<Person> {
    let person = |(number, [first_name, last_name]): (usize, [&str; 2])| Person {
        first_name: first_name.into(),
        last_name: last_name.into(),
        street: format!("{}1 Mill Lane", number + 1),
        zip: format!("1446{number}"),
        email: format!("box{number}@post.example"),
        dob: format!("198{number}-03-1{number}"),
    };
    NAMES.into_iter().enumerate().map(person).collect()
}

/// An ASCII text, and the bytes of each person's entry.
struct Text {
    content: String,
    entries: Vec<Range<usize>>,
}

impl Text {
    fn of_listing(listing: &Listing) -> Self {
        let mut content = String::from(listing.before);
        let mut entries = Vec::new();
        for (number, person) in people().iter().enumerate() {
            content += if number > 0 { listing.between } else { "" };
            let entry = listing.entry.replace("@n", &(number + 1).to_string());
            let entry = entry.replace("@f", &person.first_name).replace("@l", &person.last_name);
            let entry = entry.replace("@d", &person.dob).replace("@e", &person.email);
            entries.push(content.len()..content.len() + entry.len());
            content += &entry;
        }
        Self { content: content + listing.after, entries }
    }

    /// Returns the people whose findings in a part aren't one record of their own. Of those who are cut, nothing is asked.
    fn misread(&self, part: Range<usize>) -> Vec<usize> {
        let json = json!({ "text": &self.content[part.clone()] }).to_string();
        let findings = Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap();
        let is_misread = |number: &usize| {
            let entry = &self.entries[*number];
            let (own, others): (Vec<_>, Vec<_>) =
                findings.iter().partition(|finding| entry.contains(&(part.start + finding.start)));
            let records = BTreeSet::from_iter(own.iter().map(|finding| finding.record));
            let is_whole = part.start <= entry.start && entry.end <= part.end;
            is_whole && (records.len() != 1 || others.iter().any(|other| records.contains(&other.record)))
        };
        (0..self.entries.len()).filter(is_misread).collect()
    }

    /// Describes the cuts between lines after which somebody is misread.
    fn faults(&self) -> Option<String> {
        let length = self.content.len();
        let cuts = self.content.match_indices('\n').map(|(at, _)| at + 1);
        let parts = cuts.flat_map(|cut| [0..cut, cut..length]).chain(std::iter::once(0..length));
        let faults: Vec<_> = parts.filter(|part| !self.misread(part.clone()).is_empty()).collect();
        let first = faults.first()?.clone();
        let people = self.misread(first.clone());
        Some(format!("{faults:?} of {length}; in the first, {people:?}: {:.200?}", &self.content[first]))
    }
}

#[test]
fn every_whole_entry_of_a_listing_is_one_record() {
    let faults = Vec::from_iter(LISTINGS.iter().filter_map(|listing| Text::of_listing(listing).faults()));
    assert!(faults.is_empty(), "{}", faults.join("\n\n"));
}

#[test]
fn a_key_that_repeats_begins_a_record() {
    let entry = "| id | @n |\n| last_name | @l |\n| email | @e |\n| email | old.@e |";
    let text = Text::of_listing(&Listing { before: "| Field | Value |\n|---|---|\n", ..lines(entry) });
    assert_eq!(text.misread(0..text.content.len()), [0; 0]);
}

#[test]
fn a_list_of_objects_may_be_cut_at_any_byte() {
    let text = Text::of_listing(&LISTINGS[0]);
    let length = text.content.len();
    let parts = (0..length).flat_map(|cut| [0..cut, cut..length, cut..length.min(cut + length / 2)]);
    let faults = Vec::from_iter(parts.filter(|part| !text.misread(part.clone()).is_empty()));
    assert!(faults.is_empty(), "{faults:?}");
}

#[test]
fn every_whole_record_of_a_format_is_one_record() {
    let mut faults = Vec::new();
    for format in &FORMATS {
        let document = format.render(&people(), Damage::None);
        let entry = |own: &[Field]| own[0].span.start..own[own.len() - 1].span.end;
        let entries = document.fields.chunk_by(|one, next| one.person == next.person).map(entry).collect();
        let text = Text { content: document.text, entries };
        faults.extend(text.faults().map(|fault| format!("{}: {fault}", format.name)));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n\n"));
}
