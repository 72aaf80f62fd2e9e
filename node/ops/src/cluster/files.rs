use std::sync::Arc;

use aesp_cluster::peer;
use aesp_node_config::{self as config, Config};
use aesp_node_tls as tls;
use aesp_proto::Clock;

use super::read_secrets;

/// Checks everything that the `[cluster]` section names but the address, without holding on to it.
///
/// # Errors
/// If a file can't be used, or the certificate names another node.
pub fn check_files(config: &Config, clock: &Arc<dyn Clock>) -> anyhow::Result<bool> {
    let Some(section) = &config.cluster else { return Ok(false) };
    peer_tls(config, section, clock)?;
    read_secrets(&section.secret_file)?;
    Ok(true)
}

/// Loads the TLS material for links between nodes.
///
/// # Errors
/// If a file can't be used, or the certificate names another node.
pub fn peer_tls(
    config: &Config,
    section: &config::Cluster,
    clock: &Arc<dyn Clock>,
) -> Result<peer::Tls, tls::Error> {
    let files = section.tls(&config.tls);
    let identity = format!("spiffe://{}/node/{}", section.trust_domain, config.node.name);
    tls::names(&files.certificate, &identity, &config.node.name)?;
    tls::peers(&files, clock)
}
