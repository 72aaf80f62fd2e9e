use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
};

use aesp_proto::v1;
use clap::{Args, ValueEnum};
use data_encoding::BASE64;
use prost::Message;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::filter::{Filter, Times};
use crate::{context::Context, failure::Failure, progress};

/// The ending of the file that says where an export goes on.
const PROGRESS: &str = ".progress";

#[derive(Args, Debug)]
pub(crate) struct Export {
    /// The output file; `-` for standard output.
    #[arg(long = "file", short = 'f', value_name = "FILE")]
    file: PathBuf,
    /// The output format. Only json-lines has proofs: for the whole log or, with --start and --end, that a time range is complete. The
    /// other formats have a signed manifest.
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    filter: Filter,
    #[command(flatten)]
    times: Times,
    /// Where to write the manifest [default: FILE.manifest].
    #[arg(long, value_name = "FILE")]
    manifest: Option<PathBuf>,
    /// Resume an interrupted export to this file, with its original options.
    #[arg(long)]
    resume: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    #[default]
    #[value(alias = "json_lines", alias = "jsonl")]
    JsonLines,
    Csv,
    Ocsf,
    Cef,
    Syslog,
}

impl Format {
    fn wire(self) -> v1::AuditFormat {
        match self {
            Self::JsonLines => v1::AuditFormat::JsonLines,
            Self::Csv => v1::AuditFormat::Csv,
            Self::Ocsf => v1::AuditFormat::Ocsf,
            Self::Cef => v1::AuditFormat::Cef,
            Self::Syslog => v1::AuditFormat::Syslog,
        }
    }
}

impl Export {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let filter = self.filter.resolve(ctx).await?;
        let filter = Some(filter).filter(|filter| *filter != v1::AuditFilter::default());
        let request = v1::ExportAuditLogsRequest {
            tenant_id: ctx.tenant(),
            format: self.format.wire().into(),
            start_ms: self.times.start.unwrap_or_default(),
            end_ms: self.times.end.unwrap_or_default(),
            filter,
            cursor: String::new(),
        };
        if self.file == Path::new("-") {
            return to_stdout(ctx, request, self.manifest.as_deref()).await;
        }
        let progress = beside(&self.file, PROGRESS);
        let (request, written, _) = if self.resume { Progress::read(&self.file)? } else { (request, 0, 0) };
        if !self.resume && progress.exists() {
            fs::remove_file(&progress).map_err(|error| unwritable(&progress, &error))?;
        }
        if request.format() == v1::AuditFormat::JsonLines {
            let written = with_proofs(ctx, request, &self.file, written).await?;
            return ctx.console.value(&json!({ "file": self.file, "bytes": written }));
        }
        let manifest = self.manifest.clone().unwrap_or_else(|| beside(&self.file, ".manifest"));
        let mut parts = Parts { file: self.file.clone(), manifest, progress };
        parts.write(ctx, request, self.resume).await
    }
}

async fn to_stdout(
    ctx: &Context,
    request: v1::ExportAuditLogsRequest,
    manifest: Option<&Path>,
) -> Result<(), Failure> {
    let mut manifest = match manifest {
        None => None,
        Some(path) => Some(File::create(path).map_err(|error| unwritable(path, &error))?),
    };
    let mut answer = ctx.client()?.audit().export_audit_logs(request).await?.into_inner();
    let mut out = io::stdout();
    while let Some(part) = answer.message().await? {
        out.write_all(&part.json_lines)
            .and_then(|()| out.write_all(&part.data))
            .map_err(Failure::of_output)?;
        if let Some(manifest) = manifest.as_mut()
            && !part.manifest_line.is_empty()
        {
            writeln!(manifest, "{}", part.manifest_line)?;
        }
    }
    out.flush().map_err(Failure::of_output)
}

/// Writes all that was asked for or nothing: the beginning of it would verify as a truncated one.
/// Until then it lies in a draft, of which `written` bytes are there already. Returns the size.
pub(super) async fn with_proofs(
    ctx: &Context,
    mut request: v1::ExportAuditLogsRequest,
    path: &Path,
    mut written: u64,
) -> Result<u64, Failure> {
    let mut parts = ctx.client()?.audit().export_audit_logs(request.clone()).await?.into_inner();
    let draft = beside(path, ".part");
    let progress = beside(path, PROGRESS);
    let failed = |error: io::Error| unwritable(&draft, &error);
    let mut out = OpenOptions::new().append(true).create(true).open(&draft).map_err(failed)?;
    if out.metadata()?.len() < written {
        let text = format!("{} is shorter than it was", draft.display());
        return Err(Failure::local(text, "restart the export, without --resume"));
    }
    out.set_len(written).map_err(failed)?;
    let bar = progress::bytes("exported", None);
    let mut complete = false;
    while let Some(part) = parts.message().await? {
        out.write_all(&part.json_lines).and_then(|()| out.sync_data()).map_err(failed)?;
        written += part.json_lines.len() as u64;
        bar.set_position(written);
        complete = part.cursor.is_empty();
        if !complete {
            request.cursor = part.cursor;
            Progress::note(&progress, &request, written, 0)?;
        }
    }
    bar.finish_and_clear();
    if !complete {
        return Err(Failure::local("the export was interrupted", "run the same command with --resume"));
    }
    fs::rename(&draft, path).map_err(|error| unwritable(path, &error))?;
    if progress.exists() {
        fs::remove_file(&progress).map_err(|error| unwritable(&progress, &error))?;
    }
    Ok(written)
}

