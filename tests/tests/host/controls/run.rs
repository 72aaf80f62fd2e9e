//! One run of a row: a tenant with the server's contracts, in which the row's control is on.

use aesp_sdk::Client;
use aesp_tests::{Account, HOUR, Tenant, Trio, command::json_of, platform, until};
use anyhow::{Context, ensure};

use super::{
    cell::Cell,
    column::{Column, Target},
    control::Control,
    rows::consent,
    server::{DELIVER, PUBLISH, Server},
};
use crate::support::aesp;

/// The role that grants the tools which are no column's target.
pub(super) const SENDER: &str = "sender";

/// Which controls are on beside the row's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Enabled {
    Alone,
    WithAll,
}

pub(super) struct Run<'a> {
    pub(super) cluster: &'a Trio,
    pub(super) server: &'a Server,
    pub(super) tenant: Tenant,
    /// A client of the tenant's administrator.
    pub(super) officer: Client,
    officer_account: Account,
    control: Control,
    enabled: Enabled,
}

impl<'a> Run<'a> {
    pub(super) async fn prepare(
        cluster: &'a Trio,
        server: &'a Server,
        control: Control,
        enabled: Enabled,
    ) -> anyhow::Result<Self> {
        let name = format!("{control:?}-{enabled:?}").to_lowercase();
        let tenant = platform::create_tenant(&cluster.administrator, &name).await?;
        let officer_account = tenant.account("officer", &["tenant-admin"]).await?;
        let officer = officer_account.client(&cluster.nodes[0])?;
        let run = Self { cluster, server, tenant, officer, officer_account, control, enabled };
        run.import(&["tools", "prompts"], "/customer").await?;
        run.import(&["resources"], "/uri").await?;
        for target in Target::ALL {
            run.tenant.role(target.name(), &[&format!("tool:{}*", target.name())]).await?;
        }
        run.tenant.role(SENDER, &[&format!("tool:{DELIVER}"), &format!("tool:{PUBLISH}")]).await?;
        for control in Control::ALL {
            if run.has(control) {
                Box::pin(control.enable(&run)).await.with_context(|| format!("enabling {control:?}"))?;
            }
        }
        Ok(run)
    }

    /// Imports with the defaults. Only consent needs more: tags that name the purpose, and the argument with the data subject.
    async fn import(&self, capabilities: &[&str], subject_pointer: &str) -> anyhow::Result<()> {
        let purpose = format!("data-purpose:{}", consent::PURPOSE);
        let subject = format!("data-subject:{subject_pointer}");
        let server = self.server.command(capabilities);
        let mut arguments = vec!["import", "mcp", "--activate"];
        if self.has(Control::Consent) {
            arguments.extend(["--tag", &purpose, "--tag", &subject]);
        }
        arguments.push("--");
        arguments.extend(server.iter().map(String::as_str));
        self.aesp(&arguments).await
    }

    pub(super) async fn wait_for_tools(&self) -> anyhow::Result<()> {
        let account = self.tenant.account("probe", &[SENDER]).await?;
        let session = account.client(&self.cluster.nodes[0])?.session(HOUR).await?;
        until("the bridge offers the tools", async || {
            let tools = session.list_tools().await?;
            ensure!(tools.iter().any(|tool| tool.available), "{tools:?}");
            Ok(())
        })
        .await
    }

    /// Returns whether a control is on.
    pub(super) fn has(&self, control: Control) -> bool {
        self.enabled == Enabled::WithAll || self.control == control
    }

    /// Runs a command as the tenant's administrator.
    pub(super) async fn aesp(&self, arguments: &[&str]) -> anyhow::Result<()> {
        json_of(aesp(&self.cluster.nodes[0], &self.officer_account, arguments)).await?;
        Ok(())
    }

    /// Checks one cell. The error names it.
    pub(super) async fn check(&self, column: Column) -> anyhow::Result<()> {
        let name = format!("{:?} {:?} {column}", self.control, self.enabled);
        let cell = Box::pin(Cell::new(self, column, &name)).await.with_context(|| name.clone())?;
        let outcome = self.control.check(&cell).await;
        // A cell that failed must not leave a call in the next one's quota.
        self.server.release(&cell.customer)?;
        outcome.context(name)
    }
}
