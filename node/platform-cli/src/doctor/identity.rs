//! The checks of each tenant's identity providers and directories.

use aesp_proto::v1;
use aesp_sdk::Client;
use futures::{StreamExt, stream};

use super::{
    check::{Check, Status},
    host::ask,
};
use crate::{context::Context, failure::Failure, page};

const PROVIDERS: &str = "identity providers";
const DIRECTORIES: &str = "directories";
pub(super) const NAMES: [&str; 2] = [PROVIDERS, DIRECTORIES];

/// How many tenants are checked at once.
pub(super) const CONCURRENCY: usize = 8;

pub(super) async fn checks(ctx: &Context, client: &Client) -> Vec<Check> {
    let tenants = match tenants(ctx, client).await {
        Ok(tenants) => tenants,
        Err(failure) => {
            return NAMES.map(|name| Check::unanswered(name, &failure, "aesp doctor --tenant NAME")).into();
        }
    };
    let each = || stream::iter(&tenants);
    let providers = each().map(|tenant| providers(client, tenant)).buffered(CONCURRENCY).concat().await;
    let directories = each().map(|tenant| directories(client, tenant)).buffered(CONCURRENCY).concat().await;
    let or_none = |(name, checks): (&str, Vec<Check>)| {
        if checks.is_empty() {
            vec![Check::new(name, Status::Skipped, "none is configured", "")]
        } else {
            checks
        }
    };
    NAMES.into_iter().zip([providers, directories]).flat_map(or_none).collect()
}

/// Returns the tenant that is named, or else all active ones. A caller who may not list them gets its login's tenant.
pub(super) async fn tenants(ctx: &Context, client: &Client) -> Result<Vec<String>, Failure> {
    if let Some(named) = &ctx.named_tenant {
        return Ok(vec![named.clone()]);
    }
    let listed = page::all(async |page| {
        let answer = ask(client.tenants().list_tenants(v1::ListTenantsRequest { page })).await?;
        Ok((answer.tenants, answer.next_cursor))
    });
    let active = |tenant: &v1::Tenant| tenant.status() == v1::TenantStatus::TenantActive;
    match listed.await {
        Ok(tenants) => Ok(tenants.into_iter().filter(active).map(|tenant| tenant.name).collect()),
        Err(failure) => ctx.profile.tenant.clone().map(|own| vec![own]).ok_or(failure),
    }
}

async fn providers(client: &Client, tenant: &str) -> Vec<Check> {
    let request = v1::ListIdentityProvidersRequest { tenant_id: tenant.into() };
    let providers = match ask(client.identity_providers().list_identity_providers(request)).await {
        Ok(answer) => answer.providers,
        Err(failure) => {
            let command = format!("aesp identity provider list -t {tenant}");
            return vec![Check::unanswered(&format!("{PROVIDERS} of {tenant}"), &failure, &command)];
        }
    };
    let mut checks = Vec::new();
    for v1::IdentityProvider { name, issuer, .. } in providers {
        let row = format!("identity provider {tenant}/{name}");
        let command = format!("aesp identity provider test {name} -t {tenant}");
        let request =
            v1::TestIdentityProviderRequest { tenant_id: tenant.into(), name, token: String::new() };
        checks.push(match ask(client.identity_providers().test_identity_provider(request)).await {
            Ok(found) if found.problem.is_empty() => Check::ok(&row, format!("{issuer} can be used")),
            Ok(found) => Check::new(&row, Status::Failed, found.problem, &command),
            Err(failure) => Check::unanswered(&row, &failure, &command),
        });
    }
    checks
}

async fn directories(client: &Client, tenant: &str) -> Vec<Check> {
    let request = v1::ListDirectoriesRequest { tenant_id: tenant.into() };
    let directories = match ask(client.directories().list_directories(request)).await {
        Ok(answer) => answer.directories,
        Err(failure) => {
            let command = format!("aesp directory list -t {tenant}");
            return vec![Check::unanswered(&format!("{DIRECTORIES} of {tenant}"), &failure, &command)];
        }
    };
    let mut checks = Vec::new();
    for one in directories {
        checks.push(directory(client, tenant, one).await);
    }
    checks
}

async fn directory(client: &Client, tenant: &str, directory: v1::Directory) -> Check {
    let v1::Directory { name, trouble, held, .. } = directory;
    let row = format!("directory {tenant}/{name}");
    let test = format!("aesp directory test {name} -t {tenant}");
    let accept = format!("if that is intended: aesp directory sync {name} --accept -t {tenant}");
    let request = v1::TestDirectoryRequest { tenant_id: tenant.into(), name, username: String::new() };
    let servers = match ask(client.directories().test_directory(request)).await {
        Ok(answer) => answer.servers,
        Err(failure) => return Check::unanswered(&row, &failure, &test),
    };
    let down: Vec<_> = servers.iter().filter(|server| !server.trouble.is_empty()).collect();
    let status = if down.len() == servers.len() { Status::Failed } else { Status::Warning };
    let mut problems: Vec<_> = down
        .iter()
        .map(|server| Check::new(&row, status, format!("{}: {}", server.address, server.trouble), &test))
        .collect();
    if problems.is_empty() && !trouble.is_empty() {
        problems.push(Check::new(&row, Status::Failed, format!("sync fails: {trouble}"), &test));
    }
    if held > 0 {
        let finding = format!("a change that removes access from {held} users is held back");
        problems.push(Check::new(&row, Status::Warning, finding, &accept));
    }
    Check::worst(problems, Check::ok(&row, "every server answers"))
}
