//! The first pass over a document: scans each leaf with what its key, its record, its column and the schema say of it.

mod about_fields;
mod accounts;
mod addressees;
mod aliases;
mod below_things;
mod captions;
mod cells;
pub(crate) mod certainty;
mod contacts;
mod declared;
mod details;
mod document_numbers;
mod doubts;
mod enclosing;
mod escaped_texts;
mod folded_lines;
mod goods;
mod headless;
mod homes;
mod listed_keys;
mod listed_lines;
mod maps;
pub(crate) mod names;
mod ordinary;
pub(crate) mod plain_copy;
mod remainder;
mod scope;
mod sections;
mod subheadings;
mod text_records;
mod titles;
mod translations;
mod typed_records;
mod unkeyed;
mod untyped;
mod values;

use std::{
    collections::{BTreeMap, HashSet},
    ops::Range,
    sync::Arc,
};

use aesp_data_types::{keys::Key, unlisted};
use aesp_decode::json::{Extent, Leaf, Member, Scalar, Shift, Step, Visitor, walk};
use aesp_fingerprint::whole_number;
use aesp_labels::{Labels, Signs};
use aesp_records::Escapes;
use aesp_scan::{Basis, Budget, Hit, Lexicon, Scan, rule_names};
use aesp_values::{everyday, given_names, handles, places, plausible};
use serde_json::Value;

use self::{
    accounts::Accounts,
    doubts::{Doubts, Kind},
    listed_lines::ListedLines,
    scope::Scope,
    text_records::Patterns,
    translations::Translations,
};
use crate::{
    DataType, Detector, Error, Finding, MAX_FINDINGS, Opened, Place,
    layout::Layout,
    one_person::{self, Field},
    parts::{self, Part},
    plain_spelling,
    qualifier::{self, Qualified},
    schema::Declared,
    second_parties, staff,
};

/// The members whose strings continue from chunk to chunk of a stream.
const RUNNING: [&str; 8] = ["text", "delta", "content", "chunk", "token", "output", "stdout", "stderr"];
/// The confidence of a repeated value, at most.
const REPEATED: f32 = 0.6;

/// A chunk's part of a stream's running text.
pub(crate) struct Running {
    pub(crate) pointer: String,
    pub(crate) text: String,
    pub(crate) start: usize,
    pub(crate) shifts: Vec<Shift>,
    /// The chunk that `start` refers to, if it has text blobs.
    pub(crate) opened: Option<Arc<Opened>>,
}

/// Returns whether the first pass took a string as running text.
pub(crate) fn is_running(running: &[Running], string: &Leaf<'_>) -> bool {
    string.depth == 1 && running.binary_search_by_key(&string.start, |part| part.start).is_ok()
}

