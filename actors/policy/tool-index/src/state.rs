//! One tenant's index, and how it follows the tenant's view. No I/O.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    ops::Bound,
    sync::Arc,
};

use aesp_catalog::{Contract, Kind, Snapshot};
use aesp_privacy::Rules;
use aesp_proto::TenantId;
use aesp_tool_search::{Index, Slot, Text, Vector};
use aesp_toolsets::Toolsets;

use crate::{
    Key, Viewer, Wording,
    entries::{mask_text, text_of},
    matches::Hidden,
};

/// Each costs a byte for every tool.
const MAX_VIEWERS: usize = 1_024;

/// What an index is made of: parts of one view.
#[derive(Clone, Debug)]
pub struct Source {
    /// Whose view it is.
    pub tenant: TenantId,
    /// Differs between any two views of the tenant.
    pub revision: u64,
    /// Its contracts in service.
    pub catalog: Arc<Snapshot>,
    /// Its stored toolsets.
    pub toolsets: Toolsets,
    /// Its rules, if it masks personal data.
    pub masking: Option<Arc<Rules>>,
}

/// A text that waits for its vector.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) slot: Slot,
    pub(crate) text: Arc<str>,
}

type Slots = BTreeMap<Key, Slot>;

#[derive(Debug, Default)]
pub(crate) struct State {
    /// Changed in place, unless a search still reads it. Then it is copied first.
    index: Arc<Index<Key>>,
    embeds: bool,
    revision: Option<u64>,
    /// How far the catalogue's changes are applied.
    position: Option<u64>,
    masking: Option<Arc<Rules>>,
    contracts: HashMap<String, Slots>,
    toolsets: HashMap<String, IndexedToolset>,
    pending: BTreeMap<Slot, Arc<str>>,
    /// Of the vectors so far.
    dimensions: Option<usize>,
    hidden: HashMap<Viewer, Arc<Hidden>>,
}

#[derive(Debug, Default)]
struct IndexedToolset {
    digest: String,
    slots: Slots,
}

impl State {
    pub(crate) fn new(embeds: bool) -> Self {
        Self { embeds, ..Self::default() }
    }

    pub(crate) fn index(&self) -> Arc<Index<Key>> {
        Arc::clone(&self.index)
    }

    pub(crate) fn is_at(&self, source: &Source) -> bool {
        self.revision == Some(source.revision)
    }

    /// Applies what has changed. The first time, that takes about a second for 10,000 tools.
    pub(crate) fn follow(&mut self, source: &Source) {
        if self.masking.as_ref().map(Arc::as_ptr) != source.masking.as_ref().map(Arc::as_ptr) {
            *self = Self { masking: source.masking.clone(), ..Self::new(self.embeds) };
        }
        self.hidden.clear();
        for name in self.changed_names(&source.catalog) {
            self.follow_contract(name, &source.catalog);
        }
        self.follow_toolsets(&source.toolsets);
        self.position = Some(source.catalog.position());
        self.revision = Some(source.revision);
    }

    /// Returns all names if the catalogue doesn't remember its changes since the last time.
    fn changed_names(&self, catalog: &Snapshot) -> BTreeSet<String> {
        if let Some(names) = self.position.and_then(|position| catalog.changed_since(position)) {
            return names.into_iter().map(str::to_owned).collect();
        }
        let present = catalog.all().map(|compiled| compiled.contract().name().to_owned());
        present.chain(self.contracts.keys().cloned()).collect()
    }

    fn follow_contract(&mut self, name: String, catalog: &Snapshot) {
        let versions = catalog.versions_of(&name).map(|compiled| compiled.contract());
        let wanted: BTreeMap<Key, &Contract> = versions.map(|one| (Key::of_contract(one), one)).collect();
        let mut slots = self.contracts.remove(&name).unwrap_or_default();
        self.retain(&mut slots, |key| wanted.contains_key(key));
        for (key, contract) in wanted {
            // Agents search only tools.
            let embeds = contract.kind() == Kind::Tool;
            slots.entry(key).or_insert_with_key(|key| self.insert(key, text_of(contract), embeds));
        }
        if !slots.is_empty() {
            self.contracts.insert(name, slots);
        }
    }

