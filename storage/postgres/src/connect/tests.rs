use std::{fs, path::Path, process::Command};

use aesp_counterpart::{
    Postgres,
    postgres::{PASSWORD, url_of},
};
use aesp_keys::{SecretRef, Secrets};
use aesp_storage::Engine;

use super::*;
use crate::{Password, PostgresEngine};

const IS_ENCRYPTED: &str = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";

/// Connects, and returns the first column of a query.
async fn ask(url: &str, query: &str) -> Result<String, ConnectError> {
    let options: PostgresOptions = url.parse().unwrap();
    let connection = Box::pin(connect(&options)).await?;
    let row = first_row(&connection.client, query, aesp_counterpart::DEADLINE).await?;
    Ok(row.get(0).unwrap().to_owned())
}

/// Asserts that a URL is refused with these words, and without the password.
async fn refused(url: &str, words: &[&str]) -> ConnectError {
    let error = ask(url, "SELECT 1").await.expect_err(url);
    let text = error.to_string();
    assert!(words.iter().all(|word| text.contains(word)) && !text.contains(PASSWORD), "{url}: {text}");
    error
}

/// Returns a URL of the server under a host name, which is not resolved.
fn named(server: &Postgres, host: &str, query: &str) -> String {
    format!("{}?host={host}&hostaddr=127.0.0.1&{query}", server.url())
}

#[test]
fn versions_before_14_are_refused() {
    let refusal = check_version("130016").unwrap_err();
    assert_eq!(refusal.to_string(), "it is version 13; use PostgreSQL 14 or later");
    assert!(!refusal.is_transient);
    check_version("140000").unwrap();
    check_version("180001").unwrap();
}

#[tokio::test]
async fn a_session_overrides_the_defaults_that_would_break_the_store() {
    let server = Postgres::start().await.unwrap();
    let settings = "SELECT concat_ws('|', current_setting('synchronous_commit'), current_setting('transaction_isolation'),
        current_setting('search_path'), current_setting('idle_session_timeout'), current_setting('application_name'))";
    server.set("default_transaction_isolation", "serializable").await.unwrap();
    server.set("idle_session_timeout", "1h").await.unwrap();
    for (default, used) in [("off", "on"), ("local", "on"), ("remote_apply", "remote_apply")] {
        server.set("synchronous_commit", default).await.unwrap();
        assert_eq!(ask(&server.url(), settings).await.unwrap(), format!("{used}|read committed|aesp|0|aesp"));
    }
    let source = "SELECT source FROM pg_settings WHERE name = 'synchronous_commit'";
    assert_eq!(ask(&server.url(), source).await.unwrap(), "session", "a reload can't lower it");

    let socket =
        format!("{}?host={}&sslmode=require", server.url_without_password(), server.folder().display());
    assert_eq!(ask(&socket, "SELECT inet_client_addr() IS NULL").await.unwrap(), "t");
}

#[tokio::test]
async fn each_refusal_names_its_cause_and_its_remedy() {
    let mut server = Postgres::start().await.unwrap();
    let url = server.url();
    let address = server.address().to_string();
    let lasting = [
        ("password=wrong", ["password authentication failed", "store.postgres.password"]),
        ("password=", ["asks for a password", "store.postgres.password"]),
        ("dbname=other", ["\"other\" does not exist", "CREATE DATABASE"]),
        ("sslmode=require", ["does not offer TLS", "ssl = on"]),
        ("channel_binding=require", ["channel binding", "needs TLS"]),
    ];
    for (query, words) in lasting {
        let error = refused(&format!("{url}?{query}"), &words).await;
        assert!(!error.is_transient && error.problem.contains(&address), "{error:?}");
    }
    refused(&format!("{url}?sslrootcert=absent.pem"), &["absent.pem", "sslrootcert"]).await;

    server.sql("ALTER ROLE aesp CONNECTION LIMIT 0").await.unwrap();
    assert!(refused(&url, &["too many connections", "CONNECTION LIMIT"]).await.is_transient);
    server.stop().await.unwrap();
    assert!(refused(&url, &[address.as_str(), "check that the server runs"]).await.is_transient);
}

