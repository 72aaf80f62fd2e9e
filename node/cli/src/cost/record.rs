//! Usage from outside. Each row is booked or refused by itself.

use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use aesp_cost::{decimal, sheet};
use aesp_proto::{ErrorCode, v1};
use clap::Args;
use futures::{StreamExt, stream};
use serde_json::json;

use super::{Locale, known};
use crate::{console::Format, context::Context, failure::Failure, file, progress, when};

const AT_ONCE: usize = 16;
const CHARGED_TO_YOU: &str = "The file names no principal, so its usage is charged to your account and counts in your budgets. To charge another, give new rows the column principal.";
const UNDATED_REPEAT: &str = "rows without a time have keys that were recorded before, and are not charged again; if they are a new period's usage, give them new keys";

#[derive(Args, Debug)]
pub(crate) struct Record {
    /// CSV with the columns key, resource, quantity and unit, and optionally time, cost, unit_cost, principal, cost_center and project.
    /// A row without a principal is charged to you.
    /// A key is charged once, so the file can be recorded again. `-` for standard input.
    file: PathBuf,
}

impl Record {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let locale = Locale::of(&client, ctx.tenant()).await?;
        let usage = Box::pin(self.read(ctx, &client, &locale)).await?;
        let mut warnings = sheet::blanks(&usage);
        let names = Box::pin(known::names(&client, &ctx.tenant(), &usage)).await;
        warnings.extend(names.near_misses(&usage));
        let is_undated = usage.iter().all(|(_, event)| event.timestamp_ms == 0);
        let lacks_principals = usage.iter().all(|(_, event)| event.principal_id.is_empty());
        let held = Arc::new(Mutex::new(BTreeSet::<String>::new()));
        let holder = Arc::clone(&held);
        let client = client.on_warning(move |text| {
            holder.lock().unwrap_or_else(PoisonError::into_inner).insert(text.to_owned());
        });
        let bar = progress::items("recording", usage.len());
        let is_stopped = AtomicBool::new(false);
        let record = async |(key, event): (String, _)| {
            if is_stopped.load(Ordering::Relaxed) {
                return (key, None);
            }
            let request = v1::RecordUsageRequest {
                tenant_id: ctx.tenant(),
                event: Some(event),
                idempotency_key: key.clone(),
            };
            let answer = client.costs().record_usage(request).await;
            (key, Some(answer.map_err(Failure::from)))
        };
        let mut tally = Tally::default();
        let mut answers = stream::iter(usage).map(record).buffered(AT_ONCE);
        while let Some((key, answer)) = answers.next().await {
            match answer {
                None => tally.unsent += 1,
                Some(Ok(answer)) => tally.count(answer.get_ref()),
                Some(Err(failure)) => {
                    is_stopped.fetch_or(concerns_every_row(&failure), Ordering::Relaxed);
                    tally.refused.push(v1::ImportRefusal { name: key, reason: failure.message().to_owned() });
                    tally.first_failure.get_or_insert(failure);
                }
            }
            bar.inc(1);
        }
        bar.finish_and_clear();
        if lacks_principals && tally.recorded > 0 {
            ctx.console.note(CHARGED_TO_YOU)?;
        }
        if is_undated && tally.replayed > 0 {
            warnings.push(UNDATED_REPEAT.to_owned());
        }
        warnings.extend(held.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned());
        tally.show(ctx, &locale.currency, &warnings)
    }

    /// Asks for the tenant's cost centres and projects only if the file can't be read without them.
    async fn read(
        &self,
        ctx: &Context,
        client: &aesp_sdk::Client,
        locale: &Locale,
    ) -> Result<Vec<(String, v1::AccountingEvent)>, Failure> {
        let text = file::parse(&self.file, |text| Ok(text.to_owned()))?;
        let time = |text: &str| locale.time(text, when::absolute);
        if let Ok(usage) = sheet::usage(&text, &locale.currency, time) {
            return Ok(usage);
        }
        let known = Box::pin(known::labels(client, &ctx.tenant())).await;
        sheet::usage_among(&text, &locale.currency, &known, time).map_err(|why| {
            Failure::usage(why, "correct the file; nothing was recorded").about(self.file.display())
        })
    }
}

/// Returns whether the login, the permission or the Host is missing. A budget that others have reserved refuses only its own rows.
fn concerns_every_row(failure: &Failure) -> bool {
    failure.is_refused_or_unavailable() && !failure.has_code(ErrorCode::ResourceUnavailable)
}

/// What came of a file's rows.
#[derive(Default)]
struct Tally {
    recorded: usize,
    replayed: usize,
    unsent: usize,
    cost: i128,
    /// Each by its key.
    refused: Vec<v1::ImportRefusal>,
    first_failure: Option<Failure>,
}

impl Tally {
    fn count(&mut self, answer: &v1::RecordUsageResponse) {
        if answer.replayed {
            self.replayed += 1;
        } else {
            self.recorded += 1;
            self.cost += i128::from(answer.cost_micros);
        }
    }

    fn show(self, ctx: &Context, currency: &str, warnings: &[String]) -> Result<(), Failure> {
        let Self { recorded, replayed, unsent, cost, refused, first_failure } = self;
        let cost = decimal(cost);
        let mut summary =
            json!({ "recorded": recorded, "recorded_before": replayed, "cost": cost, "currency": currency });
        // Scripts read all of standard error as the failure's JSON.
        if first_failure.is_some() && ctx.console.format == Format::Json {
            summary["warnings"] = json!(warnings);
        } else {
            for warning in warnings {
                ctx.warnings.show(warning);
            }
        }
        ctx.console.value(&summary)?;
        let Some(failure) = first_failure else { return Ok(()) };
        for row in &refused {
            ctx.console.note(&format!("refused: key {}: {}", row.name, row.reason))?;
        }
        let unsent = if unsent == 0 { String::new() } else { format!(", {unsent} not sent") };
        let summary = format!(
            "{recorded} recorded for {cost} {currency}, {replayed} recorded before, {} refused{unsent}; key {}",
            refused.len(),
            refused[0].name
        );
        let again = "record the file again, which charges no key twice";
        let next = failure.next().map_or_else(|| again.to_owned(), |next| format!("{next}; then {again}"));
        Err(failure.about(summary).with_next(&next).with_refusals(&refused))
    }
}
