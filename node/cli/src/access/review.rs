use std::path::PathBuf;

use aesp_alerts::Wait;
use aesp_proto::{Clock, SystemClock, v1};
use clap::{Subcommand, ValueEnum};

use super::{Context, Failure, Page, What};

const REVIEWS: &[&str] =
    &["review_id", "status", "kind", "name", "due_at_ms", "open", "confirmed", "revoked", "reported"];
const ITEMS: &[&str] = &[
    "item_id",
    "status",
    "principal_name",
    "group",
    "role",
    "gives_more",
    "granted_at_ms",
    "decided_by",
    "reason",
];

#[derive(Subcommand, Debug)]
pub(crate) enum Review {
    /// Start a review of whether each holder of a tool or role still needs it.
    #[command(visible_alias = "create")]
    Begin {
        #[command(flatten)]
        what: What,
        /// How long the reviewers have, such as 14d.
        #[arg(long = "for", default_value = "14d")]
        time: Wait,
        /// A reviewer: principal:NAME, role:NAME or group:SOURCE:GROUP; may be repeated [default: the owners].
        #[arg(long = "reviewer")]
        reviewers: Vec<String>,
        /// Report unconfirmed access instead of revoking it.
        #[arg(long)]
        report_only: bool,
        /// Start the next review this many days after this one [default: no repetition].
        #[arg(long, default_value_t = 0, value_name = "DAYS")]
        repeat: u32,
        /// What the review is for.
        #[arg(long, default_value = "")]
        description: String,
    },
    /// List reviews, newest first.
    List {
        /// Only open reviews.
        #[arg(long)]
        open: bool,
        #[command(flatten)]
        page: Page,
    },
    /// List the items of a review.
    Show {
        /// The review id, from aesp access review list.
        review: String,
        /// Only undecided items.
        #[arg(long)]
        open: bool,
        #[command(flatten)]
        page: Page,
    },
    /// Confirm that a holder still needs the access.
    Confirm {
        /// The review id, from aesp access review list.
        review: String,
        /// The item number, from aesp access review show.
        item: String,
        /// Why the holder still needs the access.
        #[arg(long)]
        reason: String,
    },
    /// Revoke a holder's access immediately.
    Revoke {
        /// The review id, from aesp access review list.
        review: String,
        /// The item number, from aesp access review show.
        item: String,
        /// Why the access is revoked.
        #[arg(long)]
        reason: String,
    },
    /// Cancel a review and its repetitions. Undecided access stays unchanged.
    Cancel {
        /// The review id, from aesp access review list.
        review: String,
        /// Why the review is cancelled.
        #[arg(long)]
        reason: String,
    },
    /// Write the full review to a file for an auditor.
    Report {
        /// The review id, from aesp access review list.
        review: String,
        /// The report's format.
        #[arg(long, value_enum, default_value_t)]
        format: Format,
        /// The output file [default: a generated name in the current directory].
        #[arg(long, short)]
        file: Option<PathBuf>,
    },
}

#[derive(ValueEnum, Clone, Copy, Debug, Default)]
pub(crate) enum Format {
    #[default]
    Json,
    Csv,
}

impl Review {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut reviews = ctx.client()?.access_reviews();
        let (review_id, item_id, decision, reason) = match self {
            Self::Begin { what, time, reviewers, report_only, repeat: repeat_days, description } => {
                let (kind, name) = what.named();
                let request = v1::BeginReviewRequest {
                    tenant_id,
                    kind,
                    name,
                    description,
                    reviewers,
                    due_at_ms: SystemClock.now().plus(time.0).0,
                    unconfirmed: if report_only { "REPORT" } else { "REVOKE" }.into(),
                    repeat_days,
                };
                return ctx.show("AccessReview", reviews.begin_review(request).await?);
            }
            Self::List { open, page } => {
                let request = v1::ListReviewsRequest { tenant_id, open, page: page.into() };
                let answer = reviews.list_reviews(request).await?;
                return ctx.show_list("ListReviewsResponse", answer, "reviews", REVIEWS);
            }
            Self::Show { review: review_id, open, page } => {
                let request = v1::GetReviewRequest { tenant_id, review_id, page: page.into(), open };
                let answer = reviews.get_review(request).await?;
                return ctx.show_list("GetReviewResponse", answer, "items", ITEMS);
            }
            Self::Cancel { review: review_id, reason } => {
                let request = v1::CancelReviewRequest { tenant_id, review_id, reason };
                return ctx.show("AccessReview", reviews.cancel_review(request).await?);
            }
            Self::Report { review: review_id, format, file } => {
                let format = match format {
                    Format::Json => "json",
                    Format::Csv => "csv",
                };
                let request = v1::GetReviewReportRequest { tenant_id, review_id, format: format.into() };
                let report = reviews.get_review_report(request).await?.into_inner();
                let file = file.unwrap_or_else(|| PathBuf::from(&report.file_name));
                std::fs::write(&file, &report.content)?;
                return ctx.console.note(&format!("The report is in {}.", file.display()));
            }
            Self::Confirm { review, item, reason } => (review, item, "CONFIRM", reason),
            Self::Revoke { review, item, reason } => (review, item, "REVOKE", reason),
        };
        let request =
            v1::DecideReviewRequest { tenant_id, review_id, item_id, decision: decision.into(), reason };
        ctx.show("ReviewItem", reviews.decide_review(request).await?)
    }
}
