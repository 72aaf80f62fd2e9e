use aesp_proto::v1;
use clap::{Args, Subcommand, value_parser};

use super::filter::{Times, event_type};
use crate::{context::Context, failure::Failure, page::Page};

const RULES: &[&str] = &["name", "retain_days", "event_types", "action_prefix", "classifications"];
const HOLDS: &[&str] = &["hold_id", "active", "principal_id", "from_ms", "to_ms", "reason"];
const DESTROYED: &[&str] =
    &["destroyed_at_ms", "class", "principal_id", "from_ms", "to_ms", "events", "rule"];
const PARTITIONS: &[&str] = &["class", "from_ms", "to_ms", "until_ms", "held_by"];
const ACCESS: &[&str] = &["tool", "principal_name", "principal_id", "could", "succeeded", "failed", "denied"];

/// How long events are kept.
#[derive(Subcommand, Debug)]
pub(crate) enum Retention {
    /// Show the current retention rules, or an earlier version.
    Show {
        /// The version of the rules [default: the latest].
        #[arg(long, default_value_t = 0)]
        version: u64,
    },
    /// Change the retention rules, or the days of other events. What is omitted stays unchanged.
    Set(Set),
    /// List the time partitions that still have a key, and when each key will be destroyed.
    Partitions,
}

#[derive(Args, Debug)]
pub(crate) struct Set {
    /// A rule: name=NAME,days=DAYS and any number of type=TYPE, action=PREFIX, classification=NAME. The first rule that matches an event
    /// applies. days=0 keeps events forever. May be repeated; replaces the current list.
    #[arg(long = "rule", value_parser = rule, value_name = "RULE")]
    rules: Vec<v1::RetentionRule>,
    /// Days to keep events that match no rule; 0 for forever.
    #[arg(long, value_name = "DAYS")]
    standard_days: Option<u32>,
    /// Fail unless this is the current version of the rules [default: any version].
    #[arg(long, default_value_t = 0, value_name = "VERSION")]
    expect: u64,
    /// Reset what is omitted: no rules, and the platform's days.
    #[arg(long)]
    replace: bool,
    /// Lengthen every shorter period to this: of the rules, of other events, and of classes that no rule names any more.
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..))]
    #[arg(conflicts_with_all = ["rules", "standard_days", "replace"])]
    at_least_days: Option<u32>,
    /// Shorten every longer period to this. Events that are older are then erased.
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..))]
    #[arg(conflicts_with_all = ["rules", "standard_days", "replace", "at_least_days"])]
    at_most_days: Option<u32>,
}

/// The shortest and the longest period that is wanted.
#[derive(Clone, Copy)]
struct Bounds {
    least: Option<u32>,
    most: Option<u32>,
}

impl Bounds {
    /// Returns the new days of a period that is outside them. 0 days are for ever.
    fn moved(self, days: u32) -> Option<u32> {
        let raised = self.least.filter(|least| (1..*least).contains(&days));
        raised.or(self.most.filter(|most| days == 0 || days > *most))
    }

    fn apply(self, stored: v1::RetentionPolicy, request: &mut v1::SetRetentionPolicyRequest) {
        for rule in &mut request.rules {
            rule.retain_days = self.moved(rule.retain_days).unwrap_or(rule.retain_days);
        }
        request.standard_days = self.moved(stored.standard_days).or(request.standard_days);
        for class in stored.former {
            if let Some(retain_days) = self.moved(class.retain_days) {
                request.former.push(v1::RetentionRule { retain_days, ..class });
            }
        }
    }
}

impl Set {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut retention = ctx.client()?.retention();
        let mut request = v1::SetRetentionPolicyRequest {
            tenant_id: ctx.tenant(),
            rules: self.rules,
            standard_days: self.standard_days,
            expected_version: self.expect,
            former: Vec::new(),
        };
        if !self.replace {
            let latest = v1::GetRetentionPolicyRequest { tenant_id: ctx.tenant(), version: 0 };
            let read = retention.get_retention_policy(latest).await.map_err(Failure::from);
            let found = read.map(|policy| Some(policy.into_inner()));
            let bounds = Bounds { least: self.at_least_days, most: self.at_most_days };
            // Periods that can't be read can't be moved.
            let is_bounded = bounds.least.or(bounds.most).is_some();
            let stored =
                if is_bounded { found } else { crate::update::readable(ctx, found, "the retention rules") };
            let stored = stored?.unwrap_or_default();
            if request.rules.is_empty() {
                request.rules.clone_from(&stored.rules);
            }
            if stored.standard_days_set {
                request.standard_days.get_or_insert(stored.standard_days);
            }
            if request.expected_version == 0 {
                request.expected_version = stored.version;
            }
            bounds.apply(stored, &mut request);
        }
        ctx.show("RetentionPolicy", retention.set_retention_policy(request).await?)
    }
}

