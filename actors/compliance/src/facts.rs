//! Reads the facts of a tenant's checks from the running Host.

use std::{collections::BTreeSet, time::Duration};

use aesp_call::View;
use aesp_catalog::Risk;
use aesp_governance::{Artifact, Entitlement, Sort};
use aesp_privacy::{Direction, Mode};
use aesp_proto::{Error, TenantId, Timestamp, v1};
use aesp_retention::{Limits, NewPolicy, NewRule};
use aesp_storage::{Store, Transaction};
use aesp_tenant::Capture;
use futures::future::{BoxFuture, try_join_all};
use serde_json::Value;

use crate::{
    Fact::{self, Is, Measures},
    Facts, Settings, Wiring,
    check::{Check, DAY_MS, NEVER, millis},
};

/// Rows of one transaction, which has five seconds.
const PAGE: usize = 200;

type Page<'t, T> = BoxFuture<'t, Result<(Vec<T>, String), Error>>;

/// Reads all pages of a list, each in a transaction of its own.
async fn pages<T: Send>(
    store: &Store,
    read: impl for<'t> Fn(&'t Transaction, String) -> Page<'t, T> + Send + Sync,
) -> Result<Vec<T>, Error> {
    let mut all = Vec::new();
    let mut cursor = String::new();
    loop {
        let (page, next) = store.run(|tx| read(tx, cursor.clone())).await?;
        all.extend(page);
        if next.is_empty() {
            return Ok(all);
        }
        cursor = next;
    }
}

/// Gives a page its cursor, if it is full.
fn page<T>(rows: Vec<T>, id: fn(&T) -> String) -> (Vec<T>, String) {
    let cursor = match rows.last() {
        Some(last) if rows.len() == PAGE => id(last),
        _ => String::new(),
    };
    (rows, cursor)
}

/// For a check that passes when there is nothing to examine.
fn or_else(facts: impl Iterator<Item = Fact>, is_right: bool, none: &str) -> Vec<Fact> {
    let mut facts = Vec::from_iter(facts);
    if facts.is_empty() {
        facts.push(Is(is_right, none.into()));
    }
    facts
}

pub(crate) fn administrators_role(tenant: TenantId) -> &'static str {
    if tenant == TenantId::PLATFORM { "platform-admin" } else { "tenant-admin" }
}

pub(crate) async fn flows(store: &Store, tenant: TenantId) -> Result<Vec<v1::DataFlow>, Error> {
    pages(store, move |tx, cursor| {
        Box::pin(async move {
            let found = aesp_privacy::flows(tx, tenant, "", &cursor, PAGE).await?;
            Ok((found.flows, found.next_cursor))
        })
    })
    .await
}

/// Returns the tenant's retention rules in the form that sets them.
pub(crate) async fn retention(tx: &Transaction, tenant: TenantId) -> Result<NewPolicy, Error> {
    let policy = aesp_retention::policy(tx, tenant).await?;
    let rules = policy.rules.iter().map(|rule| {
        let (days, name) = policy.kept(rule.class, 0);
        NewRule {
            name: name.into(),
            event_types: rule.event_types.clone(),
            action_prefix: rule.action_prefix.clone(),
            classifications: rule.classifications.clone(),
            days,
        }
    });
    Ok(NewPolicy { rules: rules.collect(), standard_days: policy.standard_days })
}

/// Returns after how many milliseconds the events of each rule are erased.
pub(crate) fn kept(policy: &NewPolicy, limits: &Limits) -> Vec<(String, u64)> {
    let standard = ("standard", policy.standard_days.unwrap_or(limits.default_days));
    let classes = policy.rules.iter().map(|rule| (rule.name.as_str(), rule.days)).chain([standard]);
    classes
        .map(|(name, days)| (name.into(), limits.bound(days).map_or(NEVER, |days| u64::from(days) * DAY_MS)))
        .collect()
}

/// The tenant whose facts are read.
pub(crate) struct Reader<'a> {
    pub(crate) wiring: &'a Wiring,
    pub(crate) view: &'a View,
    pub(crate) now: Timestamp,
    /// Lapses from this time on are to be reported.
    pub(crate) since: Timestamp,
}

