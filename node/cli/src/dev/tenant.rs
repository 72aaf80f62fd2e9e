//! Creates what `aesp dev` provides: a tenant in DEVELOPMENT mode, an account with all permissions in it, and a Runtime certificate.

use std::{io::Write, path::Path, time::Duration};

use aesp_node_ops::init::{Authority, Issued, Subject};
use aesp_node_servers::registration;
use aesp_proto::{
    Clock, Entropy, Error, SystemClock,
    v1::{
        AuthenticateServiceAccountRequest, CreateRoleRequest, CreateServiceAccountRequest,
        CreateTenantRequest, Grant, RegisterRuntimeRequest, Role, SetConfigValueRequest,
    },
};
use aesp_sdk::Client;
use anyhow::Context as _;

/// The tenant, by its name.
pub(crate) const TENANT: &str = "dev";
/// The id that its Runtime is registered under.
pub(crate) const RUNTIME: &str = "dev";
/// Longer than anybody develops without a break.
const LIFE: Duration = Duration::from_secs(30 * 86_400);
/// Of every tenant; none of them calls tools.
const BUILT_IN: [&str; 4] = ["tenant-admin", "agent", "operator", "auditor"];

/// What stands ready.
pub(crate) struct Ground {
    /// Of an account that administers the tenant and calls its tools.
    pub(crate) api_key: String,
    /// A refresh token of that account, for a link that logs in to the console once.
    pub(crate) console_token: String,
    /// Of a Runtime that may fulfil every contract of the tenant.
    pub(crate) runtime: Issued,
}

/// Makes it, as the platform's administrator would, with certificates of the authority in the folder `pki`.
///
/// # Errors
/// What the Host refuses, or a file that can't be written.
pub(crate) async fn prepare(administrator: &Client, pki: &Path) -> anyhow::Result<Ground> {
    let refused = |status: tonic::Status| Error::from_status(&status);
    let tenant_id = TENANT.to_owned();
    let tenant =
        CreateTenantRequest { name: TENANT.into(), display_name: "Development".into(), ..Default::default() };
    administrator.tenants().create_tenant(tenant).await.map_err(refused)?;
    let mode = SetConfigValueRequest {
        tenant_id: tenant_id.clone(),
        key: "runtime.mode".into(),
        value: "DEVELOPMENT".into(),
        comment: "aesp dev".into(),
        ..Default::default()
    };
    administrator.configuration().set_config_value(mode).await.map_err(refused)?;
    let everything = Grant { actions: vec!["tool.invoke".into()], resources: vec!["*".into()] };
    let role = Role {
        name: "developer".into(),
        description: "Calls every tool of the tenant.".into(),
        grants: vec![everything],
        ..Default::default()
    };
    let role = CreateRoleRequest { tenant_id: tenant_id.clone(), role: Some(role) };
    administrator.authorization().create_role(role).await.map_err(refused)?;
    let account = CreateServiceAccountRequest {
        tenant_id: tenant_id.clone(),
        name: "developer".into(),
        roles: BUILT_IN.into_iter().chain(["developer"]).map(str::to_owned).collect(),
        ..Default::default()
    };
    let account = administrator.identity().create_service_account(account).await.map_err(refused)?;

    let runtime = runtime(administrator, pki, registration(RUNTIME, TENANT), "runtime").await?;
    let api_key = account.into_inner().api_key;
    let login = AuthenticateServiceAccountRequest { api_key: api_key.clone() };
    let login = administrator.authentication().authenticate_service_account(login).await.map_err(refused)?;
    Ok(Ground { api_key, console_token: login.into_inner().refresh_token, runtime })
}

/// Registers a Runtime for the tenant, and makes its certificate in the files called `file`.
///
/// # Errors
/// As [`prepare`].
pub(crate) async fn runtime(
    administrator: &Client,
    pki: &Path,
    registration: RegisterRuntimeRequest,
    file: &str,
) -> anyhow::Result<Issued> {
    let authority = Authority::open(pki, &Entropy::from_system())?;
    let issued = authority.issue(
        &Subject::Runtime { id: registration.runtime_id.clone(), zone: None },
        file,
        pki,
        SystemClock.now(),
        LIFE,
    )?;
    let registered = administrator.runtimes().register_runtime(registration).await;
    registered.map_err(|status| Error::from_status(&status))?;
    Ok(issued)
}

/// Writes a file that only its owner may read, so that whoever waits for it finds it whole.
///
/// # Errors
/// When its folder can't be written to.
pub(crate) fn write_whole(path: &Path, text: &str) -> anyhow::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let wrong = || format!("can't write {}", path.display());
    let mut draft = tempfile::NamedTempFile::new_in(folder).with_context(wrong)?;
    draft.write_all(text.as_bytes()).with_context(wrong)?;
    draft.persist(path).with_context(wrong)?;
    Ok(())
}
