//! The names that formats and APIs give to the members of their own structures: pairs, wrappers and tables.

use std::sync::LazyLock;

use crate::{
    keys::trie::{Trie, is_separator},
    rule::list,
};

/// Whole names, which match in any case and with any separators.
const NAMES: [(Uses, &str); 18] = [
    (
        Uses::LABEL,
        "name|key|k|label|field|field id|question|variable|parameter|param|attribute|property|setting|column|itemprop|header|loc|\
         attr|attribute code|col|col name|changed field|field changed|changed column|modified field|question id|question text|question title",
    ),
    (
        Uses::KIND,
        "type|typ|kind|system|path|title|id|ref|document type|doc type|id type|id number type|identifier type|identification type|\
         identity type|identity document type|contact type|contact method|channel",
    ),
    (
        Uses::VALUE,
        "value|values|val|v|answer|answers|answer text|response text|from string|to string|value string|value date|value text|\
         value str|value num|value number|value int|attribute text|attribute date|field data|sample|samples|sample value|sample values|\
         example values|top values|most common vals|contact detail",
    ),
    (Uses::TEXT, "text|content|input|response|expected|actual|data"),
    (
        Uses::VALUE.and(Uses::TYPED),
        "string value|integer value|int value|long value|timestamp value|varchar value|plain text|number long|number int",
    ),
    (Uses::INNER, "date|start|string|full|freeform|one line|single line"),
    (Uses::INNER.and(Uses::TEXT), "old|new|from|to|before|after|previous|current"),
    (
        Uses::OUTER_RECORD,
        "map value|array value|node|attributes|properties|record|entry|source|fields|row|data|pty|translations|i18n|localized",
    ),
    (Uses::OUTER_LIST, "rich text|title|edges|nodes|elements|data"),
    (
        Uses::HEADINGS,
        "columns|cols|column names|fields|field names|header|headers|headings|schema|keys|description|meta|metadata|column info|\
         column metadata|column headers|row type",
    ),
    (Uses::ROWS.and(Uses::OUTER_LIST), "rows|records|results|result|data array|data rows|rowset"),
    (Uses::ROWS.and(Uses::CELLS), "values|row|data|column values"),
    (Uses::CELLS, "f|c|cells"),
    (Uses::DATA, "data|string data"),
    (Uses::NAMES, "required|enum|dependent required|dependencies"),
    (
        Uses::OF_THING,
        "price|unit price|cost|sku|stock|quantity|qty|brand|category|isbn|ean|upc|color|colour|model|size|version|license",
    ),
    (Uses::ITEMS, "item|items|list|table"),
    (
        Uses::CONTACT,
        "contact|contact info|contact details|person|profile|identifiers|identity|personal|personal info|personal details|personal data",
    ),
];
/// The first words of pairs such as `ParameterKey` and `ParameterValue`.
const PAIRS: &str = "parameter|param|attribute|attr|property|prop|field|custom field|option|setting|config|meta|tag|output|variable|var|\
    env|header|column|claim";
/// The first words of values such as `old_value`.
const VALUES: &str = "str|text|number|date|old|new|default|current|previous|display|formatted|raw|scalar|effective|user entered|\
    rejected|invalid|attempted|input|original|before|after|from|to|contact|id|identifier|doc|document";

/// The number of a word is the bits of its uses.
static TRIE: LazyLock<Trie> = LazyLock::new(|| {
    let mut trie = Trie::default();
    let mut add = |name: &str, uses: Uses| *trie.entry(name.as_bytes()) |= uses.0;
    for (uses, names) in NAMES {
        list(names).for_each(|name| add(name, uses));
    }
    for word in list(PAIRS) {
        list("name|key|label").for_each(|ending| add(&format!("{word} {ending}"), Uses::LABEL));
    }
    for word in list(PAIRS).chain(list(VALUES)) {
        list("value|val").for_each(|ending| add(&format!("{word} {ending}"), Uses::VALUE));
    }
    trie
});

/// What a member may be for. Most names have no use, and some have several.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Uses(u16);

impl Uses {
    /// Its value is the key of a pair, or a column's heading.
    pub const LABEL: Self = Self(1);
    /// Its value says what kind of thing the record is, and may stand in for a label.
    pub const KIND: Self = Self(1 << 1);
    /// The value of a pair or a wrapper.
    pub const VALUE: Self = Self(1 << 2);
    /// The same, or else prose about the key.
    pub const TEXT: Self = Self(1 << 3);
    /// The value of a wrapper, whatever the wrapper's key is.
    pub const TYPED: Self = Self(1 << 4);
    /// The value of a wrapper, and of a pair only if it is also a text.
    pub const INNER: Self = Self(1 << 5);
    /// A record that only encloses what the key above it names.
    pub const OUTER_RECORD: Self = Self(1 << 6);
    /// A list that does.
    pub const OUTER_LIST: Self = Self(1 << 7);
    /// The headings of a table.
    pub const HEADINGS: Self = Self(1 << 8);
    /// Its rows.
    pub const ROWS: Self = Self(1 << 9);
    /// The cells of a row that is a record.
    pub const CELLS: Self = Self(1 << 10);
    /// What a Kubernetes Secret keeps its values in.
    pub const DATA: Self = Self(1 << 11);
    /// Its lists are of the names of fields, as in JSON Schema.
    pub const NAMES: Self = Self(1 << 12);
    /// Products and packages have it, and people don't.
    pub const OF_THING: Self = Self(1 << 13);
    /// It says nothing about what it holds, though the word names a thing.
    pub const ITEMS: Self = Self(1 << 14);
    /// It holds the addresses and numbers of the record around it.
    pub const CONTACT: Self = Self(1 << 15);

    /// Returns the uses of both.
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns whether it has any of these uses.
    pub fn has(self, uses: Self) -> bool {
        self.0 & uses.0 != 0
    }

    /// Returns the uses of a name.
    #[inline]
    pub fn of(name: &str) -> Self {
        let mut uses = match name {
            // DynamoDB's types, and the text of an element that has attributes.
            "S" | "N" | "B" | "SS" | "NS" | "#text" | "_text" | "_" | "$" | "$t" => {
                return Self::VALUE.and(Self::TYPED);
            }
            "M" => return Self::OUTER_RECORD,
            "L" => return Self::OUTER_LIST,
            _ => Self::default(),
        };
        let name = name.as_bytes();
        TRIE.endings(name, |bits, start| {
            if name[..start].iter().rev().all(|byte| is_separator(*byte)) {
                uses = Self(u16::try_from(bits).unwrap_or_default());
            }
        });
        uses
    }
}
