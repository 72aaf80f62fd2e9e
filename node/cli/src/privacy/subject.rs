//! Data subjects' requests: export, erasure, and the erasure's certificate.

use std::path::PathBuf;

use aesp_audit::PublicKey;
use aesp_privacy::{
    CERTIFICATE, erasure_warnings, export_warnings, identifier_warning, is_certificate_of, token_in,
};
use aesp_proto::v1::{self, SubjectRequestKind};
use clap::{Args, Subcommand, ValueEnum};
use data_encoding::HEXLOWER;
use prost::Message;
use serde_json::{Value, json};

use crate::{
    context::Context, document::Output, failure::Failure, file, page::Page, progress, render::to_json,
    verify::public_key, when,
};

const REQUESTS: &[&str] =
    &["request_id", "kind", "subject", "subject_id", "state", "received_at_ms", "due_at_ms", "resolution"];

#[derive(Subcommand, Debug)]
pub(crate) enum Request {
    /// Record a request. An alert fires a week before it is due; the export or erasure closes it.
    #[command(visible_alias = "create")]
    Open {
        /// What the subject has asked for.
        #[arg(value_enum)]
        kind: Kind,
        /// A customer's identifier or its token, an account's name, or a subject id.
        #[arg(long)]
        subject: String,
        /// When it was received [default: now].
        #[arg(long, value_parser = when::past, value_name = "TIME")]
        received: Option<i64>,
        /// When the answer is due [default: 28 days after it was received].
        #[arg(long, value_parser = when::future, value_name = "TIME")]
        due: Option<i64>,
    },
    /// Close a request without carrying it out.
    Close {
        /// The id, from aesp privacy request list.
        request_id: String,
        /// Why. It is kept after an erasure, so don't name the subject.
        #[arg(long)]
        reason: String,
    },
    /// List requests, open ones first.
    List(Page),
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Kind {
    Export,
    Erase,
}

#[derive(Args, Debug)]
pub(crate) struct Export {
    /// A customer's identifier or its token, an account's name, or a subject id.
    #[arg(long)]
    subject: String,
    /// A new file for the export, which only you can read [default: standard output].
    #[arg(long, short)]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Erase {
    /// A customer's identifier or its token, an account's name, or a subject id.
    #[arg(long)]
    subject: String,
    /// Why. It stays in the audit log, so don't name the subject.
    #[arg(long, default_value = "the data subject asked for it")]
    reason: String,
    /// A new file for the certificate [default: standard output].
    #[arg(long, short)]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Verify {
    /// The certificate; `-` for standard input.
    file: PathBuf,
    /// A public key that signs the audit log's batches, from aesp audit key status; may be repeated.
    #[arg(long = "key", value_name = "HEX", value_parser = public_key)]
    keys: Vec<PublicKey>,
    /// Also check that it is about this subject: the identifier, or the token that named it in the erasure.
    #[arg(long)]
    subject: Option<String>,
}

fn warn(ctx: &Context, warnings: impl IntoIterator<Item = String>) {
    for warning in warnings {
        ctx.warnings.show(&warning);
    }
}

impl Request {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut privacy = ctx.client()?.privacy();
        let tenant_id = ctx.tenant();
        let answer = match self {
            Self::Open { kind, subject, received, due } => {
                warn(ctx, identifier_warning(&subject));
                let kind = match kind {
                    Kind::Export => SubjectRequestKind::Export,
                    Kind::Erase => SubjectRequestKind::Erase,
                };
                let received_at_ms = received.unwrap_or_default();
                let due_at_ms = due.unwrap_or_default();
                privacy
                    .open_subject_request(v1::OpenSubjectRequestRequest {
                        tenant_id,
                        subject,
                        kind: kind.into(),
                        received_at_ms,
                        due_at_ms,
                    })
                    .await?
            }
            Self::Close { request_id, reason } => {
                privacy
                    .close_subject_request(v1::CloseSubjectRequestRequest { tenant_id, request_id, reason })
                    .await?
            }
            Self::List(page) => {
                let answer = privacy
                    .list_subject_requests(v1::ListSubjectRequestsRequest { tenant_id, page: page.into() })
                    .await?;
                return ctx.show_list("ListSubjectRequestsResponse", answer, "requests", REQUESTS);
            }
        };
        ctx.show("SubjectRequest", answer)
    }
}

/// Says who may export. The administrator from `aesp init` may not, whatever its roles are.
fn export_failure(status: tonic::Status) -> Failure {
    let failure = Failure::from(status);
    if !failure.is_denial() {
        return failure;
    }
    failure.with_next(
        "export with the key of an account of that tenant that has privacy.export; operators of the platform can't. \
         To create one: aesp account create privacy-officer -t TENANT --role tenant-admin",
    )
}

