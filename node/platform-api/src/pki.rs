use std::sync::Arc;

use aesp_cluster::Cluster;
use aesp_node_ops::{joining::JoinGate, pki::Pki};
use aesp_node_tls::PeerInfo;
use aesp_pki::CertificateState;
use aesp_proto::{
    Error, ErrorCode, TenantId, Timestamp,
    v1::{
        CreateRuntimeTokenRequest, CreateRuntimeTokenResponse, EnrolRuntimeRequest, GetPkiStatusRequest,
        ListRuntimeTokensRequest, ListRuntimeTokensResponse, PkiStatus, RenewNodeCertificatesRequest,
        RenewNodeCertificatesResponse, RenewRuntimeCertificateRequest, RevokeRuntimeTokenRequest,
        RevokeRuntimeTokenResponse, RuntimeCertificate, pki_service_server,
    },
};
use tonic::{Request, Response, Status};

use super::{Base, base::source, enter};

const PLATFORM: TenantId = TenantId::PLATFORM;
const RESOURCE: &str = "certificates";

/// Certificates of nodes and Runtimes.
pub struct Certificates {
    /// What every service gets.
    pub base: Base,
    /// This node's certificates.
    pub pki: Pki,
    /// Admits new nodes.
    pub joins: Arc<JoinGate>,
    /// Membership and shards.
    pub cluster: Cluster,
}

fn standing(from: i64, until: i64, now: Timestamp) -> String {
    CertificateState::of(Timestamp(from), Timestamp(until), now).name().to_owned()
}

/// Brings the states up to date, because the report was stored some time ago.
fn as_of(status: &mut PkiStatus, now: Timestamp) {
    for one in
        status.nodes.iter_mut().flat_map(|node| &mut node.certificates).filter(|one| one.not_after_ms > 0)
    {
        one.state = standing(one.not_before_ms, one.not_after_ms, now);
    }
    for list in status.nodes.iter_mut().flat_map(|node| &mut node.revocation) {
        if list.next_update_ms <= now.0 {
            "ended".clone_into(&mut list.state);
        }
    }
    for one in &mut status.runtimes {
        one.state = standing(one.issued_at_ms, one.not_after_ms, now);
    }
}

impl pki_service_server::PkiService for Certificates {
    async fn get_pki_status(
        &self,
        request: Request<GetPkiStatusRequest>,
    ) -> Result<Response<PkiStatus>, Status> {
        let entry = enter(request)?;
        let granted = self.base.access.permit_tenant(&entry.caller, &entry.action, PLATFORM).await?;
        let now = self.base.clock.now();
        let read = self.base.read(&granted, RESOURCE.into(), move |tx| {
            Box::pin(async move {
                let nodes = aesp_pki::reports(tx, now).await?;
                Ok(PkiStatus { nodes, runtimes: aesp_pki::runtime_certificates(tx).await? })
            })
        });
        let mut status = read.await?;
        as_of(&mut status, now);
        Ok(Response::new(status))
    }

    async fn renew_node_certificates(
        &self,
        request: Request<RenewNodeCertificatesRequest>,
    ) -> Result<Response<RenewNodeCertificatesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.access.permit_tenant(&entry.caller, &entry.action, PLATFORM).await?;
        let named = entry.message.node;
        let now = self.base.clock.now();
        let resource = if named.is_empty() { RESOURCE.into() } else { format!("node:{named}") };
        let asked = self.base.commit(&granted, resource, move |tx| {
            let named = named.clone();
            Box::pin(async move {
                let mut nodes = Vec::new();
                for report in aesp_pki::reports(tx, now).await? {
                    let renewed = report.certificates.iter().any(|one| !one.renewed_by.is_empty());
                    if renewed && (named.is_empty() || named == report.node) {
                        aesp_pki::ask_for_renewal(tx, &report.node, now).await?;
                        nodes.push(report.node);
                    }
                }
                if nodes.is_empty() {
                    return Err(Error::new(
                        ErrorCode::NotFound,
                        "there is no such node that renews its certificate",
                    )
                    .remedy(
                        "see which nodes renew: aesp pki status; replace manually supplied files yourself",
                    ));
                }
                Ok(nodes)
            })
        });
        Ok(Response::new(RenewNodeCertificatesResponse { nodes: asked.await? }))
    }

    async fn create_runtime_token(
        &self,
        request: Request<CreateRuntimeTokenRequest>,
    ) -> Result<Response<CreateRuntimeTokenResponse>, Status> {
        Ok(Response::new(self.create_token(enter(request)?).await?))
    }

    async fn list_runtime_tokens(
        &self,
        request: Request<ListRuntimeTokensRequest>,
    ) -> Result<Response<ListRuntimeTokensResponse>, Status> {
        Ok(Response::new(self.list_tokens(enter(request)?).await?))
    }

    async fn revoke_runtime_token(
        &self,
        request: Request<RevokeRuntimeTokenRequest>,
    ) -> Result<Response<RevokeRuntimeTokenResponse>, Status> {
        Ok(Response::new(self.revoke_token(enter(request)?).await?))
    }

    async fn enrol_runtime(
        &self,
        request: Request<EnrolRuntimeRequest>,
    ) -> Result<Response<RuntimeCertificate>, Status> {
        let source = source(&request);
        Ok(Response::new(self.enrol(&source, request.into_inner()).await?))
    }

    async fn renew_runtime_certificate(
        &self,
        request: Request<RenewRuntimeCertificateRequest>,
    ) -> Result<Response<RuntimeCertificate>, Status> {
        let source = source(&request);
        let peer = request.extensions().get::<PeerInfo>().and_then(|peer| peer.identity.clone());
        let peer = peer.ok_or_else(|| Error::new(ErrorCode::CertificateInvalid, "no client certificate"))?;
        Ok(Response::new(self.renew(&source, &peer.identity, request.into_inner()).await?))
    }
}