    fn follow_toolsets(&mut self, toolsets: &Toolsets) {
        let mut before = std::mem::take(&mut self.toolsets);
        for toolset in toolsets.stored() {
            let mut indexed = before.remove(&toolset.name).unwrap_or_default();
            if indexed.digest != toolset.digest {
                self.follow_wordings(&mut indexed.slots, Key::of_toolset(toolset));
                indexed.digest.clone_from(&toolset.digest);
            }
            self.toolsets.insert(toolset.name.clone(), indexed);
        }
        for mut deleted in before.into_values() {
            self.retain(&mut deleted.slots, |_| false);
        }
    }

    fn follow_wordings(&mut self, slots: &mut Slots, wanted: BTreeSet<Key>) {
        self.retain(slots, |key| wanted.contains(key));
        for key in wanted {
            let Wording::Toolset { name, description, .. } = &key.wording else { continue };
            let text = Text { name: name.clone(), description: description.clone(), ..Text::default() };
            slots.entry(key).or_insert_with_key(|key| self.insert(key, text, true));
        }
    }

    fn insert(&mut self, key: &Key, mut text: Text, embeds: bool) -> Slot {
        if let Some(rules) = &self.masking {
            mask_text(&mut text, rules);
        }
        let slot = Arc::make_mut(&mut self.index).insert(key.clone(), &text);
        if self.embeds && embeds {
            self.pending.insert(slot, text.to_embed().into());
        }
        slot
    }

    fn retain(&mut self, slots: &mut Slots, stays: impl Fn(&Key) -> bool) {
        for (_, slot) in slots.extract_if(.., |key, _| !stays(key)) {
            Arc::make_mut(&mut self.index).remove(slot);
            self.pending.remove(&slot);
        }
    }

    pub(crate) fn hidden_from(&mut self, viewer: Viewer) -> Arc<Hidden> {
        if let Some(hidden) = self.hidden.get(&viewer).filter(|hidden| !hidden.has_expired()) {
            return Arc::clone(hidden);
        }
        if self.hidden.len() >= MAX_VIEWERS {
            self.hidden.clear();
        }
        let hidden = Arc::new(Hidden::new(self.index.slots()));
        self.hidden.insert(viewer, Arc::clone(&hidden));
        hidden
    }

    pub(crate) fn pending_count(&self) -> usize {
        self.pending.len()
    }

    pub(crate) fn pending_after(&self, after: Option<Slot>, limit: usize) -> Vec<Pending> {
        let later = self.pending.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        later.take(limit).map(|(slot, text)| Pending { slot: *slot, text: Arc::clone(text) }).collect()
    }

    /// Ends the wait of a text, with its vector or without one. Does nothing if its tool has gone meanwhile.
    pub(crate) fn settle(&mut self, pending: &Pending, vector: Option<Vector>) {
        if self.pending.get(&pending.slot) != Some(&pending.text) {
            return;
        }
        self.pending.remove(&pending.slot);
        if let Some(vector) = vector
            && self.accept_model_of(&vector)
        {
            self.dimensions = Some(vector.dimensions());
            Arc::make_mut(&mut self.index).set_vector(pending.slot, vector);
        }
    }

    /// Returns whether the index may have this vector's model. If the endpoint has changed its model, the next search builds a new index.
    pub(crate) fn accept_model_of(&mut self, vector: &Vector) -> bool {
        let is_same = self.dimensions.is_none_or(|dimensions| dimensions == vector.dimensions());
        if !is_same {
            *self = Self::new(self.embeds);
        }
        is_same
    }

    pub(crate) fn has_vectors(&self) -> bool {
        self.dimensions.is_some()
    }
}
