//! What the tests across components, the demonstration and the bench share: a real Host in a process of its own, tenants and
//! accounts in it, Runtimes, and the bare relay that the Host is compared with.

mod admin;
mod balancer;
mod binary;
pub mod command;
mod contracts;
mod cryptography;
pub mod descriptors;
mod fdb;
mod host;
mod https;
pub mod load;
pub mod mcp;
pub mod peers;
pub mod procfs;
pub mod relay;
mod rest;
mod runtime;
pub mod scenarios;
mod scrape;
mod site;
mod socket;
mod store;
mod tenant;
mod trio;
mod world;

pub use admin::platform;
pub use aesp_counterpart::{
    DEADLINE, Process, Seaweed,
    bao::{self, Bao},
    ldap, oidc,
    pebble::{self, Pebble},
    postgres::{self, Postgres},
    reserve_address, reserve_port, saml, soon, until,
};
pub use balancer::Balancer;
pub use binary::{aesp_binary, program_beside};
pub use contracts::{Contract, echo, object};
pub use fdb::{FdbCluster, FdbFiles, localities};
pub use host::{Certificate, Host, HostOptions};
pub use https::{Guest, HttpsClient, Made};
pub use mcp::McpClient;
pub use rest::{Answer, Rest};
pub use runtime::Worker;
pub use scrape::scrape;
pub use site::{SHARDS, Site, balanced, nodes};
pub use store::{StoreKind, foundationdb_flags, on_foundationdb, on_lmdb, on_postgres};
pub use tenant::{Account, Tenant};
pub use trio::Trio;
pub use world::{HOUR, World};
