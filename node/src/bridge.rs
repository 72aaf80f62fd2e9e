//! Runs the MCP bridge in the node. It connects as any Runtime does, but through memory.

use std::time::Duration;

use aesp_bridge::{Bridge, BridgeOptions};
use aesp_call::Views;
use aesp_cluster::Lease;
use aesp_node_api::services::Components;
use aesp_proto::{Error, ErrorCode, v1::RuntimeFrame};
use aesp_runtime::{HostFrames, PeerIdentity, Runtimes};
use aesp_sdk::{Runtime, RuntimeHandle, RuntimeState};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use aesp_trace::Tracer;
use anyhow::Context as _;
use async_trait::async_trait;
use futures::{StreamExt, stream::BoxStream};
use tokio_util::task::AbortOnDropHandle;

const SCHEDULE: Schedule = Schedule::new("mcp-bridge", Duration::from_secs(2)).optional();
/// The most that one Runtime connection may take; tenants' quotas and the node's limits apply before it.
const CONCURRENCY: u32 = 4_096;

/// Starts the job that keeps the bridge running.
pub(crate) fn start(
    config: &aesp_node_config::FileBridge,
    components: &Components,
    lease: Lease,
    jobs: &Jobs,
) -> anyhow::Result<()> {
    let servers = aesp_node_cli::remote_servers(&config.file).context("bridge.file")?;
    let node = Node {
        config: config.clone(),
        views: components.base.views.clone(),
        runtimes: components.calls.runtimes.clone(),
        tracer: components.calls.calls.tracer().clone(),
        lease,
    };
    jobs.start(SCHEDULE, move || Keeper { node: node.clone(), servers: servers.clone(), running: None });
    Ok(())
}

#[derive(Clone)]
struct Node {
    config: aesp_node_config::FileBridge,
    views: Views,
    runtimes: Runtimes,
    tracer: Tracer,
    lease: Lease,
}

impl Node {
    fn check_registration(&self) -> Result<(), Error> {
        let id = &self.config.runtime_id;
        let identity = self.config.identity();
        if self.views.registrations().get(id).is_some_and(|found| found.certificate_identity == identity) {
            return Ok(());
        }
        let step = format!("aesp runtime register {id} --identity {identity} --serves TENANT");
        Err(Error::new(
            ErrorCode::PermissionDenied,
            format!("the node's bridge is not registered; run {step}"),
        ))
    }

    async fn connect(self, frames: BoxStream<'static, RuntimeFrame>) -> Result<HostFrames, Error> {
        if !self.lease.is_held() {
            return Err(Error::new(ErrorCode::ServiceUnavailable, "this node does not hold a cluster lease"));
        }
        self.check_registration()?;
        let identity = self.config.identity();
        // The connection looks its tenants up in the views.
        for tenant in self.views.registrations().tenants_of(&identity) {
            self.views.get(tenant).await?;
        }
        let peer = PeerIdentity { identities: vec![identity], key_pin: String::new(), address: None };
        Ok(self.runtimes.connect(peer, frames.map(Ok)).await?)
    }
}

struct Keeper {
    node: Node,
    servers: Vec<BridgeOptions>,
    running: Option<(RuntimeHandle, AbortOnDropHandle<Result<(), aesp_bridge::Error>>)>,
}

#[async_trait]
impl Job for Keeper {
    /// Fails while the bridge doesn't serve, with the reason.
    #[expect(clippy::disallowed_methods, reason = "the task ends with the job")]
    async fn run(&mut self) -> Result<(), JobError> {
        if let Some((_, ended)) = self.running.take_if(|(_, task)| task.is_finished()) {
            ended.await??;
        }
        if let Some((runtime, _)) = &self.running {
            let status = runtime.status().borrow().clone();
            return match status.last_error {
                Some(error) if status.state != RuntimeState::Serving => Err(error.into()),
                _ => Ok(()),
            };
        }
        self.node.check_registration()?;
        let node = self.node.clone();
        let tracer = self.node.tracer.clone();
        let runtime =
            Runtime::in_process(&self.node.config.runtime_id, move |frames| node.clone().connect(frames))?;
        let bridge = Bridge::start_traced(self.servers.clone(), runtime.concurrency(CONCURRENCY), tracer);
        let bridge = Box::pin(bridge).await?;
        self.running = Some((bridge.handle(), AbortOnDropHandle::new(tokio::spawn(Box::pin(bridge.run())))));
        Ok(())
    }
}