/// The files of an export in parts: each part is on the disk before its line of the manifest is, and that before the progress.
struct Parts {
    file: PathBuf,
    manifest: PathBuf,
    progress: PathBuf,
}

/// Where an export that broke off goes on.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Progress {
    /// The rest of the export: an encoded request, in base 64.
    request: String,
    /// Bytes of the file, and lines of the manifest, that are whole.
    bytes: u64,
    lines: usize,
}

impl Progress {
    fn note(
        path: &Path,
        request: &v1::ExportAuditLogsRequest,
        bytes: u64,
        lines: usize,
    ) -> Result<(), Failure> {
        let progress = Self { request: BASE64.encode(&request.encode_to_vec()), bytes, lines };
        let draft = path.with_extension("progress.part");
        let write = || {
            fs::write(&draft, serde_json::to_vec(&progress)?)?;
            fs::rename(&draft, path)
        };
        write().map_err(|error| unwritable(path, &error))
    }

    /// Returns the request for the rest of the export into `file`, and the bytes and lines that are whole.
    fn read(file: &Path) -> Result<(v1::ExportAuditLogsRequest, u64, usize), Failure> {
        let nothing = || nothing_broke_off(file);
        let progress = fs::read(beside(file, PROGRESS)).map_err(|_| nothing())?;
        let progress: Self = serde_json::from_slice(&progress).map_err(|_| nothing())?;
        let request = BASE64.decode(progress.request.as_bytes()).map_err(|_| nothing())?;
        let request = v1::ExportAuditLogsRequest::decode(request.as_slice()).map_err(|_| nothing())?;
        Ok((request, progress.bytes, progress.lines))
    }
}

impl Parts {
    async fn write(
        &mut self,
        ctx: &Context,
        request: v1::ExportAuditLogsRequest,
        resume: bool,
    ) -> Result<(), Failure> {
        let (mut request, mut written, mut lines) = if resume { self.resume()? } else { (request, 0, 0) };
        let mut file = self.open(&self.file, resume)?;
        file.set_len(written).map_err(|error| unwritable(&self.file, &error))?;
        let mut manifest = self.open(&self.manifest, resume)?;
        let bar = progress::bytes("exported", None);
        bar.set_position(written);
        let mut parts = ctx.client()?.audit().export_audit_logs(request.clone()).await?.into_inner();
        let mut complete = false;
        while let Some(part) = parts.message().await? {
            file.write_all(&part.data).map_err(|error| unwritable(&self.file, &error))?;
            written += part.data.len() as u64;
            bar.set_position(written);
            if part.manifest_line.is_empty() {
                continue;
            }
            file.sync_data().map_err(|error| unwritable(&self.file, &error))?;
            let line = format!("{}\n", part.manifest_line);
            manifest.write_all(line.as_bytes()).map_err(|error| unwritable(&self.manifest, &error))?;
            manifest.sync_data().map_err(|error| unwritable(&self.manifest, &error))?;
            lines += 1;
            complete = part.cursor.is_empty();
            request.cursor = part.cursor;
            Progress::note(&self.progress, &request, written, lines)?;
        }
        bar.finish_and_clear();
        if !complete {
            return Err(Failure::local(
                "the export was interrupted",
                "run the same command with --resume: it continues where it stopped",
            ));
        }
        fs::remove_file(&self.progress).map_err(|error| unwritable(&self.progress, &error))?;
        ctx.console.value(&json!({ "file": self.file, "bytes": written, "manifest": self.manifest }))
    }

    fn open(&self, path: &Path, resume: bool) -> Result<File, Failure> {
        let opened = OpenOptions::new().append(true).create(true).open(path);
        let file = opened.map_err(|error| unwritable(path, &error))?;
        if !resume {
            file.set_len(0).map_err(|error| unwritable(path, &error))?;
        }
        Ok(file)
    }

    /// Removes the incomplete part of the export, and returns where to continue.
    fn resume(&self) -> Result<(v1::ExportAuditLogsRequest, u64, usize), Failure> {
        let nothing = || nothing_broke_off(&self.file);
        let (request, bytes, whole) = Progress::read(&self.file)?;
        let size = fs::metadata(&self.file).map_err(|_| nothing())?.len();
        let manifest = BufReader::new(File::open(&self.manifest).map_err(|_| nothing())?);
        let lines: Vec<String> =
            manifest.lines().take(whole).collect::<Result<_, _>>().map_err(|_| nothing())?;
        if size < bytes || lines.len() < whole {
            let text = format!("{} or its manifest is shorter than it was", self.file.display());
            return Err(Failure::local(text, "restart the export, without --resume"));
        }
        let kept: String = lines.iter().map(|line| format!("{line}\n")).collect();
        fs::write(&self.manifest, kept).map_err(|error| unwritable(&self.manifest, &error))?;
        Ok((request, bytes, whole))
    }
}

fn beside(file: &Path, ending: &str) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

fn nothing_broke_off(file: &Path) -> Failure {
    let text = format!("there is no interrupted export into {}", file.display());
    Failure::usage(text, "begin it without --resume")
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    Failure::local(format!("can't write {}: {error}", path.display()), "choose another path with --file")
}
