//! Reads the facts of the checks of access, approvals and emergencies.

use aesp_governance::TenantView;
use aesp_proto::Error;

use super::{
    PAGE, Reader, authority::Authority, page, pages, privileges, probes, separation, workflows::Coverage,
};
use crate::{Fact, Facts, Settings, check::Check};

impl Reader<'_> {
    pub(super) async fn access(&self, settings: &Settings) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let store = &self.wiring.store;
        let policies = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_policy::list_policies(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let policies = policies.await?;
        let workflows = store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_governance::list_workflows(tx, tenant).await?) })
        });
        let workflows = Vec::from_iter(workflows.await?.into_iter().map(|(_, workflow)| workflow));

        let delegations = Box::pin(self.delegations()).await?;

        let view = TenantView::from(self.view);
        let names = policies.iter().map(|policy| (policy.id.to_string(), policy.name.clone())).collect();
        let most_administrators = settings.limit(Check::find("admin-count")?);
        // The checks of masking report rules that can't be read.
        let rules = self.view.tenant.config().privacy().rules().ok();
        let data = probes::kinds_of_data(rules.as_deref());
        let now = self.now;
        let surveyed = tokio::task::spawn_blocking(move || {
            let authority = Authority::survey(view, names, now);
            Survey {
                privileges: privileges::read(&authority, most_administrators),
                separation: separation::facts(&authority, &workflows, &delegations, &data),
                coverage: Coverage::of(&authority, &workflows),
                authority,
            }
        });
        let Survey { authority, privileges, separation, coverage } =
            surveyed.await.map_err(Error::internal)?;

        let mut facts = Box::pin(self.privileges(&authority, privileges)).await?;
        facts.insert("separation-of-duty", separation);
        let credentials = Box::pin(self.credentials()).await?;
        facts.extend(Box::pin(self.accounts(&credentials, settings)).await?);
        facts.extend(Box::pin(self.logins(&authority, &credentials)).await?);
        facts.extend(Box::pin(self.lifetimes()).await?);
        facts.extend(Box::pin(self.approvals(&authority, &coverage, &policies, &credentials)).await?);
        facts.extend(Box::pin(self.emergencies(&coverage, settings, &credentials)).await?);
        facts.extend(Box::pin(self.tools(&authority)).await?);
        facts.insert("policy-stages", Box::pin(self.policy_stages(&policies)).await?);
        facts.insert("admin-access-reviewed", Box::pin(self.access_reviews(&authority, &credentials)).await?);
        facts.extend(Box::pin(self.disclosures(&authority)).await);
        for (check, more) in Box::pin(self.recipients(&authority)).await? {
            facts.entry(check).or_default().extend(more);
        }
        Ok(facts)
    }
}

/// What is computed from the view, off the threads that serve requests.
struct Survey {
    authority: Authority,
    privileges: privileges::Privileges,
    separation: Vec<Fact>,
    coverage: Coverage,
}
