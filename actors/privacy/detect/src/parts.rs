//! Says whose record each finding lies in.
//!
//! The first pass notes the containers that may be records. Which of them are depends on the findings: a list in a person's record holds her
//! details, unless its items are other people.

mod mailboxes;
mod outer_records;
mod relations;
mod shared_records;

use std::{cmp::Reverse, collections::BTreeMap, ops::Range};

use aesp_values::name_variants::is_form_of;

use self::mailboxes::Mailboxes;
pub(crate) use self::relations::Relation;
use crate::{Finding, REMEMBERED, REPEATED, TOKEN, one_person::Field};

/// A longer list is not of one person's addresses or cards.
const MAX_DETAILS: usize = 16;
/// A longer list of `contacts` is of other people.
const MAX_CONTACTS: usize = 6;
/// A longer name isn't compared, so that time stays linear.
const MAX_NAME_BYTES: usize = 128;
const ROOT: usize = 0;

/// A container, an item, a line of prose, or a third party's value. Offsets are the input's.
pub(crate) struct Part {
    /// Where its name begins.
    pub(crate) first: usize,
    pub(crate) span: Range<usize>,
    pub(crate) relation: Relation,
    /// Its place, if it is one of several of a kind.
    pub(crate) position: Option<usize>,
    pub(crate) is_record: bool,
    /// Whether it is a list that may be one column of a table.
    pub(crate) is_column: bool,
    /// Whether it is a value that holds a document, which then counts as the member of that name.
    pub(crate) is_cell: bool,
    /// Whether it is one of several people's records that have a key each: `buyer`, `seller`.
    pub(crate) is_party: bool,
    /// Whether it is outermost in a text.
    pub(crate) is_of_text: bool,
    /// Whether a reader has found it in a text, as a table's row.
    pub(crate) is_read: bool,
}

impl Part {
    pub(crate) fn line(span: Range<usize>) -> Self {
        Self {
            first: span.start,
            span,
            relation: Relation::None,
            position: Some(0),
            is_record: true,
            is_column: false,
            is_cell: false,
            is_party: false,
            is_of_text: true,
            is_read: false,
        }
    }

    pub(crate) fn cell(span: Range<usize>, relation: Relation, is_record: bool) -> Self {
        Self { relation, position: None, is_record, is_cell: true, ..Self::line(span) }
    }

    /// Returns whether another reading has given the same part.
    fn repeats(&self, other: &Self) -> bool {
        // A mailbox in a cell is read with the whole text, and again with its cell.
        let is_reread = self.is_of_text && other.is_of_text && self.is_record;
        let is_alike = (self.position == other.position || is_reread)
            && self.is_record == other.is_record
            && self.relation == other.relation;
        self.span == other.span && (other.is_cell || is_alike)
    }
}

/// What a part says about who it is about.
#[derive(Clone, Copy, Default)]
struct Person<'f> {
    is_known: bool,
    mail: Option<&'f str>,
    name: Option<&'f str>,
}

impl<'f> Person<'f> {
    fn of(finding: &'f Finding) -> Self {
        let value = finding.value.as_str();
        let type_name = finding.data_type.name.as_str();
        let is = |name: &str| {
            type_name == name
                || (type_name == TOKEN && value.get(1..).is_some_and(|token| token.starts_with(name)))
        };
        let mail = is("EMAIL_ADDRESS").then_some(value);
        // A mention, as in a greeting or an event's title, would make a whole mailbox or calendar one person's record.
        if matches!(finding.rule, REPEATED | REMEMBERED) && !finding.data_type.identifies {
            return Self::default();
        }
        let name = (is("PERSON") && value.len() <= MAX_NAME_BYTES).then_some(value);
        let is_known = finding.data_type.identifies
            || mail.or(name).is_some()
            || is("DATE_OF_BIRTH")
            || is("PHONE_NUMBER");
        Self { is_known, mail, name }
    }

    fn or(self, other: Self) -> Self {
        Self {
            is_known: self.is_known || other.is_known,
            mail: self.mail.or(other.mail),
            name: self.name.or(other.name),
        }
    }

