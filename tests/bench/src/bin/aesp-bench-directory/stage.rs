use std::{fs, sync::Arc, time::Duration};

use aesp_sdk::{Credentials, ErrorCode, v1};
use aesp_tests::{
    HOUR, Worker, World,
    ldap::{Ldap, PASSWORD},
    load::Call,
    until,
};
use anyhow::{Context as _, ensure};
use serde_json::json;
use tokio::time::{Instant, sleep};

use crate::organisation::{CALLERS, Sizes, WATCHED};

/// How long the first reading is waited for.
const TIMEOUT: Duration = Duration::from_secs(600);
/// What somebody hears who has lost the right.
const REFUSALS: [ErrorCode; 7] = [
    ErrorCode::PermissionDenied,
    ErrorCode::InsufficientPermissions,
    ErrorCode::AuthorizationDenied,
    ErrorCode::AuthenticationFailed,
    ErrorCode::InvalidCredentials,
    ErrorCode::SessionInvalid,
    ErrorCode::Cancelled,
];

/// OpenLDAP, a node, and a Runtime that echoes.
pub(crate) struct Stage {
    pub(crate) ldap: Ldap,
    /// The node's process.
    pub(crate) pid: u32,
    world: World,
    _worker: Worker,
}

impl Stage {
    pub(crate) async fn start(sizes: &Sizes) -> anyhow::Result<Self> {
        let ldap = Ldap::open(&sizes.entries()?).await?;
        let mut world = World::new().await?;
        for group in CALLERS {
            let tenant_id = world.acme.id().into();
            let group = format!("corp:{group}");
            let request =
                v1::AssignGroupRoleRequest { tenant_id, group, role: "caller".into(), ..Default::default() };
            world.administrator.authorization().assign_group_role(request).await?;
        }
        Ok(Self { ldap, pid: world.host.process().id(), _worker: world.echo().await?, world })
    }

    /// Adds the server as a directory, at this address and with more settings.
    pub(crate) async fn add(&self, name: &str, url: &str, more: &str) -> anyhow::Result<()> {
        let request = v1::ApplyDirectoryRequest {
            tenant_id: self.world.acme.id().into(),
            name: name.into(),
            settings: self.ldap.settings()?.replace(&self.ldap.url(), url) + more,
            ca_pem: fs::read_to_string(self.ldap.ca())?,
            keep_ca: false,
        };
        self.world.administrator.directories().apply_directory(request).await?;
        Ok(())
    }

    /// Adds the directory, and returns how long it took until all of it was in the store.
    pub(crate) async fn follow(&self, sizes: &Sizes) -> anyhow::Result<Duration> {
        let begun = Instant::now();
        self.add("corp", &self.ldap.url(), "default = true").await?;
        let all = ((sizes.users + WATCHED.len()) as u64, (sizes.groups + CALLERS.len()) as u64);
        loop {
            let request = v1::ListDirectoriesRequest { tenant_id: self.world.acme.id().into() };
            let listed = self.world.administrator.directories().list_directories(request).await?;
            let known = listed.into_inner().directories.pop().context("the directory is gone")?;
            if known.current_at_ms > 0 && (known.users, known.groups) == all {
                return Ok(begun.elapsed());
            }
            ensure!(known.trouble.is_empty() && begun.elapsed() < TIMEOUT, "it is not read: {known:?}");
            sleep(Duration::from_millis(100)).await;
        }
    }

    /// Returns somebody's access token.
    pub(crate) async fn log_in(&self, username: String) -> anyhow::Result<String> {
        let login = v1::UsernamePassword { username, password: PASSWORD.into() };
        let request = v1::AuthenticateUserRequest {
            tenant_id: self.world.acme.id().into(),
            method: Some(v1::authenticate_user_request::Method::UsernamePassword(login)),
            ..Default::default()
        };
        let answer = self.world.administrator.authentication().authenticate_user(request).await?;
        Ok(answer.into_inner().access_token)
    }

    /// Returns how long it takes from asking the directory for a change until the person's calls are refused.
    pub(crate) async fn until_refused(&self, person: &str, change: &str) -> anyhow::Result<Duration> {
        let token = self.log_in(person.into()).await?;
        let session =
            self.world.host.client(Credentials::Token(token.as_str().into()))?.session(HOUR).await?;
        let call = async || session.call("echo", json!({ "text": "x" })).await;
        call().await?;
        let begun = Instant::now();
        self.ldap.change(change).await?;
        let refusal =
            until("the right is lost", async || call().await.err().context("it still calls")).await?;
        ensure!(REFUSALS.contains(&refusal.code()), "the call failed otherwise: {refusal:?}");
        Ok(begun.elapsed())
    }

    /// Returns a call of an account of the Host's own, in the directory's tenant.
    pub(crate) async fn call(&self) -> anyhow::Result<Call> {
        let session = self.world.session().await?;
        Ok(Arc::new(move || {
            let session = session.clone();
            Box::pin(async move { Ok(session.call("echo", json!({ "text": "x" })).await.map(drop)?) })
        }))
    }
}
