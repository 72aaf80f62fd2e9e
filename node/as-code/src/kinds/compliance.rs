//! The limits and exceptions of compliance checks, and the applied profiles.

use std::collections::{BTreeMap, BTreeSet};

use aesp_compliance::Profile;
use aesp_node_command::failure::Failure;
use aesp_proto::{Clock, SystemClock, v1};
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "compliance.toml";

pub(super) struct Compliance;

#[derive(Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
struct ComplianceFile {
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    profiles: BTreeSet<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    limits: BTreeMap<String, toml::Value>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    exceptions: BTreeMap<String, Exception>,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Exception {
    owner: String,
    reason: String,
    #[serde(with = "crate::time")]
    until: i64,
}

/// Profiles are applied after limits and exceptions, which a profile would refuse or hold for an approval.
#[derive(Clone)]
pub(super) enum Entry {
    Limit { check: String, limit: String },
    Exception { check: String, terms: Exception },
    Profile { name: String },
}

fn text(entries: &[Entry]) -> String {
    let mut file = ComplianceFile::default();
    for entry in entries.iter().cloned() {
        match entry {
            Entry::Limit { check, limit } => file.limits.extend([(check, toml::Value::String(limit))]),
            Entry::Exception { check, terms } => file.exceptions.extend([(check, terms)]),
            Entry::Profile { name } => file.profiles.extend([name]),
        }
    }
    to_toml(&file)
}

impl Kind for Compliance {
    type Object = Entry;

    fn name(&self) -> &'static str {
        "compliance"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Entry>, Failure> {
        let request =
            v1::GetComplianceStatusRequest { tenant_id: tenant.id.clone(), framework: String::new() };
        let status = tenant.client.compliance().get_compliance_status(request).await?.into_inner();
        let settings = status.settings.unwrap_or_default();
        let limits = BTreeMap::from_iter(settings.limits);
        let mut all = Vec::from_iter(limits.into_iter().map(|(check, limit)| Entry::Limit { check, limit }));
        for exception in settings.exceptions {
            let owner = tenant.name(&exception.owner_id).await?;
            let terms = Exception { owner, reason: exception.reason, until: exception.until_ms };
            all.push(Entry::Exception { check: exception.check, terms });
        }
        all.extend(settings.profiles.into_iter().map(|name| Entry::Profile { name }));
        Ok(all)
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Entry>, Failure> {
        let file: ComplianceFile = folder.toml(FILE)?;
        let in_file = |error| Failure::from(error).about(FILE);
        let mut all = Vec::new();
        for (check, limit) in file.limits {
            let limit = limit.as_str().map_or_else(|| limit.to_string(), str::to_owned);
            let limit = aesp_compliance::stored_limit(&check, &limit).map_err(in_file)?;
            all.push(Entry::Limit { check, limit });
        }
        for (check, mut terms) in file.exceptions {
            // An exception that has ended is history, and the Host would refuse it.
            if terms.until > SystemClock.now().0 {
                terms.owner = tenant.name(&terms.owner).await?;
                all.push(Entry::Exception { check, terms });
            }
        }
        for name in file.profiles {
            let name = Profile::find(&name).map_err(in_file)?.name().to_owned();
            all.push(Entry::Profile { name });
        }
        Ok(all)
    }

    fn key(&self, entry: &Entry) -> String {
        match entry {
            Entry::Limit { check, .. } => format!("limit {check}"),
            Entry::Exception { check, .. } => format!("exception {check}"),
            Entry::Profile { name } => format!("profile {name}"),
        }
    }

    fn text(&self, entry: &Entry) -> String {
        text(std::slice::from_ref(entry))
    }

    fn files(&self, all: &[Entry]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    async fn check(&self, tenant: &Tenant, wanted: &Entry, _: Option<&Entry>) -> Result<(), Failure> {
        if let Entry::Exception { terms, .. } = wanted {
            tenant.accounts().await?.named_in(FILE, &terms.owner)?;
        }
        Ok(())
    }

    async fn put(&self, tenant: &Tenant, wanted: Entry, _: Option<Entry>) -> Result<(), Failure> {
        let mut client = tenant.client.compliance();
        let tenant_id = tenant.id.clone();
        match wanted {
            Entry::Limit { check, limit } => {
                client
                    .set_compliance_limit(v1::SetComplianceLimitRequest { tenant_id, check, limit })
                    .await?;
            }
            Entry::Exception { check, terms: Exception { owner, reason, until } } => {
                let request =
                    v1::AddComplianceExceptionRequest { tenant_id, check, owner, reason, until_ms: until };
                client.add_compliance_exception(request).await?;
            }
            Entry::Profile { name } => {
                let request = v1::ApplyComplianceProfileRequest { tenant_id, name, dry_run: false };
                client.apply_compliance_profile(request).await?;
            }
        }
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Entry) -> Result<(), Failure> {
        let mut client = tenant.client.compliance();
        let tenant_id = tenant.id.clone();
        match held {
            Entry::Limit { check, .. } => {
                let request = v1::SetComplianceLimitRequest { tenant_id, check, limit: String::new() };
                client.set_compliance_limit(request).await?
            }
            Entry::Exception { check, .. } => {
                client
                    .end_compliance_exception(v1::EndComplianceExceptionRequest { tenant_id, check })
                    .await?
            }
            Entry::Profile { name } => {
                client
                    .remove_compliance_profile(v1::RemoveComplianceProfileRequest { tenant_id, name })
                    .await?
            }
        };
        Ok(())
    }
}