#[tokio::test]
async fn a_password_is_read_again_for_each_connection_and_outlives_its_source() {
    let server = Postgres::start().await.unwrap();
    let file = server.folder().join("password");
    let mut options: PostgresOptions = server.url_without_password().parse().unwrap();
    options.password = Some(Password::new(SecretRef::File(file.clone()), Secrets::new(Vec::new())));
    let missing = connect(&options).await.unwrap_err();
    assert!(missing.problem.contains("password can't be read"), "{missing}");

    fs::write(&file, format!("{PASSWORD}\n")).unwrap();
    connect(&options).await.unwrap();
    server.sql("ALTER ROLE aesp PASSWORD 'rotated'").await.unwrap();
    connect(&options).await.unwrap_err();
    fs::write(&file, "rotated").unwrap();
    connect(&options).await.unwrap();
    fs::remove_file(&file).unwrap();
    connect(&options).await.unwrap();
    assert!(!format!("{options:?}").contains("rotated"));
}

#[tokio::test]
async fn an_engine_that_cannot_reconnect_says_why_until_it_can() {
    let mut server = Postgres::start().await.unwrap();
    let engine = PostgresEngine::open(server.url().parse().unwrap()).await.unwrap();
    server.sql("ALTER ROLE aesp PASSWORD 'rotated'").await.unwrap();
    server.restart().await.unwrap();
    assert!(engine.snapshot().await.is_err());
    let why = engine.outage().unwrap();
    assert!(why.contains("password authentication failed") && !why.contains(PASSWORD), "{why}");

    server.sql(&format!("ALTER ROLE aesp PASSWORD '{PASSWORD}'")).await.unwrap();
    engine.snapshot().await.unwrap();
    assert_eq!(engine.outage(), None);
}

#[tokio::test]
async fn the_primary_is_found_wherever_it_is_in_the_list() {
    let mut first = Postgres::start().await.unwrap();
    let second = first.standby().await.unwrap();
    let port = "SELECT current_setting('port')";
    // If a silent host were waited for, the test would not end.
    let both = format!("{}?connect_timeout=3600", url_of(&[second.address(), first.address()]));
    assert_eq!(ask(&both, port).await.unwrap(), first.port().to_string());
    second.freeze();
    assert_eq!(ask(&both, port).await.unwrap(), first.port().to_string());
    refused(&format!("{}?connect_timeout=1", second.url()), &["no answer within 1 s"]).await;
    second.thaw();

    first.set("default_transaction_read_only", "on").await.unwrap();
    refused(&first.url(), &["read-only", "default_transaction_read_only"]).await;
    first.stop().await.unwrap();
    let error = refused(&both, &["standby", "Connection refused", "name the primary"]).await;
    assert!(error.is_transient);
    second.promote().await.unwrap();
    assert_eq!(ask(&both, port).await.unwrap(), second.port().to_string());
}

#[tokio::test]
async fn each_sslmode_protects_as_much_as_it_says() {
    let server = Postgres::start().await.unwrap();
    assert_eq!(ask(&server.url(), IS_ENCRYPTED).await.unwrap(), "f", "prefer does without");
    let authority = server.enable_tls(&["db.example"]).await.unwrap();
    let own = format!("sslrootcert={}", authority.certificate().display());
    let accepted = [
        ("other.example", "sslmode=disable".to_owned(), "f"),
        ("other.example", "sslmode=allow".to_owned(), "f"),
        ("other.example", "sslmode=prefer".to_owned(), "t"),
        ("other.example", "sslmode=require&channel_binding=require".to_owned(), "t"),
        ("other.example", format!("sslmode=verify-ca&{own}"), "t"),
        ("db.example", format!("sslmode=verify-full&{own}"), "t"),
    ];
    for (host, query, is_encrypted) in accepted {
        assert_eq!(ask(&named(&server, host, &query), IS_ENCRYPTED).await.unwrap(), is_encrypted, "{query}");
    }
    refused(&named(&server, "other.example", &format!("sslmode=verify-full&{own}")), &["by a name"]).await;
    refused(&named(&server, "db.example", "sslmode=verify-full"), &["sslrootcert"]).await;
    let other = server.folder().join("other.pem");
    fs::write(&other, rcgen::generate_simple_self_signed(["db.example".to_owned()]).unwrap().cert.pem())
        .unwrap();
    for mode in ["prefer", "require", "verify-ca", "verify-full"] {
        let query = format!("sslmode={mode}&sslrootcert={}", other.display());
        refused(&named(&server, "db.example", &query), &["invalid peer certificate", "sslrootcert"]).await;
    }

    server.authenticate("hostnossl all all all scram-sha-256").await.unwrap();
    assert_eq!(ask(&server.url(), IS_ENCRYPTED).await.unwrap(), "f");
    refused(&format!("{}?sslmode=require", server.url()), &["pg_hba.conf"]).await;
    server.authenticate("hostssl all all all scram-sha-256").await.unwrap();
    assert_eq!(ask(&format!("{}?sslmode=allow", server.url()), IS_ENCRYPTED).await.unwrap(), "t");

    server.set("ssl_max_protocol_version", "TLSv1.2").await.unwrap();
    refused(&server.url(), &["ssl_min_protocol_version"]).await;
    let older = format!("{}?ssl_min_protocol_version=TLSv1.2", server.url());
    assert_eq!(ask(&older, IS_ENCRYPTED).await.unwrap(), "t");
}

