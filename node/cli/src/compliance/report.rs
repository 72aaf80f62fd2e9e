//! Reports and evidence bundles.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Write as _},
    os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
};

use aesp_compliance::{KEYS_FILE, other_stretches};
use aesp_proto::{Timestamp, v1};
use clap::Args;
use serde_json::json;

use crate::{
    console::Format,
    context::Context,
    failure::Failure,
    proof::{Listed, Trusted},
    render, when,
};

const FORMATS: [&str; 6] = ["json", "csv", "html", "oscal", "oscal-component", "bundle"];
/// Of a bundle's file, and of the answer that holds all of them.
const MAX_BYTES: usize = 64 << 20;

#[derive(Args, Debug)]
pub(crate) struct Report {
    /// A framework's id, from aesp compliance framework list.
    #[arg(long, value_name = "ID")]
    framework: String,
    /// The start of the period [default: the first recorded results].
    #[arg(long, value_name = "TIME", value_parser = when::past)]
    since: Option<i64>,
    /// The end of the period, which is not included [default: now].
    #[arg(long, value_name = "TIME", value_parser = when::past)]
    until: Option<i64>,
    /// oscal is the assessment results. A bundle is a folder with all formats and their evidence [default: by the file's ending].
    #[arg(long, value_parser = FORMATS, ignore_case = true, requires_if("bundle", "file"))]
    format: Option<String>,
    /// A new file, or for a bundle a new folder [default: standard output].
    #[arg(long, short, visible_alias = "to")]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Verify {
    /// The bundle's folder.
    folder: PathBuf,
    #[command(flatten)]
    trusted: Trusted,
}

fn create(path: &Path, text: &str) -> io::Result<()> {
    fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?.write_all(text.as_bytes())
}

impl Report {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let ending = self
            .file
            .as_deref()
            .map(|path| path.extension().unwrap_or_default().to_string_lossy().to_lowercase());
        let format = match (self.format, ending) {
            (Some(format), _) => format.to_lowercase(),
            (None, Some(ending)) if FORMATS[..3].contains(&ending.as_str()) => ending,
            (None, Some(_)) => {
                return Err(Failure::usage("the file's ending names no format", "give --format"));
            }
            (None, None) => String::new(),
        };
        let start_ms = self.since.unwrap_or_default();
        let end_ms = self.until.unwrap_or_default();
        let is_bundle = format == "bundle";
        let request = v1::GetComplianceReportRequest {
            tenant_id: ctx.tenant(),
            framework: self.framework,
            start_ms,
            end_ms,
            format,
        };
        let report = ctx
            .client()?
            .audit()
            .max_decoding_message_size(MAX_BYTES)
            .get_compliance_report(request)
            .await?
            .into_inner();
        if let Some(warning) = shortened(self.until, &report) {
            ctx.console.note(&warning)?;
        }
        let Some(first) = report.files.first() else { return show(ctx, &report) };
        let Some(path) = self.file else { return ctx.console.part(&first.text.replace("\r\n", "\n")) };
        let written = if is_bundle {
            let folder = fs::DirBuilder::new().mode(0o700).create(&path);
            folder.and_then(|()| {
                // The Host names files, never paths.
                report.files.iter().try_for_each(|file| {
                    create(&path.join(Path::new(&file.name).file_name().unwrap_or_default()), &file.text)
                })
            })
        } else {
            create(&path, &first.text)
        };
        written.map_err(|error| {
            Failure::usage(
                format!("can't create {}: {error}", path.display()),
                "give a new name in a folder that exists",
            )
        })?;
        ctx.console
            .value(&json!({ "file": path, "controls": report.controls.len(), "gaps": report.gaps.len() }))?;
        if is_bundle {
            ctx.console.note(&format!(
                "Check it offline: aesp compliance verify {} --log-key KEY",
                path.display()
            ))?;
            ctx.console.note("`aesp audit key status` shows the KEY.")?;
        }
        Ok(())
    }
}

fn time(ms: i64) -> String {
    Timestamp(ms).rfc3339().unwrap_or_default()
}

/// Returns a warning if the report ends before the time that was asked for.
fn shortened(until: Option<i64>, report: &v1::ComplianceReport) -> Option<String> {
    let asked = until.filter(|asked| *asked > report.end_ms)?;
    Some(format!(
        "The report ends at {}, not at {}: --until is in the future.",
        time(report.end_ms),
        time(asked)
    ))
}

fn heading(report: &v1::ComplianceReport) -> String {
    let period = format!("{} to {}", time(report.start_ms), time(report.end_ms));
    format!(
        "Framework: {} ({})\nTenant:    {}\nPeriod:    {period}",
        report.name, report.framework, report.tenant_name
    )
}

