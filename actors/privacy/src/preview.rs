//! Masks a sample as a call's data would be masked. Nothing of it is stored or counted.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use aesp_detect::{DataType, Finding, TOKEN, with_covered};
use aesp_proto::{Error, v1};
use bytes::Bytes;
use serde_json::Value;

use crate::{Action, Direction, Plan, Privacy, Rules, Scope};

const MAX_SAMPLE_BYTES: usize = 128 << 10;

/// What rules make of a sample.
#[derive(Debug)]
pub struct Preview {
    /// The masked sample and its findings.
    pub shown: v1::MaskingPreview,
    /// The types in the sample that don't pass.
    pub masked_types: Vec<Arc<DataType>>,
}

impl Rules {
    /// Compiles rules that aren't stored. They stay out of the cache of the rules in force.
    ///
    /// # Errors
    /// `INVALID_REQUEST` with what is wrong.
    pub async fn draft(text: String) -> Result<Arc<Self>, Error> {
        let compiled = tokio::task::spawn_blocking(move || Self::compile(&text));
        match compiled.await.map_err(Error::internal)? {
            Ok(rules) => Ok(Arc::new(rules)),
            Err(why) => Err(Error::invalid(format!("the rules can't be read: {why}"))),
        }
    }

    /// Returns the built-in types and the tenant's own.
    #[must_use]
    pub fn data_types(&self) -> Vec<v1::SensitiveDataType> {
        let types = self.detector().types().filter(|data| data.name != TOKEN);
        let wire = types.map(|data| v1::SensitiveDataType {
            name: data.name.clone(),
            description: data.description.clone(),
            labels: data.labels.clone(),
        });
        wire.collect()
    }
}

impl Privacy {
    /// Masks a sample as one text of a call, for a caller without `data.disclose`. The scope's session must be one that doesn't exist.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for a sample of more than 128 KiB, or those of [`Privacy::scan`].
    pub async fn preview(
        &self,
        scope: Scope,
        rules: &Rules,
        direction: Direction,
        sample: &str,
    ) -> Result<Preview, Error> {
        if sample.len() > MAX_SAMPLE_BYTES {
            return Err(Error::invalid("the sample is longer than 128 KiB").remedy("try a part of it"));
        }
        let mut data = self.begin(scope, rules).await?;
        // With the tenant's real hashes, a preview would confirm guesses of the values behind them.
        data.hash_domain = "preview";
        let json = Bytes::from(Value::from(sample).to_string());
        let mut findings = self.scan(rules, &mut data, &json, None).await?;
        findings.retain(|finding| finding.data_type.name != TOKEN);

        let mut actions = BTreeMap::new();
        let mut masked_types = Vec::new();
        for finding in with_covered(&findings) {
            let action = rules.action(&finding.data_type, direction, &data.scope.tool);
            let is_first = actions.insert(finding.data_type.name.clone(), action).is_none();
            if is_first && !action.passes() {
                masked_types.push(Arc::clone(&finding.data_type));
            }
        }
        let mut shown = v1::MaskingPreview { findings: listed(&findings, &actions), ..Default::default() };
        let restore = HashMap::new();
        let plan = Plan { direction, actions: &actions, enforce: true, schema: None, restore: &restore };
        match data.mask(&json, &findings, plan) {
            Ok(masked) => shown.masked = serde_json::from_slice(&masked).map_err(Error::internal)?,
            Err(refusal) => refusal.message().clone_into(&mut shown.refusal),
        }
        Ok(Preview { shown, masked_types })
    }
}

/// Lists each value once for each of its types, in the order of the sample.
fn listed(findings: &[Finding], actions: &BTreeMap<String, Action>) -> Vec<v1::SampleFinding> {
    let mut seen = BTreeSet::new();
    let mut listed = Vec::new();
    for finding in with_covered(findings) {
        let data_type = &finding.data_type.name;
        if seen.insert([data_type, &finding.value]) {
            listed.push(v1::SampleFinding {
                data_type: data_type.clone(),
                value: finding.value.clone(),
                action: actions[data_type].as_str().to_owned(),
                rule: finding.rule.to_owned(),
            });
        }
    }
    listed
}
