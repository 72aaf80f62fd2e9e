//! Builds the components and connects them. The only place that knows them all.

mod membership;
mod stored;

use std::{sync::Arc, time::Duration};

use aesp_alerts::Alerts;
use aesp_audit::{Recorder, Refused};
use aesp_call::{Access, Authenticator, CallParts, Calls, Late, Views};
use aesp_directory::Directories;
use aesp_federation::Federation;
use aesp_keys::Measured;
use aesp_proto::{Clock, Entropy, SystemClock};
use aesp_runtime::Runtimes;
use aesp_search::Index;
use aesp_session::Sessions;
use aesp_sinks::Sinks;
use aesp_storage::{KeyProvider, Store};
use aesp_supervision::Supervisor;
use aesp_tenant::Tenants;
use aesp_witness::Witnessing;
use anyhow::Context as _;
use tokio::{sync::Mutex, time::timeout};
use tokio_util::sync::CancellationToken;

pub(crate) use self::stored::open_store;
use self::{
    membership::{join, runtime_options, takes_up},
    stored::load_tokens,
};
use crate::{
    Build, Config, Host, accounts,
    backup::{self, Backups},
    cluster::{Duties, Member, Others, Outside, QuotaLinks, Router, RuntimeLinks, Witness},
    components, decision_points,
    directory::{RuntimeQuota, ViewDirectory},
    duties,
    end::End,
    exceptions, followers,
    forward::{self, Forward, Owner},
    guard::Guard,
    joining::Door,
    keys, notices,
    pki::Pki,
    places::Places,
    possession::Possessions,
    precedence::Precedence,
    reviews,
    services::{self, Context},
    sinks,
    web::{self, Front, Inside},
};

/// Who may follow audit logs at this node: one tenant's, and all.
const FOLLOWERS_A_TENANT: usize = 32;
const FOLLOWERS: usize = 512;
/// How long a node that may not join tries to put that on record.
const LAST_WORDS: Duration = Duration::from_secs(3);

/// Opens the store, joins the cluster, starts the actors and makes the services.
///
/// # Errors
/// When the store can't be opened or its master key is wrong, or the cluster does not take the node.
pub async fn build(config: &Config, build: &Build) -> anyhow::Result<Host> {
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let registry = prometheus::Registry::new();
    let pki = Box::pin(Pki::prepare(config, &registry, &clock, &Entropy::from_system())).await?;
    let member = Member::prepare(config, &clock).await?;
    let metrics = keys::Metrics::register(&registry)?;
    let provider = Measured::new(keys::open(&config.keys).await?, metrics.provider());
    let key: Arc<dyn KeyProvider> = Arc::new(provider);
    let store = open_store(config, Arc::clone(&key)).await?;
    let prepared = Prepared { registry, keys: metrics, pki };
    Ok(assemble(build.store(store), Some(key), config, member, build, prepared).await?.0)
}

/// What was there before the store was opened.
pub(crate) struct Prepared {
    pub(crate) registry: prometheus::Registry,
    pub(crate) keys: keys::Metrics,
    pub(crate) pki: Pki,
}