fn show(ctx: &Context, report: &v1::ComplianceReport) -> Result<(), Failure> {
    let shown = render::to_json("ComplianceReport", report)?;
    let console = ctx.console;
    if console.format == Format::Json {
        return console.value(&shown);
    }
    let (others, ours): (Vec<_>, Vec<_>) = shown["controls"]
        .as_array()
        .into_iter()
        .flatten()
        .cloned()
        .partition(|control| control["responsibility"] == "operator");
    console.line(&heading(report))?;
    console.line("")?;
    console.table(&ours, &["id", "responsibility", "status", "title"])?;
    console.line("\nEvidence")?;
    for check in &report.checks {
        let limit = if check.limit.is_empty() { String::new() } else { format!(" (limit {})", check.limit) };
        console.line(&format!("{}: {}{limit}", check.id, check.status))?;
        let last = check.periods.iter().rfind(|period| period.status == check.status);
        if let Some(period) = last
            && check.periods.len() > 1
            && check.further_periods == 0
        {
            console.line(&format!("      last:  {} to {}", time(period.start_ms), time(period.end_ms)))?;
        }
        if !check.evidence.is_empty() {
            console.line(&format!("      found: {}", check.evidence.join("; ")))?;
        }
        for line in other_stretches(check) {
            console.line(&format!("      also:  {line}"))?;
        }
    }
    if let Some(gaps) = shown["gaps"].as_array().filter(|gaps| !gaps.is_empty()) {
        console.line("\nNo results were recorded in these periods:")?;
        console.table(gaps, &["start_ms", "end_ms"])?;
    }
    console.line(&format!("\n{} more controls are the operator's alone. {}", others.len(), report.notice))
}

impl Verify {
    /// Leaves out hidden files, which file managers add.
    fn files(&self) -> io::Result<BTreeMap<String, Vec<u8>>> {
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(&self.folder)? {
            let (name, path) =
                entry.map(|entry| (entry.file_name().to_string_lossy().into_owned(), entry.path()))?;
            if !name.starts_with('.') {
                let is_readable =
                    fs::metadata(&path).is_ok_and(|file| file.is_file() && file.len() <= MAX_BYTES as u64);
                files.insert(name, if is_readable { fs::read(&path)? } else { Vec::new() });
            }
        }
        Ok(files)
    }

    pub(super) fn run(self, ctx: &Context) -> Result<(), Failure> {
        let files = self.files().map_err(|error| {
            Failure::usage(
                format!("can't read {}: {error}", self.folder.display()),
                "name the folder of aesp compliance report --format bundle",
            )
        })?;
        // If it can't be read it was changed, which the manifest then shows.
        let keys = files
            .get(KEYS_FILE)
            .and_then(|bytes| render::from_json("GetLogKeysResponse", str::from_utf8(bytes).ok()?).ok());
        let listed = keys.and_then(|keys| Listed::read(&keys).ok()).unwrap_or_default();
        let log_keys = listed.log_keys(self.trusted.keys());
        let trusted = !self.trusted.keys().is_empty();
        let is_unlisted = log_keys.is_empty() && !listed.log_keys(&[]).is_empty();
        let verified = aesp_compliance::verify(&files, &listed.certified(&log_keys), &log_keys).map_err(|why| {
            if is_unlisted && why == aesp_compliance::UNCERTIFIED {
                return Failure::local(
                    "the bundle is not signed by this log key: the key is newer than the bundle, or another Host's",
                    "give --log-key the key of the bundle's time or an older one; aesp audit key status lists all, oldest first",
                );
            }
            Failure::local(why, "a bundle is valid only byte for byte, also in its line ends: use the original, and the key of its Host")
        })?;
        let mut shown = json!(verified);
        shown["verified"] = true.into();
        shown["trusted"] = trusted.into();
        shown["files"] = files.len().into();
        ctx.console.value(&shown)?;
        if !trusted {
            ctx.console.note(
                "Anyone can sign with a key of their own: give --log-key to be sure that this Host did.",
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    #[test]
    fn a_report_names_what_it_covers_and_warns_of_an_earlier_end() {
        let report = v1::ComplianceReport {
            framework: "soc2".into(),
            tenant_name: "acme".into(),
            start_ms: DAY_MS,
            end_ms: 2 * DAY_MS,
            ..Default::default()
        };
        for part in ["soc2", "acme", "1970-01-02", "1970-01-03"] {
            assert!(heading(&report).contains(part), "{part}");
        }
        assert_eq!(shortened(None, &report), None);
        assert_eq!(shortened(Some(2 * DAY_MS), &report), None);
        assert!(shortened(Some(3 * DAY_MS), &report).unwrap().contains("not at 1970-01-04"));
    }
}