fn rule(text: &str) -> Result<v1::RetentionRule, String> {
    let mut rule = v1::RetentionRule::default();
    let mut days = None;
    for part in text.split(',') {
        let (key, value) = part.split_once('=').ok_or("a rule is name=NAME,days=DAYS,…")?;
        match key {
            "name" => value.clone_into(&mut rule.name),
            "days" => days = Some(value.parse().map_err(|_| "days is a number")?),
            "type" => rule.event_types.push(event_type(value)?.as_str_name().to_owned()),
            "action" => value.clone_into(&mut rule.action_prefix),
            "classification" => rule.classifications.push(value.to_uppercase()),
            other => return Err(format!("{other} is none of name, days, type, action, classification")),
        }
    }
    rule.retain_days = days.ok_or("a rule says days=DAYS")?;
    Ok(rule)
}

impl Retention {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut retention = ctx.client()?.retention();
        let tenant_id = ctx.tenant();
        match self {
            Self::Show { version } => {
                let request = v1::GetRetentionPolicyRequest { tenant_id, version };
                let answer = retention.get_retention_policy(request).await?;
                ctx.show_list("RetentionPolicy", answer, "rules", RULES)
            }
            Self::Set(set) => set.run(ctx).await,
            Self::Partitions => {
                let request = v1::ListAuditPartitionsRequest { tenant_id };
                let answer = retention.list_audit_partitions(request).await?;
                ctx.show_list("ListAuditPartitionsResponse", answer, "partitions", PARTITIONS)
            }
        }
    }
}

/// Legal holds: the events they cover are never erased, by retention rules or on request.
#[derive(Subcommand, Debug)]
pub(crate) enum Hold {
    /// Place a hold on all of a tenant's events, or on those of a principal or time range.
    #[command(visible_alias = "create")]
    Place {
        /// Only events about this principal, by name or id.
        #[arg(long, default_value = "", hide_default_value = true, value_name = "NAME")]
        principal: String,
        /// Only what concerns this data subject, as aesp privacy erase names it.
        #[arg(long, default_value = "", hide_default_value = true, conflicts_with = "principal")]
        subject: String,
        /// Only events at or after this time: a date or time (UTC unless it has an offset), epoch time, or 90m for 90 minutes ago.
        #[arg(long, visible_alias = "since", value_parser = crate::when::past, value_name = "TIME")]
        from: Option<i64>,
        /// Only events before this time.
        #[arg(long, visible_alias = "until", value_parser = crate::when::past, value_name = "TIME")]
        to: Option<i64>,
        /// The reason, which is stored with the hold.
        #[arg(long)]
        reason: String,
    },
    /// Release a hold.
    Release {
        /// The hold id, from aesp audit hold list.
        hold_id: String,
        /// The reason for the release.
        #[arg(long)]
        reason: String,
    },
    /// List holds, including released ones.
    List,
}

