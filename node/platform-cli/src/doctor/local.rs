//! The checks of this machine's files, which need no running node.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use aesp_node_config::{Config, Engine};
use aesp_node_ops::{cluster::check_files, keys, postgres};
use aesp_node_tls::Material;
use aesp_pki::{Certificate, CertificateState};
use aesp_proto::{Clock, SystemClock, Timestamp};
use aesp_storage::KeyProvider;
use indicatif::HumanBytes;

use super::check::{Check, Status, expiry};
use crate::{config, context::Context, failure::Failure};

const CONFIGURATION: &str = "configuration";
const MASTER_KEY: &str = "master key";
const STORE: &str = "store";
const CERTIFICATES: &str = "certificate files";
const AGAIN: &str = "aesp config check";
const RENEW_NODE: &str = "replace the file; the development CA issues one with: aesp pki node NAME";
const RENEW_DATABASE: &str =
    "replace the files that sslcert and sslkey name in store.path, then: aesp doctor";

/// From here on, an LMDB store is reported as nearly full.
const FULL_PERCENT: u64 = 80;

/// Returns the node's configuration file. The one in the working directory doesn't count if a flag names another Host.
pub(super) fn file(ctx: &Context) -> Option<PathBuf> {
    if ctx.config.is_none() && ctx.is_for_other_host() { None } else { config::file(ctx) }
}

pub(super) async fn checks(ctx: &Context) -> Vec<Check> {
    let Some(file) = file(ctx) else {
        let finding = "not checked: there is no node configuration of this Host here";
        let remedy = "on a node, run: aesp doctor --config FILE";
        let names = [CONFIGURATION, MASTER_KEY, STORE, CERTIFICATES];
        return names.map(|name| Check::new(name, Status::Skipped, finding, remedy)).into();
    };
    match config::load(ctx, Vec::new()) {
        Ok(config) => {
            let (key, store) = key_and_store(&config).await;
            let valid = Check::ok(CONFIGURATION, format!("{} is valid", file.display()));
            vec![valid, key, store, certificates(&config)]
        }
        Err(failure) => {
            let rest = [MASTER_KEY, STORE, CERTIFICATES].map(|name| needs(name, CONFIGURATION));
            [Check::of(CONFIGURATION, Status::Failed, &ctx.explain(failure), AGAIN)]
                .into_iter()
                .chain(rest)
                .collect()
        }
    }
}

fn needs(name: &str, other: &str) -> Check {
    let remedy = format!("correct the {other}, then: aesp doctor");
    Check::new(name, Status::Skipped, format!("not checked: the {other} can't be used"), &remedy)
}

fn failed(name: &str, error: impl Into<anyhow::Error>) -> Check {
    Check::of(name, Status::Failed, &Failure::from(error.into()), AGAIN)
}

async fn key_and_store(config: &Config) -> (Check, Check) {
    let key = match keys::open(&config.keys).await {
        Ok(key) => key,
        Err(error) => return (failed(MASTER_KEY, error), needs(STORE, MASTER_KEY)),
    };
    let opens = format!("the {} provider opens it", config.keys.provider.name());
    let read = match config.store.engine() {
        Some(Engine::Lmdb(folder)) => config::read_store(config, key).await.map(|()| size(config, &folder)),
        Some(Engine::Postgres) => Box::pin(database(config, key)).await,
        _ => {
            let finding = "not checked: only a store on LMDB or PostgreSQL is opened from here";
            let store =
                Check::new(STORE, Status::Skipped, finding, "ask a running node: aesp cluster status");
            return (Check::ok(MASTER_KEY, opens), store);
        }
    };
    match read {
        Ok(store) => (Check::ok(MASTER_KEY, format!("{opens}, and it decrypts the store")), store),
        Err(error) if matches!(error.downcast_ref(), Some(aesp_storage::Error::WrongMasterKey)) => {
            (failed(MASTER_KEY, error), needs(STORE, MASTER_KEY))
        }
        Err(error) => (Check::ok(MASTER_KEY, opens), failed(STORE, error)),
    }
}