    /// Returns whether it is somebody else. If the two can't be compared, it is when it stands among others.
    fn differs_from(self, other: Self, is_sole: bool) -> bool {
        match (self.mail.zip(other.mail), self.name.zip(other.name)) {
            (Some((own, theirs)), _) => !own.eq_ignore_ascii_case(theirs),
            (None, Some((own, theirs))) => !is_form_of(own, theirs) && !is_form_of(theirs, own),
            (None, None) => !is_sole && self.mail.or(self.name).is_some(),
        }
    }
}

/// A part that has findings.
struct Node<'f> {
    part: Part,
    parent: usize,
    /// In it and below it.
    findings: usize,
    children: usize,
    /// How many of its children are items.
    items: usize,
    /// How many of those have an e-mail address.
    addressed_items: usize,
    /// How many of its children are columns, and their findings.
    columns: usize,
    in_columns: usize,
    person: Person<'f>,
    /// The first person in its members, who counts after its own values.
    nested: Person<'f>,
    /// The first e-mail address or name in its items, how many of them have it, and how many have another.
    item_name: Option<&'f str>,
    namesakes: usize,
    other_names: usize,
    /// The first of its items' people who has a name and an e-mail address, and whether another has other ones.
    listed: Option<Person<'f>>,
    lists_people: bool,
    /// Whether somebody whom it names stands in for its own person.
    has_stand_in: bool,
}

impl<'f> Node<'f> {
    fn note_item(&mut self, person: Person<'f>) {
        if person.mail.is_some() && person.name.is_some() {
            let first = *self.listed.get_or_insert(person);
            let has_other_name = Person { mail: None, ..person }.differs_from(first, true);
            self.lists_people |= has_other_name && person.differs_from(first, true);
        }
    }

    /// Returns whether it lists the answers of one person: each has one value, and one is an e-mail address.
    fn is_one_form(&self) -> bool {
        self.part.relation == Relation::Answers && self.findings == self.items && self.addressed_items == 1
    }
}

/// Where a node's findings belong.
#[derive(Clone, Copy, Default)]
struct Belonging {
    /// The node of the record.
    head: usize,
    /// The number of the row, in a table that is written by columns.
    row: Option<usize>,
    is_third_party: bool,
    /// Whether it lies in one of several items of the record.
    is_among_others: bool,
}

enum Tie {
    Joins,
    ThirdParty,
    Apart,
    /// A cell in this row of a table that is written by columns.
    Cell(usize),
}

/// Sets the record of each finding. `length` is the input's. The answer to a look-up is about a person, also if it doesn't name her.
pub(crate) fn assign_records(
    parts: Vec<Part>,
    fields: &[Field],
    length: usize,
    is_look_up: bool,
    findings: &mut [Finding],
) {
    if findings.is_empty() {
        return;
    }
    let mut tree = Tree { nodes: Vec::new(), mailboxes: Mailboxes::new(fields), is_look_up };
    let enclosing = tree.build(parts, length, findings);
    tree.sum();
    let belongings = tree.belongings();
    let shared_records = shared_records::by_party(&tree, &belongings);
    let outer_records = outer_records::of(&tree, &belongings, &enclosing, findings);
    let spans: Vec<_> = tree.nodes.into_iter().map(|node| node.part.span).collect();
    for ((finding, innermost), outer_record) in findings.iter_mut().zip(enclosing).zip(outer_records) {
        finding.outer_record = outer_record;
        let Belonging { head, row, is_third_party, .. } = belongings[innermost];
        finding.record = u32::try_from(row.unwrap_or(head)).unwrap_or(u32::MAX - 1);
        finding.record_span = if row.is_some() { 0..0 } else { spans[head].clone() };
        finding.is_third_party = is_third_party;
        finding.shared_record = shared_records.get(&head).cloned();
    }
}

/// A parent comes before its children.
struct Tree<'f> {
    nodes: Vec<Node<'f>>,
    mailboxes: Mailboxes<'f>,
    is_look_up: bool,
}

impl<'f> Tree<'f> {
    fn add(&mut self, part: Part, parent: usize) -> usize {
        let person = Person::default();
        self.nodes.push(Node {
            part,
            parent,
            findings: 0,
            children: 0,
            items: 0,
            addressed_items: 0,
            columns: 0,
            in_columns: 0,
            person,
            nested: person,
            item_name: None,
            namesakes: 0,
            other_names: 0,
            listed: None,
            lists_people: false,
            has_stand_in: false,
        });
        self.nodes.len() - 1
    }

