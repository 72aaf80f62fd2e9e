//! The scans of a whole document or text.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, LazyLock},
};

use aesp_data_types::tables;
use aesp_decode::json::{Leaf, Visitor, walk};
use aesp_scan::{Rules, Scan, tenant::Tenant};
use serde_json::Value;

use crate::{
    DataType, Error, Finding, Hints, Remembered,
    covered::nested,
    evidence::{Evidence, Running},
    locate::{Known, Locate},
};

/// Finds the built-in types, and a tenant's own.
#[derive(Clone)]
pub struct Detector {
    pub(crate) rules: Rules,
    pub(crate) own_types: Arc<[Arc<DataType>]>,
    /// With a tenant's types, the detector without their patterns, words and fields.
    pub(crate) base: Option<Arc<Self>>,
    pub(crate) remembered: Option<Arc<Remembered>>,
    /// Whether the documents answer a call whose arguments identify one person.
    pub(crate) is_look_up: bool,
}

impl fmt::Debug for Detector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Detector").field("types", &self.types().count()).finish()
    }
}

impl Detector {
    /// Returns the detector of the built-in types.
    #[must_use]
    pub fn builtin() -> Arc<Self> {
        static DETECTOR: LazyLock<Arc<Detector>> = LazyLock::new(|| {
            Arc::new(Detector {
                rules: Rules::default(),
                own_types: Arc::default(),
                base: None,
                remembered: None,
                is_look_up: false,
            })
        });
        Arc::clone(&DETECTOR)
    }

    /// Returns a detector of the built-in types and a tenant's, which are a JSON array as in `docs/reference/data-types.md`.
    ///
    /// # Errors
    /// [`Error::InvalidTypes`], which names the type and the cause.
    pub fn with_types(json: &str) -> Result<Arc<Self>, Error> {
        let builtin = Self::builtin();
        let mut keys = Arc::clone(&builtin.rules.keys);
        let tenant = Tenant::read(json, builtin.rules.builtin, &mut keys).map_err(Error::InvalidTypes)?;
        if tenant.types().next().is_none() {
            return Ok(builtin);
        }
        let base = Self { own_types: tenant.types().cloned().collect(), ..Self::clone(&builtin) };
        let rules = Rules { keys, tenant: Some(Arc::new(tenant)), ..Rules::default() };
        Ok(Arc::new(Self { rules, base: Some(Arc::new(base.clone())), ..base }))
    }

    /// Returns a detector for the answer to a call about one person. A lone `name` or `city` in it needs no identifier beside it.
    #[must_use]
    pub fn for_look_up(&self) -> Arc<Self> {
        Arc::new(Self { is_look_up: true, ..self.clone() })
    }

    /// Returns the sensitive columns that a query of SQL renames, by their new names.
    #[must_use]
    pub fn aliases_in(&self, query: &str) -> BTreeMap<String, String> {
        self.rules.keys.aliases_in(query)
    }

    /// Returns a detector for the answer to a query with these aliases.
    #[must_use]
    pub fn with_aliases(&self, aliases: &BTreeMap<String, String>) -> Arc<Self> {
        let keys = Arc::new(self.rules.keys.with_aliases(aliases.clone()));
        let rules = Rules { keys, ..self.rules.clone() };
        Arc::new(Self { rules, ..self.clone() })
    }

    /// Returns the built-in types, then the tenant's.
    pub fn types(&self) -> impl Iterator<Item = &Arc<DataType>> {
        self.rules.builtin.types.iter().chain(self.own_types.iter())
    }

    pub(crate) fn is_own(&self, data_type: &Arc<DataType>) -> bool {
        self.own_types.iter().any(|own| Arc::ptr_eq(own, data_type))
    }

    /// Returns the type of a name.
    #[must_use]
    pub fn data_type(&self, name: &str) -> Option<&Arc<DataType>> {
        self.types().find(|data_type| data_type.name == name)
    }

    /// Returns the findings of a JSON document, sorted by span and without overlaps. Empty input has none.
    ///
    /// # Errors
    /// If the JSON is malformed or exceeds a limit.
    pub fn scan(&self, json: &[u8], hints: &Hints<'_>) -> Result<Vec<Finding>, Error> {
        Ok(nested(self.document(json, hints.schema, &Known::new(hints.known), false)?.0))
    }

    /// Returns the findings of plain text. Spans are bytes of `text`, and pointers are empty.
    ///
    /// # Errors
    /// If the text exceeds a limit.
    pub fn scan_text(&self, text: &str, hints: &Hints<'_>) -> Result<Vec<Finding>, Error> {
        self.plain(text, hints.schema, &Known::new(hints.known)).map(nested)
    }

    /// Returns the types of the credentials in a text whose format leaves no doubt, each once. It has no limits, and is faster than a scan.
    #[must_use]
    pub fn certain_credentials(&self, text: &str) -> Vec<&Arc<DataType>> {
        let mut hits = Vec::new();
        Scan::new(&self.rules, text, &mut hits).credentials();
        hits.retain(|hit| hit.confidence >= tables::CERTAIN);
        let is_found =
            |data_type: &&Arc<DataType>| hits.iter().any(|hit| Arc::ptr_eq(hit.data_type, data_type));
        self.types().filter(is_found).collect()
    }

    /// Scans a document. The running text of a stream's chunk is returned instead of being scanned. Each finding is followed by
    /// those that it covers.
    pub(crate) fn document(
        &self,
        json: &[u8],
        schema: Option<&Value>,
        known: &Known,
        is_chunk: bool,
    ) -> Result<(Vec<Finding>, Vec<Running>), Error> {
        let mut evidence = Evidence::of_document(self, json, schema, is_chunk)?;
        let base = self
            .base
            .as_deref()
            .map(|base| Evidence::of_document(base, json, schema, is_chunk))
            .transpose()?;
        let has_hits = !evidence.hits.is_empty() || base.as_ref().is_some_and(|base| !base.hits.is_empty());
        if !has_hits && known.lexicon.is_empty() && !self.remembers() {
            return Ok((Vec::new(), evidence.running.take().unwrap_or_default()));
        }
        let opened = evidence.opened.clone();
        let json = opened.as_ref().map_or(json, |opened| &opened.json);
        let mut locate = Locate::new(self, &evidence, base.as_deref(), known);
        walk(json, &mut locate, &mut ())?;
        let mut findings = locate.findings;
        let running = evidence.running.take().unwrap_or_default();
        evidence.assign(base, json.len(), &mut findings);
        Ok((findings, running))
    }

    /// Scans plain text. Each finding is followed by those that it covers.
    pub(crate) fn plain(
        &self,
        text: &str,
        schema: Option<&Value>,
        known: &Known,
    ) -> Result<Vec<Finding>, Error> {
        let evidence = Evidence::of_text(self, text, schema)?;
        let base = self.base.as_deref().map(|base| Evidence::of_text(base, text, schema)).transpose()?;
        let mut locate = Locate::new(self, &evidence, base.as_deref(), known);
        locate.leaf(&mut (), &Leaf::plain(text))?;
        let mut findings = locate.findings;
        evidence.assign(base, text.len(), &mut findings);
        Ok(findings)
    }
}
