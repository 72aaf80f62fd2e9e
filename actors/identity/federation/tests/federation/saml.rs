//! Logins by a real SAML provider (samlp on Node.js), through the worker as it is installed.

use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_federation::{
    Answered, Arrival, Begun, Error, Federation, Left, Metrics, Provider, Refusal, Taken, Wiring,
    code_challenge, put_provider,
};
use aesp_keys::Secrets;
use aesp_proto::{Clock, Entropy, SystemClock, v1};
use aesp_saml::{Message, Worker};
use aesp_storage::Store;

use crate::{
    TENANT,
    forged::Forged,
    idp, refusal,
    saml_idp::{self, Form, SamlIdp},
};

const HOST: &str = "https://host.example:8443";
const BACK: &str = "http://127.0.0.1:17171/callback";
const SECRET: &str = "known to who began";
pub(crate) const AUDIENCE: &str = "urn:aesp";

/// A provider, and a tenant that trusts it under the name `idp`.
pub(crate) struct World {
    pub(crate) idp: SamlIdp,
    store: Store,
    federation: Federation,
}

/// Returns the worker of the same build.
fn worker() -> PathBuf {
    let own = std::env::current_exe().unwrap();
    let worker =
        own.ancestors().find(|folder| folder.ends_with("build")).unwrap().with_file_name("aesp-saml");
    assert!(worker.is_file(), "there is no {}: run cargo build --bins", worker.display());
    worker
}

impl World {
    /// Makes one, unless the provider is not installed.
    pub(crate) async fn new(change: impl FnOnce(&SamlIdp, &mut v1::SamlProvider)) -> Option<Self> {
        if let Err(error) = saml_idp::packages() {
            aesp_counterpart::skip(&error.to_string());
            return None;
        }
        let idp = SamlIdp::start().await.unwrap();
        let store = Store::for_tests();
        let federation = Federation::new(Wiring {
            store: store.clone(),
            secrets: Secrets::new(vec![]),
            clock: Arc::new(SystemClock),
            entropy: Entropy::from_system(),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
            address: HOST.into(),
            saml: Worker::new(worker()),
        });
        let mut saml = v1::SamlProvider { metadata_url: idp.metadata(), ..v1::SamlProvider::default() };
        change(&idp, &mut saml);
        let world = Self { idp, store, federation };
        world.trust(saml).await;
        Some(world)
    }

    async fn trust(&self, saml: v1::SamlProvider) {
        let provider = v1::IdentityProvider {
            name: "idp".into(),
            issuer: SamlIdp::ISSUER.into(),
            client_id: AUDIENCE.into(),
            saml: Some(saml),
            ..v1::IdentityProvider::default()
        };
        let provider = Provider::try_from(provider).unwrap();
        let put = self.store.run::<_, Error, _>(move |tx| {
            let provider = provider.clone();
            Box::pin(async move { put_provider(tx, TENANT, &provider).await })
        });
        put.await.unwrap();
    }

    pub(crate) async fn begin(&self) -> Begun {
        self.federation.begin(TENANT, None, BACK, &code_challenge(SECRET)).await.unwrap()
    }

    pub(crate) async fn take(&self, form: &Form) -> Result<Taken, Error> {
        self.federation.take_response(TENANT, &idp(), &form.response, &form.relay_state).await
    }

    /// Ends a login with the address that the browser was sent to.
    async fn finish(&self, taken: &Taken, secret: &str) -> Result<Arrival, Error> {
        let address = match taken {
            Taken::Back(address) => address.parse::<reqwest::Url>().unwrap(),
            Taken::Code(code) => reqwest::Url::parse_with_params("http://none/", [("code", code)]).unwrap(),
        };
        let parameter = |name: &str| {
            let found = address.query_pairs().find(|(key, _)| key == name);
            found.map(|pair| pair.1.into_owned()).unwrap_or_default()
        };
        let state = parameter("state");
        let code = parameter("code");
        let issuer = parameter("iss");
        let redirect_uri = if state.is_empty() { "" } else { BACK };
        let answered =
            Answered { redirect_uri, state: &state, code: &code, issuer: &issuer, code_verifier: secret };
        self.federation.finish(TENANT, &idp(), answered).await
    }

    async fn log_in(&self, user: &str) -> Result<Arrival, Error> {
        let form = self.idp.log_in(&self.begin().await.address, user).await.unwrap();
        self.finish(&self.take(&form).await?, SECRET).await
    }

    async fn take_logout(&self, message: Message, relay_state: Option<&str>) -> Result<Left, Error> {
        self.federation.take_logout(TENANT, &idp(), message, relay_state).await
    }

    /// Sends the provider the form that an address of the Host's stands for.
    async fn send(&self, address: &str, user: Option<&str>) -> String {
        let query = address.strip_prefix(&self.place("/form?")).unwrap();
        let form = self.federation.saml_form(TENANT, &idp(), query).await.unwrap();
        self.idp.send(&form.address, &form.fields, user).await.unwrap()
    }

    fn place(&self, rest: &str) -> String {
        format!("{HOST}/identity/{TENANT}/idp/saml{rest}")
    }
}