    /// Returns the innermost of a node and its ancestors that reaches an offset.
    fn reaching(&self, mut node: usize, end: usize) -> usize {
        while node != ROOT && self.nodes[node].part.span.end < end {
            node = self.nodes[node].parent;
        }
        node
    }

    /// Nests the parts by their spans. Returns the node of each finding.
    fn build(&mut self, mut parts: Vec<Part>, length: usize, findings: &'f [Finding]) -> Vec<usize> {
        // Of two with one span, the outer one ended later.
        parts.reverse();
        parts.sort_by_key(|part| (part.first, Reverse(part.span.end), !part.is_cell));
        parts.dedup_by(|inner, outer| inner.repeats(outer));
        let mut parts = parts.into_iter().peekable();
        let mut node = self.add(Part { position: None, ..Part::line(0..length) }, ROOT);
        let mut enclosing = Vec::with_capacity(findings.len());
        for finding in findings {
            while let Some(part) = parts.next_if(|part| part.first <= finding.span.start) {
                if part.span.end >= finding.span.end {
                    let parent = self.reaching(node, part.span.end);
                    node = self.add(part, parent);
                }
            }
            node = self.reaching(node, finding.span.end);
            let innermost = &mut self.nodes[node];
            innermost.findings += 1;
            innermost.person = innermost.person.or(Person::of(finding));
            enclosing.push(node);
        }
        enclosing
    }

    /// Returns a node's relation, which an item has from its list.
    fn relation(&self, node: &Node<'_>) -> Relation {
        match (node.part.relation, self.nodes[node.parent].part.relation) {
            (Relation::Detail | Relation::ThirdParty | Relation::Actor, _) => node.part.relation,
            (_, Relation::People) if self.is_item(node) => Relation::People,
            (Relation::None, inherited @ (Relation::Detail | Relation::ThirdParty)) if self.is_item(node) => {
                inherited
            }
            (Relation::People, _) => Relation::Person,
            (own, _) => own,
        }
    }

    fn is_item(&self, node: &Node<'_>) -> bool {
        let is_among_people = self.nodes[node.parent].part.relation == Relation::People;
        node.part.position.is_some() || (node.part.is_record && is_among_people)
    }

    fn is_sole(&self, node: &Node<'_>, outer: Belonging) -> bool {
        let parent = &self.nodes[node.parent];
        // The only person in the strings of a record or a row: `"email": "Ann Trew <ann@example.org>"`.
        let is_in_record = node.parent != ROOT && (parent.part.is_record || parent.part.position.is_some());
        let is_only_one = is_in_record && node.part.is_of_text && parent.items == 1;
        !outer.is_among_others && (!self.is_item(node) || node.findings == parent.findings || is_only_one)
    }

    /// Returns whether a node has the only finding in the strings of an item that has others.
    fn is_phrase_of_event(&self, node: &Node<'_>, outer: Belonging) -> bool {
        let event = &self.nodes[outer.head];
        let is_in_string =
            node.part.is_of_text || (node.parent != outer.head && self.nodes[node.parent].part.is_of_text);
        is_in_string
            && outer.head != ROOT
            && node.findings == 1
            && event.findings > 1
            && self.is_sole(node, outer)
    }

    /// Adds what each node has to its parent.
    fn sum(&mut self) {
        for index in (ROOT..self.nodes.len()).rev() {
            let node = &mut self.nodes[index];
            // `profiles` and `addresses` may be one person's details, or a table of people.
            if node.lists_people && node.part.relation == Relation::Detail {
                node.part.relation = Relation::People;
                node.nested = Person::default();
            }
            node.person = node.person.or(node.nested);
            if index == ROOT {
                return;
            }
            let node = &self.nodes[index];
            let is_own = match self.relation(node) {
                Relation::ThirdParty => false,
                Relation::Detail => true,
                _ => !self.is_item(node),
            };
            let is_item = self.is_item(node);
            let Node { parent, findings, person, part: Part { is_column, .. }, .. } = *node;
            let parent = &mut self.nodes[parent];
            parent.findings += findings;
            parent.children += 1;
            parent.items += usize::from(is_item);
            if is_item {
                parent.note_item(person);
            }
            parent.addressed_items += usize::from(is_item && person.mail.is_some());
            parent.columns += usize::from(is_column);
            parent.in_columns += if is_column { findings } else { 0 };
            if is_own {
                parent.nested = person.or(parent.nested);
            } else if let Some(name) = person.mail.or(person.name) {
                let is_namesake = *parent.item_name.get_or_insert(name) == name;
                parent.namesakes += usize::from(is_namesake);
                parent.other_names += usize::from(!is_namesake);
            }
        }
    }

