//! The first pass over a document: scans each leaf with what its key, its neighbours and the schema say of it.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    DataType, Detector, Error, MAX_FINDINGS, Place,
    credentials::is_base64,
    error::Budget,
    folding::plain_spelling,
    hit::{Basis, Hit, resolve},
    json::{Leaf, Shift, Step, Visitor},
    keys::{Key, Role},
    lexicon::Lexicon,
    masks::is_masked,
    plausible,
    schema::{self, Declared},
    text::Scan,
};

/// The members whose strings continue from chunk to chunk of a stream.
const RUNNING: [&str; 8] = ["text", "delta", "content", "chunk", "token", "output", "stdout", "stderr"];
/// A name of letters alone that is shorter holds no built-in type.
const PLAIN_NAME_BYTES: usize = 32;

/// What a value shows about the object around it.
const PERSONAL: u8 = 1;
const ADDRESS: u8 = 2;
const MEDIA: u8 = 4;
const RESOURCE: u8 = 8;

/// A chunk's part of a stream's running text.
pub(crate) struct Running {
    pub(crate) pointer: String,
    pub(crate) text: String,
    pub(crate) start: usize,
    pub(crate) shifts: Vec<Shift>,
}

pub(crate) struct Evidence<'d> {
    detector: &'d Detector,
    schema: &'d Value,
    pub(crate) budget: Budget,
    /// The number of leaves so far.
    leaves: usize,
    /// Hits by the number of their leaf.
    pub(crate) hits: Vec<(usize, Hit<'d>)>,
    /// The values that were found by their surroundings.
    pub(crate) repeated: Lexicon<(&'d Arc<DataType>, f32)>,
    /// `None` outside streams.
    pub(crate) running: Option<Vec<Running>>,
    pending: Vec<Pending<'d>>,
    scratch: Vec<Hit<'d>>,
}

/// A hit that counts if its object turns out to show one of `needs`.
struct Pending<'d> {
    leaf: usize,
    hit: Hit<'d>,
    value: String,
    needs: u8,
}

pub(crate) struct Scope<'d> {
    key: Key<'d>,
    /// The key of the enclosing object.
    parent: Key<'d>,
    /// The key that a member such as `"name": "DB_PASSWORD"` gives to the member `value`.
    label: Option<Key<'d>>,
    schemas: Vec<&'d Value>,
    declared: Declared<'d>,
    shows: u8,
    is_object: bool,
    first_pending: usize,
}

impl<'d> Evidence<'d> {
    pub(crate) fn new(detector: &'d Detector, schema: Option<&'d Value>, bytes: usize) -> (Self, Scope<'d>) {
        let mut key = Key::default();
        let mut declared = Declared::Nothing;
        let schemas = schema.map(|root| schema::applying(root, vec![root])).unwrap_or_default();
        schema::annotate(detector, &schemas, &mut declared, &mut key);
        let evidence = Self {
            detector,
            schema: schema.unwrap_or(&Value::Null),
            budget: Budget::for_bytes(bytes),
            leaves: 0,
            hits: Vec::new(),
            repeated: Lexicon::new(false),
            running: None,
            pending: Vec::new(),
            scratch: Vec::new(),
        };
        let parent = Key::default();
        (
            evidence,
            Scope {
                key,
                parent,
                label: None,
                schemas,
                declared,
                shows: 0,
                is_object: false,
                first_pending: 0,
            },
        )
    }

    /// Ends the pass, and sorts the hits by leaf.
    pub(crate) fn finish(&mut self, root: &Scope<'d>) {
        self.settle(root);
        self.hits.sort_by_key(|(leaf, _)| *leaf);
    }

    fn keep(&mut self, leaf: usize, hit: Hit<'d>, value: &str) {
        if hit.basis == Basis::Surroundings && plausible::is_distinctive(value) {
            self.repeated
                .insert(&plain_spelling(hit.data_type, value), (hit.data_type, hit.confidence.min(0.6)));
        }
        self.hits.push((leaf, hit));
    }

    fn settle(&mut self, object: &Scope<'d>) {
        while self.pending.len() > object.first_pending {
            if let Some(pending) = self.pending.pop().filter(|pending| pending.needs & object.shows != 0) {
                self.keep(pending.leaf, pending.hit, &pending.value);
            }
        }
    }