pub(super) fn openssl(folder: &Path, line: &str) {
    let output = Command::new("openssl").current_dir(folder).args(line.split(' ')).output().unwrap();
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Makes `NAME.crt` and `NAME.key`, with no name but the common name. Before OpenSSL 3.2, an issued one has X.509 version 1.
fn make_certificate(folder: &Path, name: &str, common_name: &str, issuer: Option<&str>) {
    let request = format!("req -new -nodes -newkey rsa:2048 -keyout {name}.key -subj /CN={common_name}");
    let Some(issuer) = issuer else {
        return openssl(folder, &format!("{request} -x509 -text -out {name}.crt"));
    };
    openssl(folder, &format!("{request} -out {name}.csr"));
    let signer = format!("-CA {issuer}.crt -CAkey {issuer}.key -CAcreateserial");
    openssl(folder, &format!("x509 -req -in {name}.csr {signer} -out {name}.crt"));
}

async fn serve_with(server: &Postgres, folder: &Path, name: &str) {
    for end in ["crt", "key"] {
        let pem = fs::read_to_string(folder.join(format!("{name}.{end}"))).unwrap();
        server.write(&format!("server.{end}"), &pem).unwrap();
    }
    server.set("ssl", "on").await.unwrap();
}

#[tokio::test]
async fn the_certificates_of_postgresqls_manual_are_verified() {
    let server = Postgres::start().await.unwrap();
    let files = tempfile::tempdir().unwrap();
    let folder = files.path();
    make_certificate(folder, "alone", "db.example", None);
    make_certificate(folder, "root", "authority", None);
    make_certificate(folder, "namesake", "authority", None);
    make_certificate(folder, "issued", "*.example", Some("root"));
    make_certificate(folder, "client", "aesp", Some("root"));
    let file = |name: &str| folder.join(name).display().to_string();
    let verified = |host: &str, root: &str| {
        named(&server, host, &format!("sslmode=verify-full&sslrootcert={}", file(root)))
    };

    for (served, root) in [("alone", "alone.crt"), ("issued", "root.crt")] {
        serve_with(&server, folder, served).await;
        assert_eq!(ask(&format!("{}?sslmode=require", server.url()), IS_ENCRYPTED).await.unwrap(), "t");
        assert_eq!(ask(&verified("db.example", root), IS_ENCRYPTED).await.unwrap(), "t");
        refused(&verified("a.db.example", root), &["by a name"]).await;
        refused(&verified("db.example", "namesake.crt"), &["invalid peer certificate"]).await;
    }

    server.write("root.crt", &fs::read_to_string(folder.join("root.crt")).unwrap()).unwrap();
    server.set("ssl_ca_file", "root.crt").await.unwrap();
    server.authenticate("hostssl all all all cert").await.unwrap();
    let url = format!("{}?sslmode=require", server.url_without_password());
    refused(&url, &["client certificate", "sslcert"]).await;
    let with_key = |key: &str| format!("{url}&sslcert={}&sslkey={}", file("client.crt"), file(key));
    assert_eq!(ask(&with_key("client.key"), "SELECT current_user").await.unwrap(), "aesp");
    refused(&with_key("root.key"), &["not the key of the certificate"]).await;
}
