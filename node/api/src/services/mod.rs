//! The gRPC services: each RPC authenticates in the guard, asks for its grant, and does one thing under it.

mod access;
mod access_evaluation;
mod access_report;
mod agent;
mod alerts;
pub(crate) mod approval_links;
mod aside;
mod audit;
mod audit_sinks;
pub(crate) mod authentication;
mod authorization;
mod backup;
mod catalog;
mod checks;
mod cluster;
mod configuration;
mod context;
mod credentials;
mod damage;
pub(crate) mod decisions;
mod directory;
mod enrolment;
mod everywhere;
mod explanation;
mod governance;
mod governed;
pub(crate) mod identity;
mod join;
mod keys;
mod lifecycle;
mod lint;
mod lock_out;
mod login_causes;
mod logins;
mod one_time_codes;
mod overrides;
mod page;
mod pki;
mod platform_log;
mod policy;
mod proofs;
mod providers;
mod registry;
mod retention;
mod reviews;
mod role_edit;
mod runtime;
mod saml;
mod scim;
mod separation;
mod session_history;
mod simulation;
pub(crate) mod tenant;
#[cfg(test)]
mod tests;
mod usage;
pub(crate) mod visibility;

use aesp_proto::v1::{
    access_evaluation_service_server::AccessEvaluationServiceServer,
    access_report_service_server::AccessReportServiceServer,
    access_review_service_server::AccessReviewServiceServer, access_service_server::AccessServiceServer,
    account_lifecycle_service_server::AccountLifecycleServiceServer,
    agent_service_server::AgentServiceServer, alert_service_server::AlertServiceServer,
    approval_link_service_server::ApprovalLinkServiceServer,
    audit_sink_service_server::AuditSinkServiceServer, backup_service_server::BackupServiceServer,
    catalog_service_server::CatalogServiceServer, cluster_service_server::ClusterServiceServer,
    credential_service_server::CredentialServiceServer, directory_service_server::DirectoryServiceServer,
    enterprise_audit_service_server::EnterpriseAuditServiceServer,
    enterprise_authentication_service_server::EnterpriseAuthenticationServiceServer,
    enterprise_authorization_service_server::EnterpriseAuthorizationServiceServer,
    enterprise_configuration_service_server::EnterpriseConfigurationServiceServer,
    enterprise_governance_service_server::EnterpriseGovernanceServiceServer,
    enterprise_identity_service_server::EnterpriseIdentityServiceServer,
    enterprise_policy_service_server::EnterprisePolicyServiceServer,
    identity_provider_service_server::IdentityProviderServiceServer, key_service_server::KeyServiceServer,
    pki_service_server::PkiServiceServer, platform_log_service_server::PlatformLogServiceServer,
    policy_lint_service_server::PolicyLintServiceServer, retention_service_server::RetentionServiceServer,
    runtime_registry_service_server::RuntimeRegistryServiceServer,
    runtime_service_server::RuntimeServiceServer, saml_service_server::SamlServiceServer,
    scim_service_server::ScimServiceServer, separation_of_duty_service_server::SeparationOfDutyServiceServer,
    session_history_service_server::SessionHistoryServiceServer, tenant_service_server::TenantServiceServer,
};
use tonic::{codec::CompressionEncoding, service::Routes};

pub(crate) use context::{Context, Entry, enter, origin};
pub(crate) use damage::Damage;
pub(crate) use logins::callback;
pub(crate) use page::{cursor, limit, optional, parse};
pub(crate) use saml::MESSAGE_BYTES as SAML_BYTES;

/// Returns what makes changes of directories hold on every node.
pub(crate) fn settle(context: &Context) -> std::sync::Arc<dyn aesp_directory::Settle> {
    std::sync::Arc::new(directory::Directories(context.clone()))
}

/// The longest message that strangers may send: they are to cost little.
pub(crate) const STRANGERS_BYTES: usize = 64 << 10;
/// How a client may encode its messages. The limit holds for what is decoded.
const GZIP: CompressionEncoding = CompressionEncoding::Gzip;