    /// Fills `scratch` with the hits of a string or number.
    fn value(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>, name: &str) -> Result<(), Error> {
        let text = leaf.text;
        let detector = self.detector;
        let whole = |data_type, basis| Hit::new(0, text.len(), data_type, 1.0, basis);
        let mut scan = Scan::new(detector, text, &mut self.scratch);
        match scope.declared {
            Declared::Harmless => {
                memchr::memchr2_iter(b'<', b'[', text.as_bytes()).for_each(|at| _ = scan.shield(at));
                return Ok(());
            }
            _ if leaf.place == Place::Number => {
                scan.field(scope.key.rules, 0, text.len());
                if let Some(tenant) = &detector.tenant {
                    tenant.find(text, name, &self.budget, scan.hits)?;
                }
                scan.hits.retain(|hit| hit.end - hit.start == text.len());
            }
            _ => scan.run(scope.key, name, &self.budget)?,
        }
        if let Some(rule) = scope.key.weak
            && scan.hits.is_empty()
        {
            let settled = scope.parent.settles(&rule.data_type);
            if settled != Some(false) {
                scan.value(rule, 0, text.len(), Basis::Surroundings);
            }
            if let Some(hit) = scan.hits.pop_if(|_| settled.is_none()) {
                let needs = if hit.is_location() { PERSONAL | ADDRESS } else { PERSONAL };
                self.pending.push(Pending {
                    leaf: self.leaves,
                    hit,
                    value: text[hit.start..hit.end].into(),
                    needs,
                });
            }
        }
        let binary = whole(&detector.builtin.binary, Basis::Form);
        match (scope.declared, name) {
            (Declared::Type(data_type), _) if !text.trim().is_empty() && !is_masked(text) => {
                self.scratch.push(whole(data_type, Basis::Surroundings));
            }
            _ if leaf.place == Place::Number => {}
            (Declared::Base64, _) if is_encoded(text) => self.scratch.push(binary),
            (_, "data" | "blob") if is_encoded(text) => {
                let needs = if name == "data" { MEDIA } else { RESOURCE };
                self.pending.push(Pending { leaf: self.leaves, hit: binary, value: String::new(), needs });
            }
            (_, "type") if matches!(text, "image" | "audio") => scope.shows |= MEDIA,
            (_, "uri") => scope.shows |= RESOURCE,
            (_, "name" | "Name" | "key" | "Key" | "label" | "field" | "type" | "system") => {
                scope.label = Some(detector.keys.read(text.as_bytes())).filter(|key| !key.rules.is_empty());
            }
            _ => {}
        }
        resolve(text, &mut self.scratch);
        Ok(())
    }
}

fn is_encoded(text: &str) -> bool {
    let content = text.trim_ascii_end().trim_end_matches('=');
    let lines = content.lines();
    let length: usize = lines.clone().map(str::len).sum();
    // Words on lines of their own are not base64, whose lines are long.
    let is_line = |line: &str| line.bytes().all(is_base64);
    let is_wrapped = lines.clone().rev().skip(1).all(|line| line.len() >= 60);
    length > 1 && length % 4 != 1 && is_wrapped && lines.clone().all(is_line)
}

impl<'d> Visitor for Evidence<'d> {
    type Scope = Scope<'d>;

    #[inline]
    fn enter(&mut self, outer: &mut Scope<'d>, step: Step<'_>, rest: &[u8]) -> Scope<'d> {
        let (mut key, parent) = match step {
            Step::Index(_) => (outer.key, outer.parent),
            Step::Name(name) => {
                outer.is_object = true;
                let key = self.detector.keys.read(name.as_bytes());
                match outer.label {
                    Some(label) if name.eq_ignore_ascii_case("value") => (label, outer.key),
                    // `"phone": {"home": …}`
                    _ if key.role == Role::Filler && !key.is_field() && outer.key.role == Role::None => {
                        (outer.key, outer.parent)
                    }
                    // `"users": {"u1": {…}}`
                    _ if !key.is_field() && is_id(name, rest) => (outer.key, outer.parent),
                    _ => (key, outer.key),
                }
            }
        };
        let mut declared = outer.declared;
        let mut schemas = Vec::new();
        if !outer.schemas.is_empty() {
            schemas = schema::below(self.schema, &outer.schemas, step);
            schema::annotate(self.detector, &schemas, &mut declared, &mut key);
        }
        let first_pending = self.pending.len();
        Scope { key, parent, label: None, schemas, declared, shows: 0, is_object: false, first_pending }
    }

    fn leaf(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> Result<(), Error> {
        self.leaves += 1;
        let text = leaf.text;
        if leaf.place != Place::Name {
            let name = if let Some(Step::Name(name)) = leaf.path.map(|path| path.step) { name } else { "" };
            self.value(scope, leaf, name)?;
        } else if self.detector.tenant.is_some()
            || text.len() >= PLAIN_NAME_BYTES
            || !text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
        {
            Scan::new(self.detector, text, &mut self.scratch).run(Key::default(), "", &self.budget)?;
        }
        while let Some(hit) = self.scratch.pop() {
            if hit.end - hit.start == text.trim_ascii().len() {
                scope.shows |= if hit.is_personal(text) { PERSONAL } else { 0 };
                scope.shows |= if hit.is_location() { ADDRESS } else { 0 };
            }
            self.keep(self.leaves, hit, &text[hit.start..hit.end]);
        }
        if self.hits.len() > MAX_FINDINGS { Err(Error::TooManyFindings) } else { Ok(()) }
    }

    #[inline]
    fn leave(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>) {
        if scope.is_object {
            self.settle(scope);
        } else {
            outer.shows |= scope.shows;
            outer.label = scope.label.or(outer.label);
        }
    }

    #[inline]
    fn takes(&mut self, scope: &Scope<'d>, string: &Leaf<'_>) -> Result<bool, Error> {
        let Some(running) = &mut self.running else { return Ok(false) };
        let is_named =
            string.path.is_none_or(|path| matches!(path.step, Step::Name(name) if RUNNING.contains(&name)));
        if !is_named || string.depth > 1 || !matches!(scope.declared, Declared::Nothing) {
            return Ok(false);
        }
        let pointer = string.pointer();
        self.budget.spend(pointer.len())?;
        running.push(Running {
            pointer,
            text: string.text.into(),
            start: string.start,
            shifts: string.shifts.into(),
        });
        Ok(true)
    }
}

/// Returns whether a member is an entry of a map from ids to records.
pub(crate) fn is_id(name: &str, value: &[u8]) -> bool {
    value.starts_with(b"{") && name.bytes().any(|byte| byte.is_ascii_digit() || byte == b'@')
}