async fn database(config: &Config, key: Arc<dyn KeyProvider>) -> anyhow::Result<Check> {
    let status = postgres::inspect(config.postgres_options()?, key).await?;
    let summary = format!(
        "opens on PostgreSQL {}; its tables take {}, with about {} live and {} dead rows",
        status.server_version,
        HumanBytes(status.size_bytes()),
        status.live_rows(),
        status.dead_rows()
    );
    if status.findings.is_empty() {
        return Ok(Check::ok(STORE, summary));
    }
    let problems: Vec<_> = status.findings.iter().map(|finding| finding.problem.as_str()).collect();
    let remedies: Vec<_> = status.findings.iter().map(|finding| finding.remedy.as_str()).collect();
    let finding = format!("{summary}; {}", problems.join("; "));
    Ok(Check::new(STORE, Status::Warning, finding, &format!("{}; then: aesp doctor", remedies.join("; "))))
}

/// Compares the data file with the map. The file includes free pages, so this is an upper bound.
fn size(config: &Config, folder: &Path) -> Check {
    let bytes = match fs::metadata(folder.join("data.mdb")) {
        Ok(file) => file.len(),
        Err(error) => return failed(STORE, error),
    };
    let limit = u64::from(config.store.map_size_gib.max(1)) << 30;
    let percent = bytes.saturating_mul(100) / limit;
    let finding =
        format!("opens; its file takes {} of {} ({percent}%)", HumanBytes(bytes), HumanBytes(limit));
    if percent < FULL_PERCENT {
        return Check::ok(STORE, finding);
    }
    let remedy = "raise store.map_size_gib, or keep fewer events: aesp audit retention --help";
    Check::new(STORE, Status::Warning, finding, remedy)
}

fn certificates(config: &Config) -> Check {
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    if let Err(error) = Material::load(&config.tls, &clock) {
        return failed(CERTIFICATES, error);
    }
    if let Err(error) = check_files(config, &clock) {
        return failed(CERTIFICATES, error);
    }
    let mut files = vec![config.tls.certificate.clone()];
    files.extend(config.cluster.as_ref().map(|cluster| cluster.tls(&config.tls).certificate));
    files.dedup();
    let mut checks: Vec<Check> = files.iter().map(|file| validity(file, RENEW_NODE, clock.now())).collect();
    if let Some(file) = postgres::client_certificate(config) {
        checks.push(validity(&file, RENEW_DATABASE, clock.now()));
    }
    let (fine, problems): (Vec<_>, Vec<_>) = checks.into_iter().partition(|check| check.status == Status::Ok);
    let findings: Vec<_> = fine.into_iter().map(|check| check.finding).collect();
    Check::worst(problems, Check::ok(CERTIFICATES, findings.join("; ")))
}

fn validity(file: &Path, renew: &str, now: Timestamp) -> Check {
    let chain = fs::read(file).ok().and_then(|pem| aesp_pki::chain(&zeroize::Zeroizing::new(pem)));
    let Some(leaf) = chain.and_then(|chain| Certificate::read(chain.first()?)) else {
        return Check::new(
            CERTIFICATES,
            Status::Failed,
            format!("{} can't be parsed", file.display()),
            renew,
        );
    };
    if now < leaf.not_before {
        let finding = format!("{} is not valid yet", file.display());
        return Check::new(CERTIFICATES, Status::Failed, finding, "correct the clock, then: aesp doctor");
    }
    let finding = format!("{} {}", file.display(), expiry(leaf.not_after));
    match CertificateState::of(leaf.not_before, leaf.not_after, now) {
        CertificateState::Good => Check::ok(CERTIFICATES, finding),
        CertificateState::Ending => Check::new(CERTIFICATES, Status::Warning, finding, renew),
        CertificateState::Ended => Check::new(CERTIFICATES, Status::Failed, finding, renew),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doctor_judges_a_certificate_by_the_time_left() {
        let day = |day| rcgen::date_time_ymd(2030, 1, day);
        let mut params = rcgen::CertificateParams::default();
        params.not_before = day(2);
        params.not_after = day(30);
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem()).unwrap();
        let on =
            |date| validity(file.path(), RENEW_NODE, Timestamp(day(date).unix_timestamp() * 1_000)).status;
        assert_eq!([1, 3, 29, 31].map(on), [Status::Failed, Status::Ok, Status::Warning, Status::Failed]);
    }
}