impl Hold {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut retention = ctx.client()?.retention();
        let tenant_id = ctx.tenant();
        match self {
            Self::Place { principal, subject, from, to, reason } => {
                if let Some(warning) = aesp_privacy::identifier_warning(&subject) {
                    ctx.warnings.show(&warning);
                }
                let is_on_subject = !subject.is_empty();
                let request = v1::PlaceLegalHoldRequest {
                    tenant_id,
                    principal_id: principal,
                    subject,
                    from_ms: from.unwrap_or_default(),
                    to_ms: to.unwrap_or_default(),
                    reason,
                };
                let hold = retention.place_legal_hold(request).await?;
                if is_on_subject {
                    ctx.console.note(
                        "The hold keeps whole results. Other people in them can still be erased, but those results stay until it is released. \
                         It keeps only sessions in which the identifier is found, so none while the privacy mode is OFF.",
                    )?;
                }
                ctx.show("LegalHold", hold)
            }
            Self::Release { hold_id, reason } => {
                let request = v1::ReleaseLegalHoldRequest { tenant_id, hold_id, reason };
                let hold = retention.release_legal_hold(request).await?;
                if !hold.get_ref().principal_id.is_empty() {
                    ctx.console.note("Repeat the erasures that this hold limited. Their certificates name it under kept_for_holds; for those that had a request, aesp privacy request list shows it too.")?;
                }
                ctx.show("LegalHold", hold)
            }
            Self::List => {
                let answer = retention.list_legal_holds(v1::ListLegalHoldsRequest { tenant_id }).await?;
                ctx.show_list("ListLegalHoldsResponse", answer, "holds", HOLDS)
            }
        }
    }
}

#[derive(Args, Debug)]
pub(crate) struct Erase {
    /// The principal whose data to erase, by name or id. The id also works for an account that has been removed.
    #[arg(long, value_name = "NAME")]
    principal: String,
    /// The reason, which is stored in the report.
    #[arg(long)]
    reason: String,
}

impl Erase {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::EraseSubjectRequest {
            tenant_id: ctx.tenant(),
            principal_id: self.principal,
            reason: self.reason,
        };
        ctx.show("EraseSubjectResponse", ctx.client()?.retention().erase_subject(request).await?)
    }
}

#[derive(Args, Debug)]
pub(crate) struct Destructions {
    #[command(flatten)]
    page: Page,
}

impl Destructions {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::ListDestructionsRequest { tenant_id: ctx.tenant(), page: self.page.into() };
        let answer = ctx.client()?.retention().list_destructions(request).await?;
        ctx.show_list("ListDestructionsResponse", answer, "destructions", DESTROYED)
    }
}

/// Where the oldest events lie.
#[derive(Subcommand, Debug)]
pub(crate) enum Archive {
    /// Show which part of the log is in the cold archive.
    #[command(visible_alias = "show")]
    Status,
    /// Archive events that are old enough now. Runs for a few seconds.
    Run,
}

impl Archive {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut retention = ctx.client()?.retention();
        let tenant_id = ctx.tenant();
        match self {
            Self::Status => {
                let request = v1::GetAuditArchiveRequest { tenant_id };
                ctx.show("AuditArchive", retention.get_audit_archive(request).await?)
            }
            Self::Run => {
                let request = v1::RunAuditArchiveRequest { tenant_id };
                ctx.show("RunAuditArchiveResponse", retention.run_audit_archive(request).await?)
            }
        }
    }
}

#[derive(Args, Debug)]
pub(crate) struct AccessReport {
    /// Only this tool.
    #[arg(long, default_value = "", hide_default_value = true, value_name = "NAME")]
    tool: String,
    /// Only this principal, by name or id.
    #[arg(long, default_value = "", hide_default_value = true, value_name = "NAME")]
    principal: String,
    #[command(flatten)]
    times: Times,
}

impl AccessReport {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::GetAccessReportRequest {
            tenant_id: ctx.tenant(),
            tool: self.tool,
            principal_id: self.principal,
            start_ms: self.times.start.unwrap_or_default(),
            end_ms: self.times.end.unwrap_or_default(),
        };
        let answer = ctx.client()?.access_reports().get_access_report(request).await?;
        ctx.show_list("GetAccessReportResponse", answer, "lines", ACCESS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_has_one_line() {
        let read =
            rule("name=calls,days=30,type=tool-invocation,action=tool.,classification=internal").unwrap();
        assert_eq!((read.name.as_str(), read.retain_days), ("calls", 30));
        assert_eq!(read.event_types, ["TOOL_INVOCATION"]);
        assert_eq!(
            (read.action_prefix.as_str(), read.classifications),
            ("tool.", vec!["INTERNAL".to_owned()])
        );
        for wrong in ["", "name=x", "name=x,days=soon", "days=1,colour=red", "name=x,days=1,type=none"] {
            assert!(rule(wrong).is_err(), "{wrong}");
        }
    }
}
