use std::{
    fs::File,
    io::{BufRead, BufReader, stdin},
    path::{Path, PathBuf},
};

use aesp_audit::{Against, Broken, PublicKey, RangeReport, Report, TimeRange, Trust, Witness, verify_with};
use aesp_merkle::{Hash, proof::is_consistent};
use aesp_proto::v1;
use clap::Args;
use data_encoding::{BASE64, Encoding, HEXLOWER_PERMISSIVE};
use serde_json::json;

use super::{audit::Times, context::Context, failure::Failure, progress};

#[derive(Args, Debug)]
pub(crate) struct Verify {
    /// The export; `-` for standard input.
    file: PathBuf,
    /// A public key trusted to sign the export's batches, in hex or base64; may be repeated. Without any key, the keys in the export
    /// are trusted, so anyone could have made it.
    #[arg(long = "key", value_name = "HEX", value_parser = public_key)]
    keys: Vec<PublicKey>,
    /// A public key that signs checkpoints, in hex or base64; may be repeated. Keys that it certifies, and keys linked to it by
    /// hand-overs, are trusted too.
    #[arg(long = "log-key", value_name = "HEX", value_parser = public_key)]
    log_keys: Vec<PublicKey>,
    /// An earlier export of the same log. Everything in it must also be in this export, as far as this export extends.
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
    /// Compare the last checkpoints of both exports with a consistency proof from the Host. Use this for time ranges that don't overlap.
    #[arg(long, requires = "against")]
    online: bool,
    /// Check that the export has all of the log's events in this time range [default: the export's own range, if it has one].
    #[command(flatten)]
    times: Times,
    /// The manifest of an export in a format other than JSON Lines.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["log_keys", "against", "start", "end"])]
    manifest: Option<PathBuf>,
}

pub(super) fn public_key(text: &str) -> Result<PublicKey, String> {
    // Answers show bytes in base64.
    let read = |encoding: Encoding| <[u8; 32]>::try_from(encoding.decode(text.trim().as_bytes()).ok()?).ok();
    let bytes = [HEXLOWER_PERMISSIVE, BASE64].into_iter().find_map(read);
    bytes
        .or_else(|| Some(text.trim().parse::<aesp_merkle::Verifier>().ok()?.public()))
        .map(PublicKey)
        .ok_or_else(|| {
            "a public key has 64 hexadecimal digits or 44 characters of base64, or is a verifier key".into()
        })
}

impl Verify {
    /// Returns the manifest to check the file by, if there is one.
    pub(super) fn manifest(&self) -> Option<&Path> {
        self.manifest.as_deref()
    }

    pub(super) fn file(&self) -> &Path {
        &self.file
    }

    pub(super) fn keys(&self) -> &[PublicKey] {
        &self.keys
    }

    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let trust = Trust { keys: self.keys, log_keys: self.log_keys };
        let range = self.times.range()?;
        let earlier =
            self.against.as_deref().map(|file| check(file, &trust, Against::default())).transpose()?;
        if let Some(earlier) = &earlier
            && self.online
        {
            let report = check(&self.file, &trust, Against { earlier: None, range })?;
            connect(ctx, earlier, &report).await?;
            return show(ctx, &report);
        }
        show(ctx, &check(&self.file, &trust, Against { earlier: earlier.as_ref(), range })?)
    }
}

/// Has the Host prove that the shorter of two trees is the beginning of the other. The roots are the exports': the Host is not trusted.
async fn connect(ctx: &Context, one: &Report, other: &Report) -> Result<(), Failure> {
    let apart = |why: &str| {
        let text = format!("the exports are not shown to be of one log: {why}");
        Failure::local(text, "verify an export of the whole log against each of them")
    };
    let (from, to) = match (one.sealed.values().next_back(), other.sealed.values().next_back()) {
        (Some(one), Some(other)) if one.origin == other.origin => {
            if one.size <= other.size {
                (one, other)
            } else {
                (other, one)
            }
        }
        _ => return Err(apart("they do not end with checkpoints of one origin")),
    };
    let tenant_id = other.tenant.to_string();
    let request = v1::GetConsistencyProofRequest { tenant_id, from_size: from.size, to_size: to.size };
    let answer = ctx.client()?.audit().get_consistency_proof(request).await?.into_inner();
    let proof: Option<Vec<Hash>> = answer.proof.iter().map(|hash| hash.as_slice().try_into().ok()).collect();
    if proof.is_some_and(|proof| is_consistent(from.size, &from.root, to.size, &to.root, &proof)) {
        return Ok(());
    }
    Err(apart("the Host's proof does not lead from the one root to the other"))
}

