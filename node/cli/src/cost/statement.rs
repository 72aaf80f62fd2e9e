//! Monthly statements.

use std::{
    fs::File,
    io::{BufReader, Seek},
    path::PathBuf,
};

use aesp_audit::{Against, PublicKey, Trust};
use aesp_cost::{STATEMENT, STATEMENT_V1, Unverified, decimal};
use aesp_proto::v1;
use clap::Args;
use serde_json::{Value, json};

use super::shown;
use crate::{context::Context, document::Output, failure::Failure, file, verify::public_key};

#[derive(Args, Debug)]
pub(crate) struct Close {
    /// A month that has ended, such as 2026-11.
    month: String,
    /// A new file for the statement [default: standard output].
    #[arg(long, short)]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Get {
    /// A closed month, such as 2026-11.
    month: Option<String>,
    /// A new file for the statement [default: standard output].
    #[arg(long, short, requires = "month")]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Verify {
    /// The statement.
    statement: PathBuf,
    /// An audit export in JSON Lines, from the start of the month until after it was closed.
    export: PathBuf,
    /// The log's public key, from aesp audit key status; may be repeated. One from before or after a rotation also works.
    #[arg(long = "log-key", value_name = "HEX", value_parser = public_key)]
    log_keys: Vec<PublicKey>,
    /// A public key that signs the audit log's batches, in place of the log's key; may be repeated.
    #[arg(long = "key", value_name = "HEX", value_parser = public_key)]
    keys: Vec<PublicKey>,
}

fn write(ctx: &Context, output: Output, invoice: v1::Invoice) -> Result<(), Failure> {
    let statement: Value = serde_json::from_slice(&invoice.statement_json)
        .map_err(|error| Failure::local(error.to_string(), "report this"))?;
    output.write(ctx, &statement, json!({ "period": invoice.period, "total": decimal(invoice.total_micros.into()), "currency": invoice.currency }))
}

impl Close {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let output = Output::create(self.file.as_deref())?;
        let request = v1::GenerateInvoiceRequest { tenant_id: ctx.tenant(), period: self.month };
        write(ctx, output, ctx.client()?.costs().generate_invoice(request).await?.into_inner())
    }
}

impl Get {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::ListInvoicesRequest {
            tenant_id: ctx.tenant(),
            period: self.month.clone().unwrap_or_default(),
        };
        let mut answer = ctx.client()?.costs().list_invoices(request).await?.into_inner();
        match answer.invoices.pop_if(|invoice| !invoice.statement_json.is_empty()) {
            Some(invoice) => write(ctx, Output::create(self.file.as_deref())?, invoice),
            None => ctx.console.listing(
                &shown(ctx, "ListInvoicesResponse", &answer)?,
                "invoices",
                &["period", "total", "currency"],
            ),
        }
    }
}

/// Explains why the figures weren't verified, once both signatures are.
fn failure_of(unverified: Unverified) -> Failure {
    match unverified {
        Unverified::Erased(why) => Failure::local(
            format!("the signatures are valid and the export has the closing, but {why}"),
            "only an export made after the closing and before the erasure can check the sum; if the erasure came first, the statement rests on its signature",
        ),
        Unverified::Mismatch(why) => Failure::local(
            why,
            "use an export of this tenant from the start of the month until after it was closed",
        ),
    }
}

impl Verify {
    pub(super) fn run(self, ctx: &Context) -> Result<(), Failure> {
        let original = "both files are valid only if unmodified: use the original copies";
        let signed = file::parse(&self.statement, |text| {
            crate::signed::statement(text)
                .map_err(|error| Failure::usage(format!("it is no statement: {error}"), original))
        })?;
        let is_statement = [STATEMENT, STATEMENT_V1].contains(&signed.format.as_str());
        let signer = if is_statement { signed.signer() } else { None };
        let signer = signer
            .ok_or_else(|| Failure::local("it is no cost statement with a valid signature", original))?;
        let path = self.export.display();
        let mut export = File::open(&self.export).map_err(|error| {
            Failure::usage(format!("can't read {path}: {error}"), "export the log: aesp audit export --help")
        })?;
        let trust = Trust { keys: self.keys, log_keys: self.log_keys };
        let remedy = "use the original export, and give --log-key the key of its time or an older one, from aesp audit key status";
        let report = aesp_audit::verify_with(BufReader::new(&export), &trust, Against::default())
            .map_err(|broken| Failure::local(format!("{path}: {broken}"), remedy))?;
        // An export lists every key that has signed for its Host, and the report has those that are trusted.
        if !report.keys.contains(&signer) && !trust.keys.contains(&signer) {
            return Err(Failure::local(
                "the statement and the export were signed by different keys",
                "take both from one Host, or give each key with --key",
            ));
        }
        export.rewind()?;
        let verified = aesp_cost::verify(&signed.statement, BufReader::new(export)).map_err(failure_of)?;
        let trusted = report.trusted;
        let aesp_cost::Verified { period, total, charges, corrections } = verified;
        ctx.console.value(&json!({
            "verified": true, "trusted": trusted, "period": period, "total": total, "charges": charges, "corrections": corrections,
        }))?;
        if !trusted {
            ctx.console.note(
                "Anyone can sign with a key of their own: give --log-key to be sure that this Host did.",
            )?;
        }
        Ok(())
    }
}