impl Export {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut privacy = ctx.client()?.privacy();
        let output = Output::create(self.file.as_deref())?;
        let bar = progress::bytes("exporting", None);
        let mut all = v1::ExportDataSubjectResponse::default();
        loop {
            // The id spares the Host from looking for a token again.
            let subject = if all.subject_id.is_empty() { &self.subject } else { &all.subject_id };
            let request = v1::ExportDataSubjectRequest {
                tenant_id: ctx.tenant(),
                subject: subject.clone(),
                cursor: std::mem::take(&mut all.next_cursor),
            };
            let answer = privacy.export_data_subject(request).await.map_err(export_failure)?;
            let page = answer.into_inner().encode_to_vec();
            bar.inc(page.len() as u64);
            // Merging appends to each list.
            all.merge(page.as_slice()).map_err(|error| Failure::local(error.to_string(), "report this"))?;
            if all.next_cursor.is_empty() {
                break;
            }
        }
        bar.finish_and_clear();
        let review = all.needs_review.get_or_insert_default();
        let to_review = review.values.len() + review.results.len() + review.events.len();
        let warnings = export_warnings(&self.subject, &all);
        let mut export = to_json("ExportDataSubjectResponse", &all)?;
        if let Value::Object(fields) = &mut export {
            fields.remove("next_cursor");
            fields.insert("subject".into(), self.subject.into());
        }
        let counts = json!({
            "subject_id": all.subject_id, "consents": all.consents.len(), "values": all.values.len(),
            "results": all.results.len(), "events": all.events.len(), "recipients": all.recipients.len(),
            "needs_review": to_review,
        });
        output.write(ctx, &export, counts)?;
        warn(ctx, warnings);
        Ok(())
    }
}

impl Erase {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let output = Output::create(self.file.as_deref())?;
        let request = v1::EraseDataSubjectRequest {
            tenant_id: ctx.tenant(),
            subject: self.subject.clone(),
            reason: self.reason,
        };
        let answer = ctx.client()?.privacy().erase_data_subject(request).await?.into_inner();
        let certificate: Value = serde_json::from_slice(&answer.certificate_json)
            .map_err(|error| Failure::local(error.to_string(), "report this"))?;
        let statement = &certificate["statement"];
        let keys = statement["destroyed_keys"].as_array().map_or(0, Vec::len);
        let mut summary =
            json!({ "subject_id": answer.subject_id, "destroyed_keys": keys, "result": statement["result"] });
        if statement["still_reversible"].as_array().is_some_and(|left| !left.is_empty()) {
            summary["still_reversible"] = statement["still_reversible"].clone();
        }
        if statement["kept_for_holds"].is_object() {
            summary["kept_for_holds"] = statement["kept_for_holds"].clone();
        }
        output.write(ctx, &certificate, summary)?;
        warn(ctx, erasure_warnings(&self.subject, statement));
        Ok(())
    }
}

impl Verify {
    pub(crate) fn run(self, ctx: &Context) -> Result<(), Failure> {
        let original = "a certificate is valid only if unmodified: use the original copy";
        let certificate = file::parse(&self.file, |text| {
            crate::signed::statement(text)
                .map_err(|error| Failure::usage(format!("it is no certificate: {error}"), original))
        })?;
        let signer = if certificate.format == CERTIFICATE { certificate.signer() } else { None };
        let signer = signer
            .ok_or_else(|| Failure::local("it is no erasure certificate with a valid signature", original))?;
        if !self.keys.is_empty() && !self.keys.contains(&signer) {
            return Err(Failure::local(
                "another key has signed the certificate",
                "take the key from the operator: aesp audit key status",
            ));
        }
        if let Some(subject) = &self.subject
            && !is_certificate_of(&certificate.statement, subject)
        {
            let why = match token_in(subject) {
                Some(_) => "the erasure didn't name its subject by this token",
                None => "the certificate is about another subject, or names this one otherwise",
            };
            return Err(Failure::local(
                why,
                "give what the erasure was given: the same identifier, token or subject id",
            ));
        }
        let trusted = !self.keys.is_empty();
        let key = HEXLOWER.encode(&signer.0);
        ctx.console.value(
            &json!({ "verified": true, "trusted": trusted, "key": key, "statement": certificate.statement }),
        )?;
        if certificate.statement["result"] == "nothing_found" {
            ctx.console.note("The certificate says that nothing was found, not that data was erased.")?;
        }
        if !trusted {
            ctx.console
                .note("Anyone can sign with a key of their own: give --key to be sure that this Host did.")?;
        }
        Ok(())
    }
}