/// Opens an export.
pub(super) fn open(file: &Path) -> Result<File, Failure> {
    if file.is_dir() || file.ends_with("incident.json") {
        let next = "name the file with the events; an incident's folder has them in events.jsonl";
        return Err(Failure::usage(format!("{} is no export of the audit log", file.display()), next));
    }
    File::open(file)
        .map_err(|error| Failure::usage(format!("can't read {}: {error}", file.display()), "name an export"))
}

/// Says that an export does not verify.
pub(super) fn unverified(file: &Path, broken: &Broken) -> Failure {
    Failure::local(
        format!("{} does not verify: {broken}", file.display()),
        "export again, and verify the file as it was written; if that breaks at the same event, the stored log was tampered with",
    )
}

pub(super) fn check(file: &Path, trust: &Trust, against: Against<'_>) -> Result<Report, Failure> {
    let outcome = if file == Path::new("-") {
        verify_with(stdin().lock(), trust, against)
    } else {
        let opened = open(file)?;
        let bar = progress::bytes("verified", opened.metadata().ok().map(|metadata| metadata.len()));
        let export: Box<dyn BufRead> = Box::new(BufReader::new(bar.wrap_read(opened)));
        let outcome = verify_with(export, trust, against);
        bar.finish_and_clear();
        outcome
    };
    outcome.map_err(|broken| unverified(file, &broken))
}

fn show(ctx: &Context, report: &Report) -> Result<(), Failure> {
    let keys: Vec<String> = report.keys.iter().map(|key| data_encoding::HEXLOWER.encode(&key.0)).collect();
    let sealed = report.sealed.values();
    let logs: Vec<_> = sealed
        .map(|log| {
            let root = data_encoding::HEXLOWER.encode(&log.root);
            json!({ "origin": log.origin, "checkpoints": log.checkpoints, "size": log.size, "root": root })
        })
        .collect();
    ctx.console.value(&json!({
        "verified": true,
        "tenant_id": report.tenant.to_string(),
        "exported_at_ms": report.exported_at.0,
        "events": report.events,
        "batches": report.batches,
        "chains": report.chains,
        "keys": keys,
        "trusted": report.trusted,
        "logs": logs,
        "unsealed_events": report.unsealed(),
        "checkpoints_trusted": report.sealed_trusted,
        "range": report.range.as_ref().map(of_range),
    }))?;
    if let Some(range) = &report.range {
        note_range(ctx, range)?;
    }
    if report.sealed_trusted || report.trusted && report.sealed.is_empty() {
        return Ok(());
    }
    ctx.console.note(
        "The keys that sign checkpoints were not checked against a trusted key: give --log-key to be sure whose log this is.",
    )
}

fn of_range(shown: &RangeReport) -> serde_json::Value {
    let witness = |witness: &Witness| {
        json!({
            "event_id": witness.event.to_string(),
            "timestamp_ms": witness.at.0,
            "log_epoch": witness.log_epoch,
            "leaf": witness.leaf,
        })
    };
    let TimeRange { start, end } = shown.range;
    json!({
        "start_ms": start.0,
        "end_ms": end.unwrap_or_default().0,
        "events": shown.events,
        "sealed_events": shown.sealed_events,
        "first": shown.first_last.as_ref().map(|(first, _)| witness(first)),
        "last": shown.first_last.as_ref().map(|(_, last)| witness(last)),
        "before": shown.before.as_ref().map(witness),
        "behind": shown.behind.as_ref().map(witness),
        "margin_before_ms": shown.margin_before_ms,
        "margin_behind_ms": shown.margin_behind_ms,
        "complete": shown.not_proven.is_empty(),
        "not_proven": shown.not_proven,
    })
}

fn note_range(ctx: &Context, shown: &RangeReport) -> Result<(), Failure> {
    if shown.not_proven.is_empty() {
        return ctx.console.note("The export has all of the log's events in the time range.");
    }
    shown.not_proven.iter().try_for_each(|what| ctx.console.note(&format!("Not proven: {what}.")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_read_as_commands_show_it() {
        for text in ["07".repeat(32), BASE64.encode(&[7; 32])] {
            assert_eq!(public_key(&text), Ok(PublicKey([7; 32])));
        }
        assert!(public_key(&"07".repeat(31)).is_err());
    }
}
