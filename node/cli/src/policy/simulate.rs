use std::path::Path;

use aesp_proto::v1;
use clap::Args;

use super::files;
use crate::{audit::Times, context::Context, failure::Failure};

const COLUMNS: &[&str] = &["principal_name", "tool", "now", "then", "count", "last_at_ms", "last_event_id"];

#[derive(Args, Debug)]
pub(crate) struct Simulate {
    /// A policy file as for `apply`, or the name of a stored policy.
    policy: String,
    /// The version of the stored policy [default: the latest].
    #[arg(value_name = "VERSION")]
    given: Option<String>,
    /// The same as VERSION.
    #[arg(long)]
    version: Option<String>,
    #[command(flatten)]
    times: Times,
    /// How many recorded calls to evaluate, newest first; at most 100,000.
    #[arg(long, default_value_t = 10_000)]
    limit: u32,
}

impl Simulate {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let path = Path::new(&self.policy);
        let file = if path.is_file() { files::read(&[path.to_owned()])?.pop() } else { None };
        let (named, text) = file.map_or((self.policy, String::new()), |file| (file.name, file.text));
        let (policy_id, version) = crate::named::split(&named, [self.given, self.version])?;
        let request = v1::SimulatePolicyRequest {
            tenant_id: ctx.tenant(),
            policy_id,
            text,
            version,
            start_ms: self.times.start.unwrap_or_default(),
            end_ms: self.times.end.unwrap_or_default(),
            limit: self.limit,
            cursor: String::new(),
        };
        let client = ctx.client()?;
        let mut answer = client.policies().simulate_policy(request.clone()).await?;
        let report = answer.get_mut();
        while !report.next_cursor.is_empty() {
            let next = v1::SimulatePolicyRequest { cursor: report.next_cursor.clone(), ..request.clone() };
            let page = client.policies().simulate_policy(next).await?.into_inner();
            report.differences.extend(page.differences);
            report.differences_left_out = page.differences_left_out;
            report.next_cursor = page.next_cursor;
        }
        ctx.console.note(&format!(
            "{} calls decided again, {} would be decided differently; {} can't be decided again{}",
            report.replayed,
            report.changed,
            report.not_replayable,
            if report.cut { "; there are older ones: --limit" } else { "" },
        ))?;
        if report.not_replayable > 0 {
            ctx.console.note("records lack redacted arguments; try a policy that reads them with: aesp policy activate --shadow")?;
        }
        ctx.show_list("SimulatePolicyResponse", answer, "differences", COLUMNS)
    }
}