#[tokio::test]
async fn a_person_comes_by_saml_once_to_where_the_login_was_begun() {
    let Some(world) = World::new(|_, _| {}).await else { return };
    let begun = world.begin().await;
    let form = world.idp.log_in(&begun.address, "ann").await.unwrap();
    assert_eq!(form.address, world.place(""));
    let taken = world.take(&form).await.unwrap();
    assert!(
        matches!(&taken, Taken::Back(address) if address.starts_with(BACK) && address.contains(&begun.state))
    );
    assert_eq!(
        refusal(world.finish(&taken, "another").await),
        Refusal::Attempt,
        "who sees the address can't end it"
    );
    let ann = world.finish(&taken, SECRET).await.unwrap();
    assert_eq!((ann.person.external_id.as_str(), ann.person.name.as_str()), ("id-of-ann", "ann"));
    assert_eq!(ann.person.groups().collect::<Vec<_>>(), ["idp:eng", "idp:staff"]);
    assert_eq!(ann.person.email.as_deref(), Some("ann@example.com"));
    assert_eq!(refusal(world.finish(&taken, SECRET).await), Refusal::Attempt, "a code is good for once");
    assert_eq!(refusal(world.take(&form).await), Refusal::Saml(aesp_saml::Refusal::Replayed));

    let form = world.idp.give_up(&world.begin().await.address).await.unwrap();
    let Ok(Taken::Back(address)) = world.take(&form).await else { panic!("the program must hear of it") };
    assert!(address.contains("error=access_denied") && address.contains("AuthnFailed"), "{address}");
}

fn with_key(idp: &SamlIdp, saml: &mut v1::SamlProvider) {
    saml.keys = vec![format!("file:{}", idp.host_key().unwrap().display())];
}

#[tokio::test]
async fn keys_of_both_sides_change_and_what_is_signed_and_encrypted_is_understood() {
    let Some(world) = World::new(with_key).await else { return };
    // The provider takes requests of the Host's key alone.
    world.log_in("ann").await.unwrap();
    world.idp.rotate().unwrap();
    let known = async {
        // The metadata is read at most once a second, whatever unauthenticated clients sign.
        while world.log_in("ann").await.is_err() {}
    };
    tokio::time::timeout(Duration::from_secs(10), known).await.unwrap();

    let mut saml = v1::SamlProvider { metadata_url: world.idp.metadata(), ..v1::SamlProvider::default() };
    with_key(&world.idp, &mut saml);
    saml.encrypted = true;
    world.trust(saml).await;
    assert_eq!(refusal(world.log_in("ann").await), Refusal::Saml(aesp_saml::Refusal::Open));
    world.idp.encrypt().unwrap();
    assert_eq!(world.log_in("ann").await.unwrap().person.name.as_str(), "ann");

    let metadata = world.federation.saml_metadata(TENANT, &idp()).await.unwrap();
    let certificate = std::fs::read_to_string(world.idp.folder().join("host.crt")).unwrap();
    let certificate: String = certificate.lines().filter(|line| !line.starts_with('-')).collect();
    assert!(metadata.contains(&world.place("")) && metadata.matches(&certificate).count() == 2, "{metadata}");
}

#[tokio::test]
async fn metadata_that_has_ended_is_read_again() {
    let ending = |idp: &SamlIdp, _: &mut v1::SamlProvider| idp.limit(Duration::from_secs(3)).unwrap();
    let Some(world) = World::new(ending).await else { return };
    let mut seconds = tokio::time::interval(Duration::from_secs(1));
    for _ in 0..6 {
        seconds.tick().await;
        world.begin().await;
    }
}

#[tokio::test]
async fn who_begins_at_the_provider_comes_in_only_where_that_is_wanted() {
    let Some(world) = World::new(|_, _| {}).await else { return };
    let form = world.idp.start_there(&world.place(""), AUDIENCE, "ann").await.unwrap();
    assert_eq!(refusal(world.take(&form).await), Refusal::Attempt);
    let saml =
        v1::SamlProvider { metadata_url: world.idp.metadata(), idp_initiated: true, ..Default::default() };
    world.trust(saml).await;
    let taken = world.take(&form).await.unwrap();
    assert_eq!(world.finish(&taken, "").await.unwrap().person.external_id, "id-of-ann");
    // An answer to somebody's login is nobody's code.
    let mut stolen = world.idp.log_in(&world.begin().await.address, "ann").await.unwrap();
    stolen.relay_state.clear();
    assert_eq!(refusal(world.take(&stolen).await), Refusal::Saml(aesp_saml::Refusal::Request));
}