impl Reader<'_> {
    pub(crate) async fn read(&self, settings: &Settings) -> Result<Facts, Error> {
        let mut facts = Box::pin(self.settings()).await?;
        let unused_for = Duration::from_millis(settings.limit(Check::find("unused-accounts")?));
        facts.extend(Box::pin(self.accounts(unused_for)).await?);
        facts.extend(self.roles());
        facts.extend(Box::pin(self.workflows_and_tools()).await?);
        facts.extend(Box::pin(self.reviews()).await?);
        facts.extend(Box::pin(self.personal_data()).await?);
        Ok(facts)
    }

    async fn settings(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let limits = self.wiring.retention;
        let config = self.view.tenant.config();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let mut facts = Facts::new();
                let playbooks = aesp_tenant::config_get(tx, tenant, aesp_threat::PLAYBOOKS).await?.value;
                let playbooks: Vec<Value> = serde_json::from_str(&playbooks).unwrap_or_default();
                let acting = playbooks.iter().filter(|one| one["dry_run"] != true);
                let acting = acting
                    .map(|one| Is(true, format!("playbook {}", one["name"].as_str().unwrap_or_default())));
                facts.insert("playbooks", or_else(acting, false, "no playbook acts"));

                let kept = kept(&retention(tx, tenant).await?, &limits).into_iter();
                let kept = Vec::from_iter(
                    kept.map(|(name, time)| Measures(format!("erasure of {name} events"), time)),
                );
                facts.extend([("audit-retention", kept.clone()), ("audit-retention-bounded", kept)]);

                let providers = aesp_federation::list_providers(tx, tenant).await?;
                let directories = aesp_directory::list(tx, tenant).await?;
                let sources = providers.iter().map(|one| Is(true, format!("provider {}", one.name)));
                let sources =
                    sources.chain(directories.iter().map(|one| Is(true, format!("directory {}", one.name))));
                facts.insert("single-sign-on", or_else(sources, false, "no provider or directory"));
                Ok::<_, Error>(facts)
            })
        });
        let mut facts = read.await?;
        let lifetime = config.token_lifetime().unwrap_or(self.wiring.token_lifetime);
        let lifetime = lifetime.min(config.longest_token().unwrap_or(lifetime));
        facts.insert("token-lifetime", vec![Measures("access tokens".into(), millis(lifetime))]);
        let capture = config.capture("");
        facts.insert(
            "audit-content",
            vec![Is(capture != Capture::Content, format!("capture by default: {capture:?}"))],
        );
        Ok(facts)
    }

    fn active(&self) -> impl Iterator<Item = &std::sync::Arc<aesp_identity::Principal>> {
        self.view.identity.principals().filter(|one| one.is_active() && !one.has_ended(self.now))
    }

    async fn accounts(&self, unused_for: Duration) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let now = self.now;
        let local = Vec::from_iter(self.active().filter(|one| one.persons.is_empty()));
        let mut key_ages = Vec::new();
        let mut codes = Vec::new();
        let mut owners = Vec::new();
        for accounts in local.chunks(PAGE) {
            let ids = Vec::from_iter(accounts.iter().map(|one| one.id));
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(ids.iter().copied().map(|id| async move {
                    let keys = aesp_identity::api_keys(tx, tenant, id, now).await?;
                    Ok::<_, Error>((keys, aesp_identity::has_codes(tx, tenant, id).await?))
                })))
            });
            for (account, (keys, has_codes)) in accounts.iter().zip(read.await?) {
                let name = &account.name;
                let current = keys.iter().filter(|key| key.expires_at_ms == 0);
                key_ages.extend(
                    current.map(|key| Fact::age(name.to_string(), Some(Timestamp(key.created_at_ms)), now)),
                );
                if !keys.is_empty() && self.view.is_administrator(account.id, now) {
                    codes.push(Is(
                        has_codes,
                        format!("{name}: {}", if has_codes { "enrolled" } else { "not enrolled" }),
                    ));
                }
                if account.kind == v1::PrincipalType::ServiceAccount {
                    owners.push(match account.owner.and_then(|owner| self.view.identity.active(owner)) {
                        Some(owner) => Is(true, format!("{name}: owned by {}", owner.name)),
                        None => Is(false, format!("{name}: no active owner")),
                    });
                }
            }
        }
        let mut unused = self.wiring.accounts.unused(tenant, unused_for, now).await?;
        unused.retain(|one| {
            let is_exempt = one.care.exempt.as_ref().is_some_and(|exempt| exempt.holds(now));
            one.account.is_active() && !one.account.has_ended(now) && !is_exempt
        });
        let unused = unused.iter().map(|one| Is(false, format!("{}: unused", one.account.name)));
        Ok(Facts::from([
            ("api-key-age", key_ages),
            ("admin-mfa", codes),
            ("account-owners", owners),
            ("unused-accounts", or_else(unused, true, "no account is unused")),
        ]))
    }

    fn roles(&self) -> Facts {
        let policy = &self.view.policy;
        let now = self.now;
        let administrators =
            Vec::from_iter(self.active().filter(|one| self.view.is_administrator(one.id, now)));
        let calling = administrators.iter().map(|one| {
            match policy
                .effective(one.id, now)
                .into_iter()
                .find(|permission| permission.action == "tool.invoke")
            {
                Some(permission) => Is(false, format!("{}: calls tools as {}", one.name, permission.role)),
                None => Is(true, format!("{}: calls no tool", one.name)),
            }
        });
        let wildcards = policy.roles().into_iter().filter(|role| !role.built_in).map(|role| {
            let all_actions =
                role.grants.iter().any(|grant| grant.actions.iter().any(|action| action == "*"));
            let is_any_tool = |one: &v1::EffectivePermission| {
                one.action == "tool.invoke" && ["*", "tool:*"].contains(&one.resource.as_str())
            };
            let is_wide = all_actions || role.permissions().iter().any(is_any_tool);
            Is(!is_wide, format!("role {}{}", role.name, if is_wide { ": has a wildcard" } else { "" }))
        });
        let defined = policy.separations().iter().map(|one| Is(true, format!("separation {}", one.name)));
        let broken = self.active().flat_map(|one| {
            let conflicts = policy.conflicts(one.id, policy.separations(), now);
            conflicts.map(move |conflict| {
                Is(false, format!("{}: holds {}", one.name, conflict.roles.join(" and ")))
            })
        });
        Facts::from([
            ("admin-count", vec![Measures("administrators".into(), administrators.len() as u64)]),
            ("admins-call-no-tools", calling.collect()),
            ("no-wildcard-grants", or_else(wildcards, true, "only built-in roles")),
            ("separation-of-duty", or_else(defined.chain(broken), false, "no separation is defined")),
        ])
    }

    async fn workflows_and_tools(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let store = &self.wiring.store;
        let read = store.run(move |tx| {
            Box::pin(async move {
                let workflows = aesp_governance::list_workflows(tx, tenant).await?;
                Ok::<_, Error>((workflows, aesp_governance::list_owners(tx, tenant).await?))
            })
        });
        let (workflows, owners) = read.await?;
        let mut facts = Facts::new();
        // A workflow for some names covers no other; one for high risks is enough.
        for (check, sort, name) in [
            ("tool-approval", Sort::Contract, ""),
            ("role-approval", Sort::Role, administrators_role(tenant)),
            ("policy-approval", Sort::Policy, ""),
            ("workflow-approval", Sort::Workflow, ""),
        ] {
            let change = Artifact::change(sort, name, "", b"");
            let covering = workflows.iter().filter(|(_, one)| one.demands(&change));
            let covering = covering.map(|(_, one)| Is(true, format!("workflow {}", one.name)));
            facts.insert(check, or_else(covering, false, "no workflow covers it"));
        }
        let risky =
            self.view.catalog.all().map(|tool| tool.contract()).filter(|tool| tool.risk() == Risk::High);
        let risky = Vec::from_iter(risky.map(Artifact::contract));
        let owned = owners
            .iter()
            .filter(|one| !one.owners.is_empty() && matches!(one.entitlement, Entitlement::Tool(_)));
        let owned = BTreeSet::from_iter(owned.map(|one| one.entitlement.name()));
        let ownership = risky.iter().map(|tool| {
            let is_owned = owned.contains(tool.name.as_str());
            Is(is_owned, format!("{}: {}", tool.id, if is_owned { "has an owner" } else { "no owner" }))
        });
        facts.insert("tool-owners", ownership.collect());
        let mut tested = Vec::new();
        for tools in risky.chunks(PAGE) {
            let tools = tools.to_vec();
            let read = store.run(move |tx| {
                Box::pin(try_join_all(tools.iter().cloned().map(|tool| async move {
                    // The platform tests the tools that it offers.
                    let passed = match aesp_governance::report_of(tx, tenant, &tool).await? {
                        None => aesp_governance::report_of(tx, TenantId::PLATFORM, &tool).await?,
                        own => own,
                    };
                    let passed = passed.map(|report| report.passed);
                    let how = passed.map_or("not tested", |passed| if passed { "passed" } else { "failed" });
                    Ok::<_, Error>(Is(passed == Some(true), format!("{}: {how}", tool.id)))
                })))
            });
            tested.extend(read.await?);
        }
        facts.insert("tools-tested", tested);
        Ok(facts)
    }

    /// Reads what has to be reviewed or closed in time.
    async fn reviews(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let store = &self.wiring.store;
        let now = self.now;
        let reviews = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_governance::list_reviews(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let role = Entitlement::Role(administrators_role(tenant).into());
        let completed = reviews.await?.into_iter().filter(|one| {
            one.plan.entitlement == role && !one.was_cancelled() && one.counts.open + one.counts.reported == 0
        });
        let reviewed = completed.filter_map(|one| Some(one.ended?.0)).max();

        let overrides = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_governance::list_overrides(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let overrides = overrides.await?.into_iter().filter(|one| one.review.is_none());
        let overrides = overrides
            .map(|one| Fact::age(one.id.to_string(), Some(one.ended.map_or(one.until, |end| end.0)), now));
        let overrides = or_else(overrides, true, "no override waits for its review");

        let incidents = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let found = aesp_threat::incidents(tx, tenant, false, cursor.parse().ok(), PAGE).await?;
                Ok((found.incidents, found.next_cursor))
            })
        });
        let incidents = incidents.await?.into_iter();
        let incidents =
            incidents.map(|one| Fact::age(one.incident_id, Some(Timestamp(one.opened_at_ms)), now));
        let incidents = or_else(incidents, true, "no incident is open");

        let requests = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let found = aesp_privacy::requests(tx, tenant, None, &cursor, PAGE, now).await?;
                Ok((found.requests, found.next_cursor))
            })
        });
        let overdue = requests.await?.into_iter().filter(|one| one.state == "overdue");
        let overdue = overdue.map(|one| Is(false, format!("{}: overdue", one.request_id)));
        Ok(Facts::from([
            ("admin-access-reviewed", vec![Fact::age("last completed review", reviewed, now)]),
            ("overrides-reviewed", overrides),
            ("incidents-closed", incidents),
            ("subject-requests-on-time", or_else(overdue, true, "no request is overdue")),
        ]))
    }

    /// Holds the data that tools were seen to carry against today's rules.
    async fn personal_data(&self) -> Result<Facts, Error> {
        let masked =
            [("card-data-masked", "pci"), ("health-data-masked", "phi"), ("personal-data-masked", "pii")];
        let privacy = self.view.tenant.config().privacy();
        if privacy.mode == Mode::Off {
            let checks = masked.into_iter().map(|(check, _)| check).chain(["tool-purposes"]);
            return Ok(checks
                .map(|check| (check, vec![Is(false, "unknown: privacy.mode is OFF".into())]))
                .collect());
        }
        let mut flows = flows(&self.wiring.store, self.view.tenant.id()).await?;
        flows.retain(|flow| self.view.catalog.find(&flow.tool, None).is_some());
        let labelled =
            |label: &'static str| flows.iter().filter(move |flow| flow.labels.iter().any(|own| own == label));
        let rules = privacy.rules().ok();
        let mut facts = Facts::new();
        for (check, label) in masked {
            let results = labelled(label).filter(|flow| flow.direction == Direction::Results.as_str());
            let seen = BTreeSet::from_iter(results.map(|flow| (&flow.tool, &flow.data_type)));
            let judged = seen.into_iter().map(|(tool, name)| {
                let action = rules.as_ref().and_then(|rules| {
                    if privacy.mode != Mode::Enforce {
                        return None;
                    }
                    Some(rules.action(rules.detector().data_type(name)?, Direction::Results, tool))
                });
                match action.filter(|action| !action.passes()) {
                    Some(action) => Is(true, format!("{name} from {tool}: {}", action.as_str())),
                    None => Is(false, format!("{name} from {tool}: unmasked")),
                }
            });
            facts.insert(check, judged.collect());
        }
        let tools = BTreeSet::from_iter(labelled("pii").map(|flow| &flow.tool));
        let purposes = tools.into_iter().filter_map(|name| self.view.catalog.find(name, None)).map(|tool| {
            let purposes = Vec::from_iter(tool.contract().purposes()).join(", ");
            let shown = if purposes.is_empty() { "no purpose" } else { &purposes };
            Is(!purposes.is_empty(), format!("{}: {shown}", tool.contract().name()))
        });
        facts.insert("tool-purposes", purposes.collect());
        Ok(facts)
    }
}