    fn belongings(&mut self) -> Vec<Belonging> {
        let mut belongings = vec![Belonging::default()];
        let mut rows = BTreeMap::new();
        for index in ROOT + 1..self.nodes.len() {
            let parent = self.nodes[index].parent;
            let outer = belongings[parent];
            belongings.push(match self.tie(index, outer) {
                Tie::Joins => {
                    Belonging { is_among_others: !self.is_sole(&self.nodes[index], outer), ..outer }
                }
                Tie::ThirdParty => Belonging { is_third_party: true, ..outer },
                Tie::Apart => Belonging { head: index, ..Belonging::default() },
                Tie::Cell(position) => {
                    let next = self.nodes.len() + rows.len();
                    let row = *rows.entry((self.nodes[parent].parent, position)).or_insert(next);
                    let is_third_party = self.nodes[parent].part.relation == Relation::ThirdParty;
                    Belonging { head: index, row: Some(row), is_third_party, is_among_others: false }
                }
            });
        }
        belongings
    }

    /// Returns how a node is tied to the record around it.
    fn tie(&mut self, index: usize, outer: Belonging) -> Tie {
        let node = &self.nodes[index];
        let list = &self.nodes[node.parent];
        let table = &self.nodes[list.parent];
        let record = &self.nodes[outer.head];
        if let Some(position) = node.part.position
            && list.part.is_column
            && table.columns > 1
            && table.in_columns == table.findings
        {
            return Tie::Cell(position);
        }
        let is_item = self.is_item(node);
        let is_sole = self.is_sole(node, outer);
        // One item with an address may be the next person's, after a record whose beginning is cut off.
        let is_repeated = list.children > 1 || node.person.mail.is_none();
        let is_only_name = list.namesakes > 0 && list.other_names == 0 && node.parent != outer.head;
        let is_one_name =
            (list.namesakes == list.children || is_only_name) && is_repeated && !outer.is_among_others;
        let is_own_contact = list.part.relation == Relation::Contacts
            && list.children <= MAX_CONTACTS
            && node.person.name.is_none()
            && !outer.is_among_others;
        // Details are somebody's only if the record has more than them.
        let has_more = list.part.relation != Relation::Detail || record.findings > list.findings;
        let is_apart = match self.relation(node) {
            _ if outer.is_third_party => false,
            Relation::ThirdParty if record.person.is_known => return Tie::ThirdParty,
            Relation::ThirdParty if self.is_look_up && !node.part.is_record && !is_item => {
                return Tie::ThirdParty;
            }
            // Without a person of its own, a record is about the first whom it names.
            Relation::ThirdParty if !is_item && node.part.is_record && node.person.is_known => {
                std::mem::replace(&mut self.nodes[outer.head].has_stand_in, true)
            }
            Relation::Person if !is_item => {
                node.person.mail.is_some() && node.person.differs_from(record.person, true)
            }
            _ if !is_item => false,
            _ if list.is_one_form() => false,
            Relation::People => true,
            Relation::Person if !is_sole => true,
            Relation::Detail if list.children > MAX_DETAILS => {
                node.person.mail.or(node.person.name).is_some() || !has_more
            }
            // The cards of a document that is nobody's record may each have a holder.
            Relation::Detail
                if node.part.is_record && record.person.mail.is_none() && node.person.name.is_some() =>
            {
                !has_more || node.person.differs_from(record.person, true)
            }
            Relation::Detail => !has_more,
            // An event may have its person only in a URL or a message, beside details of its own.
            _ if !record.person.is_known && self.is_phrase_of_event(node, outer) => false,
            _ if outer.head != ROOT && self.mailboxes.is_only_cell(node, record) => false,
            _ => {
                let may_be_hers = is_sole || is_one_name || is_own_contact;
                !record.person.is_known || node.person.differs_from(record.person, may_be_hers)
            }
        };
        if is_apart { Tie::Apart } else { Tie::Joins }
    }
}