/// Makes the routes of every service. Messages above `message_bytes` are refused.
pub(crate) fn routes(context: &Context, message_bytes: usize) -> Routes {
    let own = || context.clone();
    let agent = AgentServiceServer::new(agent::Agent(own()));
    let runtime = RuntimeServiceServer::new(runtime::Runtime(own()));
    let catalog = CatalogServiceServer::new(catalog::Catalog(own()));
    let authentication = EnterpriseAuthenticationServiceServer::new(authentication::Authentication(own()));
    let authorization = EnterpriseAuthorizationServiceServer::new(authorization::Authorization(own()));
    let configuration = EnterpriseConfigurationServiceServer::new(configuration::Configuration(own()));
    let identity = EnterpriseIdentityServiceServer::new(identity::Identity(own()));
    let providers = IdentityProviderServiceServer::new(providers::Providers(own()));
    let policy = EnterprisePolicyServiceServer::new(policy::Policies(own()));
    let lint = PolicyLintServiceServer::new(lint::Lint(own()));
    let governance = EnterpriseGovernanceServiceServer::new(governance::Governance(own()));
    let lifecycle = AccountLifecycleServiceServer::new(lifecycle::Lifecycle(own()));
    let links = ApprovalLinkServiceServer::new(approval_links::ApprovalLinks(own()));
    let access = AccessServiceServer::new(access::Access(own()));
    let reviews = AccessReviewServiceServer::new(reviews::Reviews(own()));
    let registry = RuntimeRegistryServiceServer::new(registry::Registry(own()));
    let audit = EnterpriseAuditServiceServer::new(audit::Audit(own()));
    let sinks = AuditSinkServiceServer::new(audit_sinks::AuditSinks(own()));
    let platform_log = PlatformLogServiceServer::new(platform_log::PlatformLogs(own()));
    let retention = RetentionServiceServer::new(retention::Retention(own()));
    let reports = AccessReportServiceServer::new(access_report::AccessReports(own()));
    let alerts = AlertServiceServer::new(alerts::Alerts(own()));
    let directories = DirectoryServiceServer::new(directory::Directories(own()));
    let saml = SamlServiceServer::new(saml::Saml(authentication::Authentication(own())));
    let evaluation = AccessEvaluationServiceServer::new(access_evaluation::AccessEvaluation(own()));
    let separations = SeparationOfDutyServiceServer::new(separation::Separations(own()));
    let histories = SessionHistoryServiceServer::new(session_history::SessionHistories(own()));
    let credentials = CredentialServiceServer::new(credentials::Credentials(own()));
    let scim = ScimServiceServer::new(scim::Scim(own()));
    let tenant = TenantServiceServer::new(tenant::Tenants(own()));
    let cluster = ClusterServiceServer::new(cluster::Nodes(own()));
    let backup = BackupServiceServer::new(backup::Backup(own()));
    let keys = KeyServiceServer::new(keys::Keys(own()));
    let pki = PkiServiceServer::new(pki::Certificates(own()));
    // What strangers may call takes no encoding, for the same reason.
    Routes::new(agent.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(runtime.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(catalog.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(authentication.max_decoding_message_size(STRANGERS_BYTES))
        .add_service(authorization.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(configuration.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(identity.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(providers.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(policy.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(governance.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(lint.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(lifecycle.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(links.max_decoding_message_size(STRANGERS_BYTES))
        .add_service(access.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(reviews.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(registry.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(audit.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(sinks.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(platform_log.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(retention.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(reports.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(alerts.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(directories.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(saml.max_decoding_message_size(SAML_BYTES))
        .add_service(evaluation.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(separations.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(histories.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(credentials.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(scim.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(tenant.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(keys.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(cluster.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(backup.max_decoding_message_size(message_bytes).accept_compressed(GZIP))
        .add_service(pki.max_decoding_message_size(STRANGERS_BYTES))
}