#[tokio::test]
async fn a_logout_there_is_accepted_once_and_answered() {
    let Some(world) = World::new(with_key).await else { return };
    let sent = world.idp.log_out(&world.place("/logout"), AUDIENCE, "ann").await.unwrap();
    let relayed = sent.query_pairs().find(|(name, _)| name == "RelayState").unwrap().1.into_owned();
    let take = async |query: String| world.take_logout(Message::Query(query), Some(&relayed)).await;
    let query = sent.query().unwrap().to_owned();
    assert!(matches!(take(query.replace("RelayState=", "RelayState=x")).await, Err(Error::Refused(_))));
    let Left::There(left, answer) = take(query.clone()).await.unwrap() else { panic!("begun there") };
    assert_eq!(left.external_id, "id-of-ann");
    // As long as nothing has ended here, the browser may come again.
    assert!(matches!(take(query.clone()).await, Ok(Left::There(..))));
    let count = async || {
        let left = left.clone();
        let counted = world.store.run::<_, Error, _>(move |tx| {
            let left = left.clone();
            Box::pin(async move { left.count(tx, TENANT, SystemClock.now()).await })
        });
        counted.await
    };
    count().await.unwrap();
    assert_eq!(refusal(count().await), Refusal::Saml(aesp_saml::Refusal::Replayed));
    // The provider checks who answers.
    let ended = reqwest::get(answer.unwrap()).await.unwrap();
    assert_eq!(ended.status(), 200, "{}", world.idp.log());
    assert_eq!(refusal(take(query).await), Refusal::Saml(aesp_saml::Refusal::Replayed));
}

#[tokio::test]
async fn who_logs_out_here_is_logged_out_there() {
    let Some(world) = World::new(with_key).await else { return };
    let login = world.log_in("ann").await.unwrap().came_of.unwrap();
    let address = world.federation.end_login(TENANT, &login).await.unwrap().unwrap();
    let browser = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let answer = browser.get(&address).send().await.unwrap();
    let back = answer.headers().get("location").unwrap_or_else(|| panic!("{}", world.idp.log()));
    let back: reqwest::Url = back.to_str().unwrap().parse().unwrap();
    assert!(back.as_str().starts_with(&world.place("/logout?")), "{back}");
    let query = back.query().unwrap().to_owned();
    assert_eq!(world.take_logout(Message::Query(query.clone()), None).await.unwrap(), Left::Here);
    let forged = Message::Query(query.replacen("SAMLResponse=", "SAMLResponse=x", 1));
    assert_eq!(
        refusal(world.take_logout(forged, None).await),
        Refusal::Saml(aesp_saml::Refusal::Message(aesp_saml::Unreadable::Signature))
    );
}

#[tokio::test]
async fn a_provider_that_takes_forms_only_gets_signed_ones() {
    let forms = |idp: &SamlIdp, saml: &mut v1::SamlProvider| {
        idp.take_forms().unwrap();
        with_key(idp, saml);
    };
    let Some(world) = World::new(forms).await else { return };
    let answer = world.send(&world.begin().await.address, Some("ann")).await;
    let form: Form = serde_json::from_str(&answer).unwrap();
    let ann = world.finish(&world.take(&form).await.unwrap(), SECRET).await.unwrap();
    assert_eq!(ann.person.external_id, "id-of-ann");

    let address = world.federation.end_login(TENANT, &ann.came_of.unwrap()).await.unwrap().unwrap();
    let page = world.send(&address, None).await;
    let message = page.split("name=\"SAMLResponse\"").nth(1).and_then(|rest| rest.split('"').nth(1)).unwrap();
    assert_eq!(world.take_logout(Message::Form(message.into()), None).await.unwrap(), Left::Here);
    // What the Host does not send, its pages don't either.
    assert_eq!(refusal(world.federation.saml_form(TENANT, &idp(), "for=x").await), Refusal::Attempt);
}

/// What would let an unauthenticated client in, or another person, or the right one at the wrong place or time. All is signed by the provider's own key
/// where nothing else is said.
#[tokio::test]
async fn hostile_responses_let_nobody_in() {
    let Some(world) = World::new(|_, _| {}).await else { return };
    let begun = world.begin().await;
    let real = world.idp.log_in(&begun.address, "ann").await.unwrap();
    let forged = Forged::new(world.idp.folder(), &real, &world.place(""));
    let good = forged.signed(&forged.good()).await;
    let mut wrong = Vec::new();
    for (what, expected, response) in forged.hostile().await {
        let form = Form { response, ..real.clone() };
        match world.take(&form).await {
            Err(Error::Refused(refusal)) if refusal.name() == expected => {}
            other => wrong.push(format!("{what}: {other:?} and not {expected}")),
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // None of them was refused because the whole was wrong.
    world.take(&Form { response: good, ..real }).await.unwrap();
}

#[tokio::test]
async fn a_worker_that_hangs_is_given_up_and_killed() {
    use std::{fs, os::unix::fs::PermissionsExt};

    let folder = tempfile::tempdir().unwrap();
    let program = folder.path().join("worker");
    fs::write(&program, "#!/bin/sh\necho $$ >\"$0.pid\"\nexec /bin/sleep 60\n").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o700)).unwrap();
    let question = aesp_saml::Question::Metadata { xml: String::new(), entity_id: String::new() };
    assert_eq!(Worker::new(program).ask(&question).await, Err(aesp_saml::Error::Slow));
    let pid = fs::read_to_string(folder.path().join("worker.pid")).unwrap();
    let ended = async {
        while fs::read_link(format!("/proc/{}/exe", pid.trim())).is_ok() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), ended).await.expect("it is killed");
}
