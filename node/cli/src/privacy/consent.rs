//! Consent records, one at a time or from a spreadsheet.

use std::{
    cmp::Reverse,
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use aesp_privacy::{MAX_CONSENTS, identifier_warning, is_amid_text};
use aesp_proto::{
    Clock, SystemClock,
    v1::{self, LegalBasis},
};
use clap::{Args, Subcommand, builder::NonEmptyStringValueParser};

use crate::{context::Context, failure::Failure, file, progress, render::to_json, update::readable, when};

const SHOWN: &[&str] =
    &["purpose", "valid", "legal_basis", "source", "granted_at_ms", "expires_at_ms", "withdrawn_at_ms"];
const NEVER_GIVEN: &str = "The withdrawal is recorded, but no consent was recorded for this subject and purpose. If one should have ended, check the spelling of both.";
const COLUMNS: [&str; 7] =
    ["subject", "purpose", "legal_basis", "source", "granted_at", "expires_at", "withdrawn_at"];

#[derive(Subcommand, Debug)]
pub(crate) enum Consent {
    /// Record a legal basis for a purpose. This ends a withdrawal. If a valid record exists, omitted options stay unchanged.
    Give(Give),
    /// Withdraw consent. No node starts or answers a call on it once this returns.
    Withdraw {
        /// What tools identify the person by, or its token.
        #[arg(long)]
        subject: String,
        /// The purpose [default: every purpose that has a record].
        #[arg(long, value_parser = NonEmptyStringValueParser::new())]
        purpose: Option<String>,
    },
    /// Show a subject's records.
    Show {
        /// What tools identify the person by, or its token.
        #[arg(long)]
        subject: String,
    },
    /// Import a CSV file with the columns subject and purpose, and optionally legal_basis, source, granted_at, expires_at and withdrawn_at.
    Import {
        /// The file; `-` for standard input.
        file: PathBuf,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Give {
    /// What tools identify the person by, such as a customer number or an e-mail address, or its token.
    #[arg(long)]
    subject: String,
    /// The purpose, as in the contract's tag data-purpose:PURPOSE.
    #[arg(long)]
    purpose: String,
    /// consent, contract, legal-obligation, vital-interests, public-task or legitimate-interests [default: consent].
    #[arg(long, value_parser = basis)]
    basis: Option<LegalBasis>,
    /// Where it was collected.
    #[arg(long)]
    source: Option<String>,
    /// When it ends: a date or time, or 365d for a year from now; 0 for never.
    #[arg(long, value_parser = when::future, value_name = "TIME")]
    expires: Option<i64>,
}

impl Give {
    /// Stores the record, and returns all of the subject's.
    async fn run(self, ctx: &Context) -> Result<tonic::Response<v1::Consents>, Failure> {
        if is_amid_text(&self.subject) {
            identifier_warning(&self.subject).iter().for_each(|warning| ctx.warnings.show(warning));
        }
        let mut privacy = ctx.client()?.privacy();
        let listing = v1::GetConsentsRequest { tenant_id: ctx.tenant(), subject: self.subject.clone() };
        let read = privacy.get_consents(listing.clone()).await.map_err(Failure::from);
        let purpose = self.purpose.trim().to_lowercase();
        let found = read
            .map(|all| all.into_inner().consents.into_iter().find(|one| one.valid && one.purpose == purpose));
        let new = v1::Consent { legal_basis: LegalBasis::Consent.into(), ..Default::default() };
        let kept = readable(ctx, found, "consent records")?.unwrap_or(new);
        if self.expires.is_none() && kept.expires_at_ms != 0 {
            ctx.console.note("The record keeps its expiry; --expires 0 removes it.")?;
        }
        let consent = v1::Consent {
            subject: self.subject,
            purpose: self.purpose,
            legal_basis: self.basis.map_or(kept.legal_basis, Into::into),
            source: self.source.unwrap_or(kept.source),
            granted_at_ms: SystemClock.now().0,
            expires_at_ms: self.expires.unwrap_or(kept.expires_at_ms),
            ..Default::default()
        };
        let request =
            v1::PutConsentsRequest { tenant_id: ctx.tenant(), consents: vec![consent], reinstate: true };
        privacy.put_consents(request).await?;
        Ok(privacy.get_consents(listing).await?)
    }
}

impl Consent {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut privacy = ctx.client()?.privacy();
        let tenant_id = ctx.tenant();
        let answer = match self {
            Self::Give(give) => give.run(ctx).await?,
            Self::Withdraw { subject, purpose } => {
                let purpose = purpose.unwrap_or_default();
                let request = v1::WithdrawConsentRequest {
                    tenant_id,
                    subject: subject.clone(),
                    purpose: purpose.clone(),
                };
                let answer = privacy.withdraw_consent(request).await?;
                if was_never_given(answer.get_ref(), &purpose) {
                    ctx.warnings.show(NEVER_GIVEN);
                    identifier_warning(&subject).iter().for_each(|warning| ctx.warnings.show(warning));
                }
                answer
            }
            Self::Show { subject } => {
                privacy.get_consents(v1::GetConsentsRequest { tenant_id, subject }).await?
            }
            Self::Import { file } => return import(ctx, &file).await,
        };
        ctx.show_list("Consents", answer, "consents", SHOWN)
    }
}

/// Returns whether a purpose's record has only its withdrawal.
fn was_never_given(answer: &v1::Consents, purpose: &str) -> bool {
    let purpose = purpose.trim().to_lowercase();
    answer.consents.iter().any(|consent| consent.purpose == purpose && consent.granted_at_ms == 0)
}

async fn import(ctx: &Context, path: &Path) -> Result<(), Failure> {
    let mut privacy = ctx.client()?.privacy();
    let mut consents = file::parse(path, |text| {
        read(text).map_err(|why| Failure::usage(why, "correct the file; nothing was imported"))
    })?;
    import_warnings(&consents).iter().for_each(|warning| ctx.warnings.show(warning));
    // Newest first, so that the Host leaves out the older rows and doesn't store them for a moment.
    consents.sort_by_key(|consent| Reverse(precedence(consent)));
    let bar = progress::items("importing", consents.len());
    let mut total = v1::PutConsentsResponse::default();
    for some in consents.chunks(MAX_CONSENTS) {
        let request =
            v1::PutConsentsRequest { tenant_id: ctx.tenant(), consents: some.to_vec(), reinstate: false };
        let done = bar.position();
        let answer = privacy
            .put_consents(request)
            .await
            .map_err(|status| Failure::from(status).about(format!("after the {done} newest records")))?;
        total.stored += answer.get_ref().stored;
        total.still_withdrawn += answer.get_ref().still_withdrawn;
        bar.inc(some.len() as u64);
    }
    drop(bar);
    let mut report = to_json("PutConsentsResponse", &total)?;
    report["superseded"] = consents.len().saturating_sub(total.stored as usize).into();
    ctx.console.value(&report)
}

/// Warns of rows that will match no call: a subject amid other text, or the withdrawal of a purpose that no grant in the file has.
fn import_warnings(consents: &[v1::Consent]) -> Vec<String> {
    let mut warnings = Vec::new();
    let amid_text = consents.iter().filter(|consent| is_amid_text(&consent.subject)).count();
    if amid_text > 0 {
        warnings.push(format!(
            "Subjects with a name, brackets, mailto: or tel: match no call, so their rows give and end no consent: {amid_text} in this file. \
             Import them again with the identifier alone."
        ));
    }
    let purposes = |is_wanted: fn(&v1::Consent) -> bool| {
        BTreeSet::from_iter(
            consents.iter().filter(|one| is_wanted(one)).map(|one| one.purpose.trim().to_lowercase()),
        )
    };
    let granted = purposes(|consent| consent.granted_at_ms != 0 || consent.withdrawn_at_ms == 0);
    let withdrawn = purposes(|consent| consent.withdrawn_at_ms != 0);
    let only_withdrawn = Vec::from_iter(withdrawn.difference(&granted).map(String::as_str)).join(", ");
    if !only_withdrawn.is_empty() {
        warnings.push(format!(
            "The file withdraws purposes that it doesn't grant: {only_withdrawn}. Check their spelling, because a mistyped one ends no consent."
        ));
    }
    warnings
}

/// Returns a record's date, and whether it is a withdrawal. Rows without a date rank last, so they meet the file's withdrawals.
fn precedence(consent: &v1::Consent) -> (i64, bool) {
    let date = consent.granted_at_ms.max(consent.withdrawn_at_ms);
    (date, date != 0 && date == consent.withdrawn_at_ms)
}

/// Returns a heading or a value in lower case, with `_` between its words.
fn snake(text: &str) -> String {
    text.trim().to_lowercase().replace([' ', '-'], "_")
}

fn basis(text: &str) -> Result<LegalBasis, String> {
    let name = snake(text);
    let named = |name: &str| aesp_proto::choice::wire::<LegalBasis>("LegalBasis", name);
    named(&name).or(named(&format!("{name}s"))).ok_or_else(|| {
        "use consent, contract, legal-obligation, vital-interests, public-task or legitimate-interests".into()
    })
}

/// Reads CSV with commas, semicolons or tabs. An unknown column is refused: it may say that the person has not agreed.
fn read(text: &str) -> Result<Vec<v1::Consent>, String> {
    // Excel's hint at the separator.
    let (skipped, text) = match text.split_once('\n') {
        Some((first, rest)) if first.trim_start_matches('"').starts_with("sep=") => (1, rest),
        _ => (0, text),
    };
    let heading = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
    let delimiter = b";\t".iter().copied().find(|one| heading.as_bytes().contains(one)).unwrap_or(b',');
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(delimiter)
        .trim(csv::Trim::All)
        .flexible(true)
        .from_reader(text.as_bytes());
    let names: Vec<String> = reader.headers().map_err(|error| error.to_string())?.iter().map(snake).collect();
    let is_wrong = |(at, name): &(usize, &String)| {
        !name.is_empty() && (!COLUMNS.contains(&name.as_str()) || names[..*at].contains(name))
    };
    if let Some((_, name)) = names.iter().enumerate().find(is_wrong) {
        return Err(format!(
            "the column {name:?} is unknown or there twice; the columns are {}",
            COLUMNS.join(", ")
        ));
    }
    let mut consents = Vec::new();
    for row in reader.records() {
        let row = row.map_err(|error| error.to_string())?;
        let line = row.position().map_or(0, csv::Position::line) + skipped;
        if row
            .iter()
            .enumerate()
            .any(|(at, cell)| !cell.is_empty() && names.get(at).is_none_or(String::is_empty))
        {
            return Err(format!("line {line} has a value in a column without a heading"));
        }
        let cells = COLUMNS.map(|column| {
            names.iter().position(|name| name == column).and_then(|at| row.get(at)).unwrap_or_default()
        });
        if cells.iter().any(|cell| !cell.is_empty()) {
            consents.push(record(cells).map_err(|why| format!("line {line}: {why}"))?);
        }
    }
    if consents.is_empty() { Err("it has no records".into()) } else { Ok(consents) }
}

fn record(
    [subject, purpose, legal_basis, source, granted, expires, withdrawn]: [&str; 7],
) -> Result<v1::Consent, String> {
    // A quote that isn't closed takes the following lines into its cell.
    if subject.is_empty() || [subject, purpose, source].iter().any(|cell| cell.contains('\n')) {
        return Err("the subject is missing, or a quote is not closed".into());
    }
    if subject.contains("E+") && subject.replace(',', ".").parse::<f64>().is_ok() {
        return Err(
            "a spreadsheet has rounded the subject's number; format the column as text and export it again"
                .into(),
        );
    }
    let time = |column: &str, text: &str| match text {
        "" => Ok(0),
        // 0 stands for none, and a withdrawal must never read as that.
        text => when::absolute(text).map(|ms| ms.max(1)).map_err(|why| format!("{column}: {why}")),
    };
    let consent = v1::Consent {
        subject: subject.to_owned(),
        purpose: purpose.to_owned(),
        legal_basis: if legal_basis.is_empty() { LegalBasis::Consent } else { basis(legal_basis)? }.into(),
        source: source.to_owned(),
        granted_at_ms: time("granted_at", granted)?,
        expires_at_ms: time("expires_at", expires)?,
        withdrawn_at_ms: time("withdrawn_at", withdrawn)?,
        valid: false,
    };
    aesp_privacy::check_consent(&consent, SystemClock.now()).map_err(|error| error.message().to_owned())?;
    Ok(consent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_as_spreadsheets_save_it() {
        let plain = read("subject,purpose,legal_basis,source,expires_at\nada@example.org,marketing,legitimate_interests,\"form, v2\",2030-01-01\n").unwrap();
        assert_eq!((plain[0].source.as_str(), plain[0].expires_at_ms), ("form, v2", 1_893_456_000_000));
        for saved in [
            "sep=;\r\nPurpose;Subject;Legal basis;Source;Expires at;\r\nmarketing; ada@example.org ;Legitimate interest;form, v2;2030-01-01 00:00;\r\n;;;;;\r\n",
            "\n\"subject\"\tpurpose\tlegal-basis\tsource\texpires_at\nada@example.org\tmarketing\tLEGAL_BASIS_LEGITIMATE_INTERESTS\tform, v2\t2030-01-01T00:00:00Z",
        ] {
            assert_eq!(read(saved).unwrap(), plain, "{saved}");
        }
    }

    #[test]
    fn rows_that_would_end_no_consent_get_a_warning() {
        let header = "subject,purpose,granted_at,withdrawn_at\nnk@example.org,marketing,2026-01-01,\n";
        let warnings = |row: &str| import_warnings(&read(&format!("{header}{row}\n")).unwrap()).concat();
        assert_eq!(warnings("nk@example.org,marketing,,2026-02-01"), "");
        assert!(warnings("Nell <nk@example.org>,marketing,,2026-02-01").contains("identifier alone"));
        assert!(warnings("nk@example.org,marketting,,2026-02-01").contains("marketting"));
    }

    #[test]
    fn what_could_be_misread_is_refused_with_its_line() {
        for (text, why) in [
            ("subject,purpose,agreed\na,b,no", "\"agreed\" is unknown"),
            ("subject,purpose,subject\na,b,c", "there twice"),
            ("subject,purpose\na,b,no", "line 2 has a value"),
            ("subject,purpose,expires_at\na,b,\nc,d,03/04/2027", "line 3: expires_at"),
            ("subject,purpose\n1.23457E+11,b", "rounded"),
            ("subject,purpose,source\na,b,\"form\nc,d,e", "quote"),
            ("subject,purpose\na,", "a purpose has"),
            ("subject,purpose,granted_at\na,b,2999-01-01", "future"),
            ("subject,purpose\n", "no records"),
        ] {
            let refusal = read(text).unwrap_err();
            assert!(refusal.contains(why), "{text}: {refusal}");
        }
    }
}
