use aesp_proto::v1;
use clap::Args;

use crate::{audit::Times, context::Context, failure::Failure};

const COLUMNS: &[&str] = &["finding", "policy_name", "role", "tool", "principal_name", "text"];

#[derive(Args, Debug)]
pub(crate) struct Lint {
    #[command(flatten)]
    times: Times,
    /// How many recorded calls to evaluate, newest first; at most 100,000.
    #[arg(long, default_value_t = 10_000)]
    limit: u32,
}

impl Lint {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::LintPoliciesRequest {
            tenant_id: ctx.tenant(),
            start_ms: self.times.start.unwrap_or_default(),
            end_ms: self.times.end.unwrap_or_default(),
            limit: self.limit,
        };
        let answer = ctx.client()?.policy_lint().lint_policies(request).await?;
        let report = answer.get_ref();
        ctx.console.note(&format!(
            "{} calls decided again; {} can't be decided again{}",
            report.replayed,
            report.not_replayable,
            if report.cut { "; there are older ones: --limit" } else { "" },
        ))?;
        ctx.show_list("LintPoliciesResponse", answer, "findings", COLUMNS)
    }
}
