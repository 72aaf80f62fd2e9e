//! The gRPC services. The guard authenticates each RPC; the handler then obtains the required grant and performs one operation under it.

mod access;
mod access_evaluation;
mod access_report;
mod agent;
mod alerts;
mod approval_links;
mod aside;
mod audit;
mod audit_sinks;
mod authentication;
mod authorization;
mod catalog;
mod checks;
mod compliance;
mod components;
mod configuration;
mod connections;
mod cost;
mod cost_assignments;
mod cost_budgets;
mod cost_corrections;
mod cost_reports;
mod credentials;
mod directory;
mod explanation;
mod governance;
mod identity;
mod lifecycle;
mod lint;
mod lock_out;
mod login_causes;
mod logins;
mod one_time_codes;
mod outages;
mod overrides;
mod platform_log;
mod policy;
mod privacy;
mod proofs;
mod providers;
mod reasons;
mod refresh;
mod retention;
mod reviews;
mod role_edit;
mod runtime;
mod saml;
mod scim;
mod self_service;
mod separation;
mod servers;
mod session_history;
mod takeover;
mod threat;
mod tiles;
mod toolset_warnings;
mod toolsets;
mod usage;
mod warnings;

pub use aesp_node_platform_api::{Backup, NodeHandles};
pub use aesp_node_service::{Base, Damage};
use aesp_node_service::{Entry, base, cursor, decisions, enter, governed, limit, optional, parse};
use aesp_proto::v1::{
    access_evaluation_service_server::AccessEvaluationServiceServer,
    access_report_service_server::AccessReportServiceServer,
    access_review_service_server::AccessReviewServiceServer, access_service_server::AccessServiceServer,
    account_lifecycle_service_server::AccountLifecycleServiceServer,
    agent_service_server::AgentServiceServer, alert_service_server::AlertServiceServer,
    approval_link_service_server::ApprovalLinkServiceServer,
    audit_sink_service_server::AuditSinkServiceServer, backup_service_server::BackupServiceServer,
    catalog_service_server::CatalogServiceServer, cluster_service_server::ClusterServiceServer,
    compliance_service_server::ComplianceServiceServer, connection_service_server::ConnectionServiceServer,
    credential_service_server::CredentialServiceServer, directory_service_server::DirectoryServiceServer,
    enterprise_audit_service_server::EnterpriseAuditServiceServer,
    enterprise_authentication_service_server::EnterpriseAuthenticationServiceServer,
    enterprise_authorization_service_server::EnterpriseAuthorizationServiceServer,
    enterprise_configuration_service_server::EnterpriseConfigurationServiceServer,
    enterprise_cost_management_service_server::EnterpriseCostManagementServiceServer,
    enterprise_governance_service_server::EnterpriseGovernanceServiceServer,
    enterprise_identity_service_server::EnterpriseIdentityServiceServer,
    enterprise_policy_service_server::EnterprisePolicyServiceServer,
    identity_provider_service_server::IdentityProviderServiceServer, key_service_server::KeyServiceServer,
    pki_service_server::PkiServiceServer, platform_log_service_server::PlatformLogServiceServer,
    policy_lint_service_server::PolicyLintServiceServer, privacy_service_server::PrivacyServiceServer,
    retention_service_server::RetentionServiceServer,
    runtime_registry_service_server::RuntimeRegistryServiceServer,
    runtime_service_server::RuntimeServiceServer, saml_service_server::SamlServiceServer,
    scim_service_server::ScimServiceServer, self_service_server::SelfServiceServer,
    separation_of_duty_service_server::SeparationOfDutyServiceServer,
    server_service_server::ServerServiceServer, session_history_service_server::SessionHistoryServiceServer,
    tenant_service_server::TenantServiceServer, threat_service_server::ThreatServiceServer,
    toolset_service_server::ToolsetServiceServer,
};
use tonic::{codec::CompressionEncoding, service::Routes};

pub use components::{AuditHandles, CallHandles, Components, IdentityHandles, PolicyHandles};
pub use logins::callback;
pub use saml::MESSAGE_BYTES as SAML_BYTES;

/// The longest message that an unauthenticated client may send, which bounds what it can cost.
pub const UNAUTHENTICATED_BYTES: usize = 64 << 10;
/// How a client may encode its messages. The limit holds for what is decoded.
const GZIP: CompressionEncoding = CompressionEncoding::Gzip;