/// Joins the cluster, starts the actors on a store and makes the services, and what these share. Without the key that wraps those
/// of backups there are none.
pub(crate) async fn assemble(
    store: Store,
    key: Option<Arc<dyn KeyProvider>>,
    config: &Config,
    member: Option<Member>,
    build: &Build,
    prepared: Prepared,
) -> anyhow::Result<(Host, Context)> {
    store.hold_keys_for(config.keys.life());
    store.initialise().await.context("the store can't be used")?;
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let entropy = Entropy::from_system();
    let Prepared { registry, keys: key_metrics, pki } = prepared;
    let archive = backup::audit_archive(config).map_err(aesp_proto::Error::from);
    let archive = archive.context("the archive of audit events can't be used")?;
    // Before anybody reads a log. Only a test's store is assembled twice; it reads through what it had first.
    backup::attach_shelf(&store, archive.as_ref());
    aesp_backup::rebirth::check(&store)
        .await
        .map_err(|error| aesp_proto::Error::from(backup::Error::from(error)))?;
    let backups = match key {
        Some(key) => Backups::prepare(config, key, &registry).await.context("backups can't begin")?,
        None => Backups::Unconfigured,
    };

    let supervision = build.supervision(aesp_supervision::Metrics::new(&registry)?);
    let root = Supervisor::root("node", supervision).await?;
    let options = aesp_audit::Options {
        metrics: aesp_audit::Metrics::register(&registry)?,
        ..aesp_audit::Options::default()
    };
    let started = Recorder::start(store.clone(), Arc::clone(&clock), entropy.clone(), options).await;
    let (recorder, audit) = started.context("the audit log can't be written")?;
    let witness = Arc::new(Witness::start(recorder.clone(), entropy.clone()));
    // INVARIANT R1: known to the others first, and only then the rights are read: no change slips in between.
    let joined = join(&store, config, member.as_ref(), &registry, &clock, &entropy, &witness).await;
    if joined.is_err() {
        // Why not is on record before the process ends.
        drop(timeout(LAST_WORDS, witness.settle()).await);
    }
    let cluster = joined?;
    let ownership = cluster.ownership();
    let tokens = load_tokens(&store, config, &*clock, &entropy).await.context("no signing key")?;
    let views = Views::start(store.clone()).await.context("the platform's rights can't be loaded")?;
    let living = cluster.clone();
    let tenants = Tenants::start(aesp_tenant::Wiring {
        store: store.clone(),
        shards: ownership.clone(),
        living: Arc::new(move || living.living()),
        supervisor: root.clone(),
        metrics: aesp_tenant::Metrics::new(&registry)?,
    })
    .await?;

    let sessions = Sessions::start(
        aesp_session::Context {
            store: store.clone(),
            recorder: recorder.clone(),
            tenants: tenants.clone(),
            clock: Arc::clone(&clock),
            entropy: entropy.clone(),
            shards: ownership.clone(),
            supervisor: root.clone(),
            metrics: aesp_session::Metrics::new(&registry)?,
        },
        aesp_session::Options::default(),
    )
    .await?;
    let late = Arc::new(Late::default());
    let frames = cluster.lease();
    let runtimes = Runtimes::start(aesp_runtime::Wiring {
        directory: Arc::new(ViewDirectory(views.clone())),
        admission: Arc::new(RuntimeQuota { views: views.clone(), tenants: tenants.clone() }),
        late: Arc::<Late>::clone(&late),
        recorder: recorder.clone(),
        supervisor: root.clone(),
        clock: Arc::clone(&clock),
        entropy: entropy.clone(),
        lease: Arc::new(move || frames.remaining()),
        metrics: aesp_runtime::Metrics::new(&registry)?,
        options: runtime_options(config),
    })
    .await?;

    let (at, log) = (Arc::clone(&clock), recorder.clone());
    let authenticator = Authenticator::new(store.clone(), Arc::clone(&tokens), views.clone(), log, at);
    let (at, log) = (Arc::clone(&clock), recorder.clone());
    let access = Access::new(views.clone(), authenticator.clone(), log, entropy.clone(), at);
    let lease = cluster.lease();
    let acting = lease.clone();
    let secrets = sinks::secrets(&config.keys)?;
    let calls = Calls::new(CallParts {
        access: access.clone(),
        tenants: tenants.clone(),
        sessions: sessions.clone(),
        runtimes: runtimes.clone(),
        shards: ownership.clone(),
        store: store.clone(),
        calls_in_flight: config.limits.calls_in_flight as usize,
        may_act: Arc::new(move || acting.is_held()),
        decision_points: decision_points::prepare(&config.decision_points, &secrets, &registry)?,
    });
    late.connect(calls.clone());

    let searches = aesp_search::Metrics::new(&registry)?;
    let closing = CancellationToken::new();
    let sinks = Sinks::start(
        &config.audit.sinks,
        aesp_sinks::Wiring {
            store: store.clone(),
            recorder: recorder.clone(),
            clock: Arc::clone(&clock),
            entropy: entropy.clone(),
            secrets: secrets.clone(),
            metrics: aesp_sinks::Metrics::register(&registry)?,
            node: cluster.own(),
            name: config.node.name.clone(),
            closing: closing.clone(),
        },
    )
    .await?;

    let witnessing = Witnessing::new(
        config.audit.witness.clone(),
        config.audit.witness_quorum as usize,
        config.audit.anchor.clone(),
        aesp_witness::Wiring {
            store: store.clone(),
            ownership: ownership.clone(),
            recorder: recorder.clone(),
            clock: Arc::clone(&clock),
            entropy: entropy.clone(),
            secrets: secrets.clone(),
            metrics: aesp_witness::Metrics::register(&registry)?,
        },
    );
    let retention = aesp_retention::Duty::new(aesp_retention::Wiring {
        store: store.clone(),
        ownership: ownership.clone(),
        recorder: recorder.clone(),
        clock: Arc::clone(&clock),
        entropy: entropy.clone(),
        metrics: aesp_retention::Metrics::register(&registry)?,
        limits: config.audit.retention,
        archive,
    });
    let alerts = Alerts::start(
        &config.alerts,
        aesp_alerts::Wiring {
            store: store.clone(),
            recorder: recorder.clone(),
            ownership: ownership.clone(),
            clock: Arc::clone(&clock),
            entropy: entropy.clone(),
            secrets: secrets.clone(),
            metrics: aesp_alerts::Metrics::register(&registry)?,
            name: config.node.name.clone(),
            options: aesp_alerts::Options::default(),
            closing: closing.clone(),
        },
    )?;

    let federation = Federation::new(aesp_federation::Wiring {
        store: store.clone(),
        secrets: secrets.clone(),
        clock: Arc::clone(&clock),
        entropy: entropy.clone(),
        metrics: aesp_federation::Metrics::register(&registry)?,
        address: config.issuer().trim_end_matches('/').to_owned(),
        saml: aesp_saml::Worker::new(config.node.saml_worker()),
    });

    let directories = Directories::new(aesp_directory::Wiring {
        store: store.clone(),
        ownership: ownership.clone(),
        recorder: recorder.clone(),
        clock: Arc::clone(&clock),
        entropy: entropy.clone(),
        secrets,
        metrics: aesp_directory::Metrics::register(&registry)?,
    });

    let context = Context {
        index: Index::new(store.clone(), searches.clone()),
        followers: Places::new(searches.followers, FOLLOWERS_A_TENANT, FOLLOWERS),
        damage: services::Damage::default(),
        listings: aesp_catalog::Listings::default(),
        store,
        views,
        authenticator,
        access,
        recorder: recorder.clone(),
        tokens: Arc::clone(&tokens),
        tenants,
        sessions,
        runtimes: runtimes.clone(),
        calls: calls.clone(),
        cluster: cluster.clone(),
        ownership,
        others: Others::default(),
        backups,
        sinks,
        witnessing,
        retention,
        alerts,
        federation,
        directories,
        precedence: Arc::new(Precedence::of_calls_to(runtimes.clone(), config.limits.logins_beside_calls)),
        door: Arc::new(Door::new(config, &registry, Arc::clone(&clock), entropy.clone())?),
        pki,
        security_tests: Arc::new(config.security_tests.clone()),
        duty: keys::Duty::new(config),
        entropy: entropy.clone(),
        clock: Arc::clone(&clock),
    };
    duties::start(&context, closing.clone());
    exceptions::start(&context, closing.clone());
    reviews::start(&context, &config.approvals, &closing);
    accounts::start(&context, closing.clone());
    crate::blind_policies::start(&context, closing.clone());
    notices::start(&context, &config.approvals, closing.clone());
    followers::start(&context, &registry, closing.clone()).await?;
    context.witnessing.start(closing.clone());
    context.retention.start(closing.clone());
    context.directories.start(services::settle(&context), closing.clone());
    context.pki.start(&context, closing.clone());
    backup::start(&context, closing.clone());
    let watch = keys::Watch::start(context.store.clone(), key_metrics.clone(), closing.clone());
    context.duty.start(context.clone(), watch.clone(), key_metrics, closing.clone());
    let message_bytes = config.limits.message_bytes as usize;
    let counters = forward::Metrics::register(&registry)?;
    let forward = Forward::new(context.clone(), counters.clone(), message_bytes);
    let routes = services::routes(&context, message_bytes);
    let possessions = Possessions::new(config, Arc::clone(&clock));
    let guard = Guard::new(&context, forward.clone(), possessions);
    let guarded = routes.into_axum_router().layer(guard.clone());
    let front = Front::new(context.clone(), guard, Inside::new(guarded.clone()));
    let conversations = front.conversations.clone();
    let https = web::router(front, config, &registry)?;

    let membership = match member {
        None => None,
        Some(member) => {
            let owner = Owner::new(context.clone(), guarded.clone(), conversations, counters);
            let outside = Outside {
                name: &config.node.name,
                registry: &registry,
                clock,
                entropy,
                witness,
                service: Arc::new(Router {
                    cluster: cluster.clone(),
                    owner,
                    runtimes: runtimes.clone(),
                    tenants: context.tenants.clone(),
                    others: context.others.clone(),
                }),
                others: context.others.clone(),
                closing: closing.clone(),
            };
            context.tenants.join(Arc::new(QuotaLinks(context.others.clone())));
            runtimes.join(
                cluster.own(),
                Arc::new(RuntimeLinks { others: context.others.clone(), cluster: cluster.clone() }),
            );
            Some(member.link(&cluster, outside).await?)
        }
    };
    cluster.serve(Arc::new(Duties(context.clone())), membership.as_ref().map(|member| member.links.clone()));
    takes_up(&cluster).await;

    let ready = components::probe(&context, watch, root.clone(), closing.clone());
    let log = recorder.clone();
    let top = root.clone();
    let host = Host {
        routes: guarded.into(),
        https,
        jwks: Arc::new(move || tokens.jwks()),
        ready,
        registry,
        peers: membership.as_ref().map(|member| member.at),
        lost: Box::pin(async move { lease.lost().await }),
        gave_up: Box::pin(async move { top.escalated().await.to_string() }),
        drain: Box::new(End {
            tenants: context.tenants.clone(),
            runtimes,
            calls,
            forward,
            cluster,
            membership,
            recorder,
            audit: Mutex::new(Some(audit)),
            root,
            closing,
        }),
        refused: Arc::new(move |ip, reason| {
            log.observe_refused(Refused {
                source_ip: Some(ip),
                action: "tls.handshake".into(),
                reason: reason.into(),
                tenant: None,
            });
        }),
    };
    Ok((host, context))
}
