//! What the elements of HTML mean for a page's structure.

use super::tokens::Attribute;

/// The longest name in [`Kind::of`].
const MAX_NAME_BYTES: usize = 10;

/// What a node of the tree is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Text,
    Cdata,
    /// An element that isn't HTML's, so that its name says what it holds.
    Data,
    Table,
    RowGroup,
    Row,
    Cell,
    HeaderCell,
    List,
    Item,
    Term,
    Definition,
    Label,
    Input,
    /// A form's control that has content.
    Control,
    Title,
    /// A block that is about one thing.
    Section,
    Block,
    Inline,
    Break,
    /// Any other element without an end tag.
    Void,
    /// A script or style sheet.
    Raw,
}

impl Kind {
    /// Returns the kind of an element. A name in mixed case, such as `Table`, is XML's or a component's.
    pub(super) fn of(name: &str) -> Self {
        let mut buffer = [0; MAX_NAME_BYTES];
        let Some(lower) = buffer.get_mut(..name.len()) else { return Self::Data };
        lower.copy_from_slice(name.as_bytes());
        if !lower.iter().any(u8::is_ascii_lowercase) {
            lower.make_ascii_lowercase();
        }
        match &*lower {
            b"table" => Self::Table,
            b"thead" | b"tbody" | b"tfoot" => Self::RowGroup,
            b"tr" => Self::Row,
            b"td" => Self::Cell,
            b"th" => Self::HeaderCell,
            b"ul" | b"ol" | b"dl" => Self::List,
            b"li" | b"p" | b"option" => Self::Item,
            b"dt" => Self::Term,
            b"dd" => Self::Definition,
            b"label" => Self::Label,
            b"input" => Self::Input,
            b"textarea" | b"select" | b"button" => Self::Control,
            b"title" | b"caption" | b"legend" | b"summary" | [b'h', b'1'..=b'6'] => Self::Title,
            b"html" | b"head" | b"body" | b"main" | b"article" | b"section" | b"form" => Self::Section,
            b"header" | b"footer" | b"nav" | b"aside" | b"dialog" | b"iframe" => Self::Section,
            b"div" | b"pre" | b"blockquote" | b"center" | b"fieldset" | b"details" => Self::Block,
            b"figure" | b"figcaption" | b"colgroup" | b"optgroup" | b"noscript" | b"slot" => Self::Block,
            b"a" | b"b" | b"i" | b"u" | b"em" | b"strong" | b"span" | b"font" | b"small" => Self::Inline,
            b"code" | b"tt" | b"kbd" | b"samp" | b"mark" | b"abbr" | b"cite" | b"time" => Self::Inline,
            b"sub" | b"sup" | b"ins" | b"del" | b"big" | b"nobr" | b"bdi" => Self::Inline,
            b"br" | b"hr" => Self::Break,
            b"img" | b"meta" | b"link" | b"wbr" => Self::Void,
            b"script" | b"style" => Self::Raw,
            _ => Self::Data,
        }
    }

    /// In HTML, terms and definitions have no names. One that has is XML's, as PowerShell's `<DT N="BirthDate">` is.
    pub(super) fn with_attributes(self, attributes: &[Attribute<'_>]) -> Self {
        let is_named = || attributes.iter().any(|attribute| matches!(attribute.name, "name" | "N"));
        if matches!(self, Self::Term | Self::Definition) && is_named() { Self::Data } else { self }
    }

    /// Gives a `div` or a `span` the kind of its role in a table. Source: WAI-ARIA 1.2.
    pub(super) fn with_role(self, text: &str, attributes: &[Attribute<'_>]) -> Self {
        if !matches!(self, Self::Block | Self::Inline) {
            return self;
        }
        let role = attributes.iter().find(|attribute| attribute.name == "role");
        match role.map(|role| &text[role.value.clone()]) {
            Some("table" | "grid" | "treegrid") => Self::Table,
            Some("rowgroup") => Self::RowGroup,
            Some("row") => Self::Row,
            Some("cell" | "gridcell") => Self::Cell,
            Some("columnheader" | "rowheader") => Self::HeaderCell,
            _ => self,
        }
    }

    pub(super) fn is_text(self) -> bool {
        matches!(self, Self::Text | Self::Cdata)
    }

    pub(super) fn is_cell(self) -> bool {
        matches!(self, Self::Cell | Self::HeaderCell)
    }

    pub(super) fn is_void(self) -> bool {
        matches!(self, Self::Input | Self::Break | Self::Void)
    }

    /// Returns whether its start tag alone commonly stands between two texts.
    pub(super) fn separates_texts(self) -> bool {
        self.is_cell() || matches!(self, Self::Break | Self::Row | Self::Item | Self::Term | Self::Definition)
    }

    /// Returns whether its start tag ends an open element whose end tag was omitted.
    pub(super) fn ends(self, open: Self) -> bool {
        match self {
            Self::Cell | Self::HeaderCell => open.is_cell(),
            Self::Row => open.is_cell() || open == Self::Row,
            Self::RowGroup => open.is_cell() || matches!(open, Self::Row | Self::RowGroup),
            Self::Term | Self::Definition => matches!(open, Self::Term | Self::Definition),
            Self::Item => open == Self::Item,
            _ => false,
        }
    }

    /// Returns whether its start tag can end anything outside an open element.
    pub(super) fn reaches_beyond(self, open: Self) -> bool {
        match self {
            Self::Cell | Self::HeaderCell | Self::Row | Self::RowGroup => open != Self::Table,
            Self::Term | Self::Definition | Self::Item => {
                !open.is_cell() && !matches!(open, Self::List | Self::Control | Self::Data)
            }
            _ => false,
        }
    }
}