/// Makes the routes of every service. Messages above `message_bytes` are refused.
#[must_use]
pub fn routes(components: &Components, message_bytes: usize) -> Routes {
    // Generated servers share these methods, but no trait.
    macro_rules! limited {
        ($server:expr) => {
            $server.max_decoding_message_size(message_bytes).accept_compressed(GZIP)
        };
    }
    Routes::default()
        .add_service(limited!(AgentServiceServer::new(components.agent_service())))
        .add_service(limited!(RuntimeServiceServer::new(components.runtime_service())))
        .add_service(limited!(CatalogServiceServer::new(components.catalog_service())))
        .add_service(limited!(ServerServiceServer::new(components.servers_service())))
        .add_service(limited!(ToolsetServiceServer::new(components.toolsets_service())))
        .add_service(limited!(EnterpriseAuthorizationServiceServer::new(components.authorization_service())))
        .add_service(limited!(EnterpriseConfigurationServiceServer::new(components.configuration_service())))
        .add_service(limited!(EnterpriseIdentityServiceServer::new(components.identity_service())))
        .add_service(limited!(IdentityProviderServiceServer::new(components.providers_service())))
        .add_service(limited!(EnterprisePolicyServiceServer::new(components.policy_service())))
        .add_service(limited!(PolicyLintServiceServer::new(components.lint_service())))
        .add_service(limited!(EnterpriseGovernanceServiceServer::new(components.governance_service())))
        .add_service(limited!(AccountLifecycleServiceServer::new(components.lifecycle_service())))
        .add_service(limited!(AccessServiceServer::new(components.access_service())))
        .add_service(limited!(AccessReviewServiceServer::new(components.reviews_service())))
        .add_service(limited!(RuntimeRegistryServiceServer::new(components.registry_service())))
        .add_service(limited!(EnterpriseAuditServiceServer::new(components.audit_service())))
        .add_service(limited!(AuditSinkServiceServer::new(components.audit_sinks_service())))
        .add_service(limited!(PlatformLogServiceServer::new(components.platform_log_service())))
        .add_service(limited!(RetentionServiceServer::new(components.retention_service())))
        .add_service(limited!(PrivacyServiceServer::new(components.privacy_service())))
        .add_service(limited!(EnterpriseCostManagementServiceServer::new(components.cost_service())))
        .add_service(limited!(ThreatServiceServer::new(components.threat_service())))
        .add_service(limited!(ComplianceServiceServer::new(components.compliance_service())))
        .add_service(limited!(AccessReportServiceServer::new(components.access_report_service())))
        .add_service(limited!(AlertServiceServer::new(components.alerts_service())))
        .add_service(limited!(DirectoryServiceServer::new(components.directory_service())))
        .add_service(limited!(AccessEvaluationServiceServer::new(components.access_evaluation_service())))
        .add_service(limited!(SeparationOfDutyServiceServer::new(components.separation_service())))
        .add_service(limited!(SessionHistoryServiceServer::new(components.session_history_service())))
        .add_service(limited!(CredentialServiceServer::new(components.credentials_service())))
        .add_service(limited!(ConnectionServiceServer::new(components.connections_service())))
        .add_service(limited!(ScimServiceServer::new(components.scim_service())))
        .add_service(limited!(TenantServiceServer::new(components.tenant_service())))
        .add_service(limited!(ClusterServiceServer::new(components.cluster_service())))
        .add_service(limited!(BackupServiceServer::new(components.backup_service())))
        .add_service(limited!(KeyServiceServer::new(components.keys_service())))
        // Unauthenticated clients may call these, so they take small messages and no compression.
        .add_service(
            EnterpriseAuthenticationServiceServer::new(components.authentication_service())
                .max_decoding_message_size(UNAUTHENTICATED_BYTES),
        )
        .add_service(
            ApprovalLinkServiceServer::new(components.approval_links_service())
                .max_decoding_message_size(UNAUTHENTICATED_BYTES),
        )
        .add_service(
            SelfServiceServer::new(components.self_service())
                .max_decoding_message_size(UNAUTHENTICATED_BYTES),
        )
        .add_service(SamlServiceServer::new(components.saml_service()).max_decoding_message_size(SAML_BYTES))
        .add_service(
            PkiServiceServer::new(components.pki_service()).max_decoding_message_size(UNAUTHENTICATED_BYTES),
        )
}
