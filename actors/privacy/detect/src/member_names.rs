//! The names that formats and APIs give to the members of their own structures: pairs, wrappers and tables.

/// No longer name is listed.
const MAX_LETTERS: usize = 20;

/// What a member may be for. Most names have no use, and some have several.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Uses(u16);

impl Uses {
    /// Its value is the key of a pair, or a column's heading.
    pub(crate) const LABEL: Self = Self(1);
    /// Its value says what kind of thing the record is, and may stand in for a label.
    pub(crate) const KIND: Self = Self(1 << 1);
    /// The value of a pair or a wrapper.
    pub(crate) const VALUE: Self = Self(1 << 2);
    /// The same, or else prose about the key.
    pub(crate) const TEXT: Self = Self(1 << 3);
    /// The value of a wrapper, whatever the wrapper's key is.
    pub(crate) const TYPED: Self = Self(1 << 4);
    /// The value of a wrapper, but not of a pair.
    pub(crate) const INNER: Self = Self(1 << 5);
    /// A record that only encloses what the key above it names.
    pub(crate) const OUTER_RECORD: Self = Self(1 << 6);
    /// A list that does.
    pub(crate) const OUTER_LIST: Self = Self(1 << 7);
    pub(crate) const HEADINGS: Self = Self(1 << 8);
    pub(crate) const ROWS: Self = Self(1 << 9);
    /// The cells of a row that is a record.
    pub(crate) const CELLS: Self = Self(1 << 10);
    /// What a Kubernetes Secret keeps its values in.
    pub(crate) const DATA: Self = Self(1 << 11);
    /// Its lists are of the names of fields, as in JSON Schema.
    pub(crate) const NAMES: Self = Self(1 << 12);
    /// Products and packages have it, and people don't.
    pub(crate) const OF_THING: Self = Self(1 << 13);
    /// It says nothing about what it holds, though the word names a thing.
    pub(crate) const ITEMS: Self = Self(1 << 14);
    /// It holds the addresses and numbers of the record around it.
    pub(crate) const CONTACT: Self = Self(1 << 15);

    pub(crate) const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns whether it has any of these uses.
    pub(crate) fn has(self, uses: Self) -> bool {
        self.0 & uses.0 != 0
    }

    /// Reads a name without its case and separators.
    pub(crate) fn of(name: &str) -> Self {
        match name {
            // DynamoDB's types, and the text of an element that has attributes.
            "S" | "N" | "B" | "SS" | "NS" | "#text" | "_text" | "_" | "$" | "$t" => {
                return Self::VALUE.and(Self::TYPED);
            }
            "M" => return Self::OUTER_RECORD,
            "L" => return Self::OUTER_LIST,
            _ if name.len() > MAX_LETTERS || name.ends_with("url") => return Self::default(),
            _ => {}
        }
        let mut letters = [0; MAX_LETTERS];
        let mut length = 0;
        for byte in name.bytes().filter(|byte| !matches!(byte, b'_' | b'-' | b' ' | b'@' | b'$')) {
            letters[length] = byte.to_ascii_lowercase();
            length += 1;
        }
        Self::of_letters(&letters[..length])
    }

    #[rustfmt::skip]
    fn of_letters(name: &[u8]) -> Self {
        match name {
            b"name" | b"key" | b"k" | b"label" | b"field" | b"fieldid" | b"question" | b"variable" | b"parameter" | b"param" | b"attribute"
            | b"property" | b"setting" | b"column" | b"itemprop" => Self::LABEL,
            b"header" => Self::LABEL.and(Self::HEADINGS),
            b"type" | b"kind" | b"system" | b"path" => Self::KIND,
            b"title" => Self::KIND.and(Self::OUTER_LIST),
            b"value" | b"val" | b"v" | b"answer" | b"answers" | b"fromstring" | b"tostring" | b"valuestring" | b"valuedate" => Self::VALUE,
            b"values" => Self::VALUE.and(Self::ROWS).and(Self::CELLS),
            b"text" | b"content" => Self::TEXT,
            b"stringvalue" | b"integervalue" | b"intvalue" | b"longvalue" | b"timestampvalue" | b"varcharvalue" | b"plaintext"
            | b"numberlong" | b"numberint" => Self::VALUE.and(Self::TYPED),
            b"date" | b"start" | b"string" | b"old" | b"new" | b"from" | b"to" | b"before" | b"after" | b"previous" | b"current" => Self::INNER,
            b"mapvalue" | b"arrayvalue" | b"node" | b"attributes" | b"properties" | b"record" | b"entry" | b"source" => Self::OUTER_RECORD,
            b"richtext" | b"edges" | b"nodes" | b"elements" => Self::OUTER_LIST,
            b"fields" => Self::HEADINGS.and(Self::OUTER_RECORD),
            b"columns" | b"cols" | b"columnnames" | b"fieldnames" | b"headers" | b"headings" | b"schema" | b"keys" | b"description" | b"meta"
            | b"metadata" | b"columninfo" | b"columnmetadata" | b"columnheaders" | b"rowtype" => Self::HEADINGS,
            b"rows" | b"records" | b"results" | b"result" | b"dataarray" | b"datarows" | b"rowset" => Self::ROWS.and(Self::OUTER_LIST),
            b"row" => Self::ROWS.and(Self::CELLS).and(Self::OUTER_RECORD),
            b"data" => Self::ROWS.and(Self::CELLS).and(Self::DATA).and(Self::OUTER_RECORD).and(Self::OUTER_LIST),
            b"f" | b"c" | b"cells" => Self::CELLS,
            b"stringdata" => Self::DATA,
            b"required" | b"enum" | b"dependentrequired" | b"dependencies" => Self::NAMES,
            b"price" | b"unitprice" | b"cost" | b"sku" | b"stock" | b"instock" | b"quantity" | b"qty" | b"brand" | b"category" | b"isbn" | b"ean"
            | b"upc" | b"color" | b"colour" | b"model" | b"size" | b"version" | b"license" => Self::OF_THING,
            b"contact" | b"contactinfo" | b"contactdetails" => Self::CONTACT,
            b"item" | b"items" | b"list" | b"table" => Self::ITEMS,
            _ => Self::of_compound(name),
        }
    }

    /// Reads `ParameterKey`, `option_name` and `old_value`.
    #[rustfmt::skip]
    fn of_compound(name: &[u8]) -> Self {
        let is_of_pair = |word: &[u8]| matches!(
            word,
            b"parameter" | b"param" | b"attribute" | b"attr" | b"property" | b"prop" | b"field" | b"customfield" | b"option" | b"setting"
            | b"config" | b"meta" | b"tag" | b"output" | b"variable" | b"var" | b"env" | b"header" | b"column" | b"claim"
        );
        let is_of_value = |word: &[u8]| matches!(
            word,
            b"str" | b"text" | b"number" | b"date" | b"old" | b"new" | b"default" | b"current" | b"previous" | b"display" | b"formatted" | b"raw"
            | b"scalar" | b"effective" | b"userentered"
        );
        if [&b"name"[..], b"key", b"label"].iter().any(|ending| name.strip_suffix(*ending).is_some_and(is_of_pair)) {
            Self::LABEL
        } else if name.strip_suffix(b"value").is_some_and(|word| is_of_pair(word) || is_of_value(word)) {
            Self::VALUE
        } else {
            Self::default()
        }
    }
}
