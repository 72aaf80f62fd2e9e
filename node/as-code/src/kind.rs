//! Compares the files with the tenant, for any kind of object.

use std::collections::{BTreeMap, BTreeSet};

use aesp_node_command::failure::Failure;
use aesp_policy::Reference;
use async_trait::async_trait;
use futures::future::LocalBoxFuture;
use similar::TextDiff;

use crate::{folder::Folder, tenant::Tenant};

/// Files by their path in the folder.
pub(crate) type Files = Vec<(String, String)>;

/// A kind of object that is kept in files.
pub(crate) trait Kind {
    type Object: Clone + 'static;

    /// Returns what messages call one object.
    fn name(&self) -> &'static str;

    /// Returns its files or its folder.
    fn entries(&self) -> &'static [&'static str];

    /// Returns the tenant's objects, each after those that it depends on.
    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure>;

    /// Returns the files' objects, in the same order and form.
    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure>;

    /// Returns what identifies an object.
    fn key(&self, object: &Self::Object) -> String;

    /// Returns an object's text. Two objects with the same text are the same.
    fn text(&self, object: &Self::Object) -> String;

    /// Returns the files for these objects.
    fn files(&self, objects: &[Self::Object]) -> Files;

    /// Returns whether one of the tenant's objects is exported and pruned.
    fn is_managed(&self, _: &Self::Object) -> bool {
        true
    }

    /// Returns whether the tenant's object needs no change.
    fn is_same(&self, wanted: &Self::Object, held: &Self::Object) -> bool {
        self.text(wanted) == self.text(held)
    }

    /// Returns the names by which other objects can refer to this one.
    fn defines(&self, _: &Self::Object) -> Vec<Reference> {
        Vec::new()
    }

    /// Returns whether objects that the files don't list are reported, and removed with `--prune`.
    fn is_removable(&self) -> bool {
        true
    }

    /// Returns whether setting the object can shut out the caller, so that it must be the last change.
    fn can_lock_out(&self, _: &Self::Object) -> bool {
        false
    }

    /// Refuses a change that is certain to fail, before anything is changed.
    async fn check(
        &self,
        _: &Tenant,
        _wanted: &Self::Object,
        _held: Option<&Self::Object>,
    ) -> Result<(), Failure> {
        Ok(())
    }

    /// Creates or updates an object.
    async fn put(
        &self,
        tenant: &Tenant,
        wanted: Self::Object,
        held: Option<Self::Object>,
    ) -> Result<(), Failure>;

    /// Removes an object. A kind that always has its one object, or isn't removable, needs none.
    async fn remove(&self, _: &Tenant, _held: Self::Object) -> Result<(), Failure> {
        Ok(())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Create,
    Update,
    Remove,
}

impl Action {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Remove => "remove",
        }
    }
}

/// One difference between the files and the tenant.
pub(crate) struct Change<'a> {
    pub(crate) action: Action,
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    /// A unified diff.
    pub(crate) difference: String,
    /// The names that exist after it.
    pub(crate) defines: Vec<Reference>,
    /// Whether the caller may be unable to make further changes afterwards.
    pub(crate) can_lock_out: bool,
    /// Makes the change when it is awaited.
    pub(crate) make: LocalBoxFuture<'a, Result<(), Failure>>,
}

impl Change<'_> {
    pub(crate) fn title(&self) -> String {
        title(self.kind, &self.name)
    }
}

fn title(kind: &str, name: &str) -> String {
    format!("{kind} {name}").trim_end().to_owned()
}

/// A [`Kind`] without the type of its objects.
#[async_trait(?Send)]
pub(crate) trait AnyKind {
    fn name(&self) -> &'static str;

    fn entries(&self) -> &'static [&'static str];

    async fn export(&self, tenant: &Tenant) -> Result<Files, Failure>;

    async fn plan<'a>(&'a self, tenant: &'a Tenant, folder: &Folder) -> Result<Vec<Change<'a>>, Failure>;
}

#[async_trait(?Send)]
impl<K: Kind> AnyKind for K {
    fn name(&self) -> &'static str {
        Kind::name(self)
    }

    fn entries(&self) -> &'static [&'static str] {
        Kind::entries(self)
    }

    async fn export(&self, tenant: &Tenant) -> Result<Files, Failure> {
        let mut objects = self.fetch(tenant).await?;
        objects.retain(|object| self.is_managed(object));
        Ok(self.files(&objects))
    }

    async fn plan<'a>(&'a self, tenant: &'a Tenant, folder: &Folder) -> Result<Vec<Change<'a>>, Failure> {
        let wanted = self.read(tenant, folder).await?;
        let held = self.fetch(tenant).await?;
        let kind = Kind::name(self);
        let held_by_key: BTreeMap<_, _> = held.iter().map(|object| (self.key(object), object)).collect();
        let change = |action, name: String, (before, after): (&str, &str), make| {
            let title = title(kind, &name);
            let old = format!("{title} in the tenant");
            let new = format!("{title} in the files");
            let difference =
                TextDiff::from_lines(before, after).unified_diff().header(&old, &new).to_string();
            Change { action, kind, name, difference, defines: Vec::new(), can_lock_out: false, make }
        };
        let mut changes = Vec::new();
        let mut listed = BTreeSet::new();
        for object in wanted {
            let key = self.key(&object);
            let about = |failure: Failure| failure.about(title(kind, &key));
            if !listed.insert(key.clone()) {
                return Err(about(Failure::usage("it is in the files twice", "remove one of the two")));
            }
            let before = held_by_key.get(&key).copied();
            if before.is_some_and(|before| self.is_same(&object, before)) {
                continue;
            }
            self.check(tenant, &object, before).await.map_err(about)?;
            let old = before.filter(|before| self.is_managed(before)).map(|before| self.text(before));
            let action = if old.is_some() { Action::Update } else { Action::Create };
            let new = self.text(&object);
            let defines = self.defines(&object);
            let can_lock_out = self.can_lock_out(&object);
            let make: LocalBoxFuture<'a, _> = Box::pin(self.put(tenant, object, before.cloned()));
            let plain = change(action, key, (&old.unwrap_or_default(), &new), make);
            changes.push(Change { defines, can_lock_out, ..plain });
        }
        for object in held.iter().filter(|object| self.is_removable() && self.is_managed(object)) {
            let key = self.key(object);
            if !listed.contains(&key) {
                let make = Box::pin(self.remove(tenant, object.clone()));
                changes.push(change(Action::Remove, key, (&self.text(object), ""), make));
            }
        }
        Ok(changes)
    }
}

/// Returns a value as TOML.
pub(crate) fn to_toml(value: &impl serde::Serialize) -> String {
    toml::to_string(value).expect("strings, numbers, lists and tables all have a form in TOML")
}