pub(crate) struct Evidence<'d> {
    detector: &'d Detector,
    schema: &'d Value,
    pub(crate) budget: Budget,
    /// The number of leaves so far. The values of a text belong to its leaf.
    leaves: usize,
    /// Hits by the number of their leaf.
    pub(crate) hits: Vec<(usize, Hit<'d>)>,
    /// Those that lost to a hit of another type, by the number of their leaf.
    pub(crate) displaced: Vec<(usize, Hit<'d>)>,
    /// The certain values that were found by their surroundings.
    pub(crate) repeated: Lexicon<(&'d Arc<DataType>, f32)>,
    /// The certain values whose other spellings are sought too.
    pub(crate) respelled: Vec<(&'d Arc<DataType>, String)>,
    /// The values that a text writes with escapes, by their leaf, start and end.
    decoded: BTreeMap<[usize; 3], String>,
    pub(crate) parts: Vec<Part>,
    pub(crate) qualified: Vec<Qualified>,
    pub(crate) fields: Vec<Field>,
    pub(crate) layout: Layout,
    /// `None` outside streams.
    pub(crate) running: Option<Vec<Running>>,
    /// The document that was judged, if the input has text blobs.
    pub(crate) opened: Option<Arc<Opened>>,
    /// Whether a string has the name or the schema of a blob.
    may_have_blob: bool,
    /// Whether it judges a text that was put together or decoded. Those inside that aren't judged again, so that time stays linear.
    is_inner_text: bool,
    /// Those of the text that is being read, or else of the document.
    labels: Labels<'d>,
    /// How many of its members were entered.
    members: usize,
    signs: Signs,
    patterns: Patterns<'d>,
    doubts: Doubts<'d>,
    listed: ListedLines,
    accounts: Accounts,
    translations: Translations,
    /// The latest name that a key gave.
    latest_name: String,
    /// Grows with each value that is or may be a finding.
    marks: usize,
    scratch: Vec<Hit<'d>>,
}

impl<'d> Evidence<'d> {
    /// Judges a document, with its text blobs decoded. The running text of a stream's chunk is set aside.
    pub(crate) fn of_document(
        detector: &'d Detector,
        json: &[u8],
        schema: Option<&'d Value>,
        is_chunk: bool,
    ) -> Result<Box<Self>, Error> {
        let evidence = Self::of_json(detector, json, schema, is_chunk, None)?;
        if !evidence.may_have_blob {
            return Ok(evidence);
        }
        let running = evidence.running.as_deref().unwrap_or_default();
        let Some(opened) = Opened::of(json, schema, running)?.map(Arc::new) else { return Ok(evidence) };
        Self::of_json(detector, &opened.json, schema, is_chunk, Some(&opened))
    }

    fn of_json(
        detector: &'d Detector,
        json: &[u8],
        schema: Option<&'d Value>,
        is_chunk: bool,
        opened: Option<&Arc<Opened>>,
    ) -> Result<Box<Self>, Error> {
        let judge = |labels| {
            let mut evidence = Self::new(detector, schema, json.len(), labels);
            evidence.running = is_chunk.then(Vec::new);
            evidence.opened = opened.cloned();
            let mut root = evidence.root();
            walk(json, &mut *evidence, &mut root)?;
            evidence.judge_lines()?;
            evidence.finish(&root);
            Ok(evidence)
        };
        let evidence = judge(Labels::default())?;
        if !evidence.signs.suggest_labels(&detector.rules.keys) {
            return Ok(evidence);
        }
        let running = evidence.running.as_deref().unwrap_or_default();
        let is_taken: &dyn Fn(&Leaf<'_>) -> bool = &|string| is_running(running, string);
        let labels = Labels::of_document(detector, json, (!running.is_empty()).then_some(is_taken))?;
        if labels.is_empty() { Ok(evidence) } else { judge(labels) }
    }

    pub(crate) fn of_text(
        detector: &'d Detector,
        text: &str,
        schema: Option<&'d Value>,
    ) -> Result<Box<Self>, Error> {
        let mut evidence = Self::new(detector, schema, text.len(), Labels::default());
        let mut root = evidence.root();
        evidence.leaf(&mut root, &Leaf::plain(text))?;
        evidence.finish(&root);
        Ok(evidence)
    }

    /// It is boxed, because it has some 2 kB, and is returned through several calls.
    fn new(detector: &'d Detector, schema: Option<&'d Value>, bytes: usize, labels: Labels<'d>) -> Box<Self> {
        Box::new(Self {
            detector,
            schema: schema.unwrap_or(&Value::Null),
            budget: Budget::for_bytes(bytes),
            leaves: 0,
            hits: Vec::new(),
            displaced: Vec::new(),
            repeated: Lexicon::new(false),
            respelled: Vec::new(),
            decoded: BTreeMap::new(),
            parts: Vec::new(),
            qualified: Vec::new(),
            fields: Vec::new(),
            layout: Layout::default(),
            running: None,
            opened: None,
            may_have_blob: false,
            is_inner_text: false,
            labels,
            members: 0,
            signs: Signs::default(),
            patterns: Patterns::default(),
            doubts: Doubts::default(),
            listed: ListedLines::default(),
            accounts: Accounts::default(),
            translations: Translations::default(),
            latest_name: String::new(),
            marks: 0,
            scratch: Vec::new(),
        })
    }

    /// Ends the pass, and sorts the hits by leaf.
    fn finish(&mut self, root: &Scope<'d>) {
        self.settle_record(root);
        self.settle_columns();
        self.settle_accounts();
        self.hits.sort_by_key(|(leaf, _)| *leaf);
        self.displaced.sort_by_key(|(leaf, _)| *leaf);
    }

    /// Gives the findings their records. `base` is the evidence without a tenant's types, and `length` is the input's.
    pub(crate) fn assign(
        mut self: Box<Self>,
        base: Option<Box<Self>>,
        length: usize,
        findings: &mut [Finding],
    ) {
        if findings.is_empty() {
            return;
        }
        if let Some(base) = base {
            let known: HashSet<_> = self.parts.iter().map(|part| part.span.clone()).collect();
            self.parts.extend(base.parts.into_iter().filter(|part| !known.contains(&part.span)));
        }
        qualifier::assign(self.qualified, findings);
        parts::assign_records(self.parts, &self.fields, length, self.detector.is_look_up, findings);
        let fields = self.layout.rows().chain(self.fields).collect();
        self.layout.assign(findings);
        staff::assign(findings);
        second_parties::assign(findings);
        one_person::assign(fields, findings);
    }

    /// Returns the value that a range of a leaf spells, if it has escapes.
    pub(crate) fn decoded(&self, leaf: usize, range: Range<usize>) -> Option<&str> {
        self.decoded.get(&[leaf, range.start, range.end]).map(String::as_str)
    }

    /// Moves a hit from a text's value to the string that holds the text.
    fn placed(&mut self, leaf: &Leaf<'_>, hit: Hit<'d>) -> Hit<'d> {
        if leaf.written.is_none() && hit.escapes == Escapes::None {
            return hit;
        }
        let is_opaque = leaf.written.is_some_and(|written| written.is_opaque);
        let Range { start, end } = leaf.in_string(hit.start..hit.end);
        let value = if is_opaque { leaf.text.into() } else { hit.value(leaf.text) };
        // JSON in a cell is read with and without the cell's escapes. The shorter value has lost both.
        let is_better =
            || self.decoded(self.leaves, start..end).is_none_or(|other| value.len() <= other.len());
        if value != leaf.string().text[start..end] && is_better() {
            self.decoded.insert([self.leaves, start, end], value.into());
        }
        Hit { start, end, ..hit }
    }

    fn keep(&mut self, leaf: usize, hit: Hit<'d>, value: &str) {
        // The brace after a statement's semicolon is no second item of a list.
        if hit.rule == rule_names::KEY && matches!(value, "}" | ")" | "]") {
            return;
        }
        if self.translations.has(leaf, &hit, value)
            && !self.detector.is_own(hit.data_type)
            && hit.rule != rule_names::SCHEMA
        {
            return;
        }
        if hit.is_certain
            && hit.basis == Basis::Surroundings
            && !self.accounts.defers(self.hits.len(), &hit, value)
        {
            self.repeat(hit, value);
        } else if hit.is_certain && hit.basis == Basis::Form && whole_number(value).is_some() {
            self.respelled.push((hit.data_type, value.into()));
        }
        if Arc::ptr_eq(hit.data_type, &self.detector.rules.builtin.person) {
            if hit.rule == rule_names::KEY {
                self.note_half_of_name(value);
            } else if hit.is_certain && value.contains(' ') {
                self.note_logins(value);
            }
        }
        self.hits.push((leaf, hit));
    }

    /// An everyday surname isn't sought alone, so it is sought with the given name in the field before it.
    fn note_half_of_name(&mut self, half: &str) {
        let is_given = |name: &str| {
            !name.contains(' ') && (given_names::has_given_name(name) || given_names::is_also_word(name))
        };
        if everyday::is_everyday(half) && is_given(&self.latest_name) {
            self.respelled
                .push((&self.detector.rules.builtin.person, format!("{} {half}", self.latest_name)));
        }
        self.note_logins(half);
        half.clone_into(&mut self.latest_name);
    }

    /// A login or a profile's link in the same record may join the words of a name.
    fn note_logins(&mut self, name: &str) {
        let logins =
            [handles::of_name(&self.latest_name, name), handles::with_initial(&self.latest_name, name)];
        self.respelled
            .extend(logins.into_iter().flatten().map(|login| (&self.detector.rules.builtin.person, login)));
    }

    /// Has a value sought in the rest of the document.
    fn repeat(&mut self, hit: Hit<'d>, value: &str) {
        let value = plain_spelling(hit.data_type, value);
        self.repeated.insert(&value, (hit.data_type, hit.confidence.min(REPEATED)));
        if Arc::ptr_eq(hit.data_type, &self.detector.rules.builtin.person) {
            let bare = aesp_values::names::bare(&value);
            let usual = aesp_values::names::in_running_text(bare.unwrap_or(&value));
            let spellings = bare.map(String::from).into_iter().chain(usual);
            self.respelled.extend(spellings.map(|name| (hit.data_type, name)));
        }
        // An e-mail address has its form in any letter case.
        if !Arc::ptr_eq(hit.data_type, &self.detector.rules.builtin.mail) {
            self.respelled.push((hit.data_type, value.into()));
        }
    }

    /// Keeps the hits in `scratch`, which are a leaf's.
    fn keep_all(&mut self, leaf: &Leaf<'_>) -> Result<(), Error> {
        while let Some(mut hit) = self.scratch.pop() {
            if hit.is_location() {
                self.add_addressee(&hit, leaf.text);
            }
            let value = hit.value(leaf.text);
            let is_half = hit.rule == rule_names::COLUMN && certainty::is_beside_other_half(&hit, leaf.text);
            hit.is_certain = is_half || certainty::is_certain(&hit, &value, certainty::form_of(&hit, leaf));
            // A town is nobody's in particular, whatever its key says about it.
            hit.is_certain &= !(hit.is_location() && certainty::names_town(leaf.name()));
            if is_half {
                certainty::neighbours(&hit, leaf.text)[0].clone_into(&mut self.latest_name);
                self.note_logins(&value);
            }
            let hit = self.placed(leaf, hit);
            self.keep(self.leaves, hit, &value);
            self.marks += 1;
        }
        let count = self.hits.len().max(self.displaced.len());
        if count > MAX_FINDINGS { Err(Error::TooManyFindings) } else { Ok(()) }
    }

    /// Keeps the hits of a leaf that others have displaced.
    #[inline]
    fn keep_displaced(&mut self, leaf: &Leaf<'_>, key: Key<'d>, displaced: Vec<Hit<'d>>) {
        for mut hit in displaced {
            if hit.rule == rule_names::CONTEXT
                && key.rules.iter().any(|rule| rule.data_type == *hit.data_type)
            {
                hit.rule = rule_names::KEY;
            }
            let value = &leaf.text[hit.start..hit.end];
            hit.is_certain = certainty::is_certain(&hit, value, certainty::form_of(&hit, leaf));
            let hit = self.placed(leaf, hit);
            self.displaced.push((self.leaves, hit));
        }
    }

    /// Judges a member's name or a value.
    #[inline(never)]
    fn judge_leaf(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> Result<(), Error> {
        if !self.labels.is_empty() {
            self.note_id(leaf);
        }
        scope.is_filled |=
            leaf.place != Place::Name && !scope.key.rules.is_empty() && plausible::present(leaf.text);
        self.leaves += usize::from(leaf.written.is_none());
        if let Some(string) = leaf.within {
            self.translations.note(self.leaves, string);
        }
        if leaf.written.is_some() {
            return self.text_value(scope, leaf);
        }
        if leaf.place == Place::Name { self.member_name(scope, leaf) } else { self.json_value(scope, leaf) }
    }

    fn member_name(&mut self, scope: &Scope<'d>, name: &Leaf<'_>) -> Result<(), Error> {
        let mut scan = Scan::new(&self.detector.rules, name.text, &mut self.scratch);
        scan.run(Key::default(), "", &self.budget)?;
        let displaced = scan.displaced;
        self.keep_displaced(name, Key::default(), displaced);
        if self.scratch.is_empty() && scope.enclosing.is_joined {
            self.enclosed_value(scope, name);
        }
        if self.scratch.is_empty() && plausible::full_name(name.text) && !places::names_place(name.text) {
            let person = &self.detector.rules.builtin.person;
            let hit = Hit::new(0, name.text.len(), person, unlisted::CONFIDENCE, Basis::Surroundings);
            let is_common = given_names::has_given_name(name.text);
            self.doubts.count_key(is_common);
            if is_common {
                self.scratch.push(hit.by(rule_names::RECORD));
            } else {
                // The address in its record may spell it.
                self.doubt(scope, hit, Kind::Key, name);
            }
        }
        self.keep_all(name)
    }
}

impl<'d> Visitor for Evidence<'d> {
    type Scope = Scope<'d>;
    type Error = Error;

    #[inline]
    fn may_pass(&self, record: &Scope<'d>) -> bool {
        self.is_ordinary(record)
    }

    #[inline]
    fn passes(&mut self, record: &mut Scope<'d>, name: &str, value: Scalar<'_>) -> bool {
        self.pass(record, name, value)
    }

    #[inline]
    fn enter(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: &Member<'_>) {
        self.members += 1;
        self.open(scope, outer, member);
    }

    #[inline]
    fn leaf(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> Result<(), Error> {
        let is_name = leaf.place == Place::Name && leaf.written.is_none();
        if is_name && scope.has_plain_name && self.detector.rules.tenant.is_none() {
            self.leaves += 1;
            return Ok(());
        }
        self.judge_leaf(scope, leaf)
    }

    #[inline]
    fn leave(
        &mut self,
        scope: &mut Scope<'d>,
        outer: &mut Scope<'d>,
        member: Member<'_>,
        extent: &Extent<'_>,
    ) {
        self.close(scope, outer, member, extent);
    }

    #[inline]
    fn takes(&mut self, scope: &Scope<'d>, string: &Leaf<'_>) -> Result<bool, Error> {
        let Some(running) = &mut self.running else { return Ok(false) };
        let is_named =
            string.path.is_none_or(|path| matches!(path.step, Step::Name(name) if RUNNING.contains(&name)));
        if !is_named || string.depth > 1 || !matches!(scope.declared, Declared::Nothing | Declared::Secrets) {
            return Ok(false);
        }
        let pointer = string.pointer();
        self.budget.spend(pointer.len())?;
        running.push(Running {
            pointer,
            text: string.text.into(),
            start: string.start,
            shifts: string.shifts.into(),
            opened: self.opened.clone(),
        });
        Ok(true)
    }
}
