//! People of a SAML identity provider, a real one, at a real cluster.

use aesp_sdk::{
    Client, Credentials, ErrorCode,
    v1::{self, EventType},
};
use aesp_tests::{
    HOUR, Host, Trio, World,
    command::json_of,
    peers,
    saml::{self, Form, SamlIdp},
    soon,
};
use anyhow::{Context, ensure};
use reqwest::{StatusCode, Url, header::LOCATION, redirect::Policy};
use serde_json::json;

use crate::support::refused;

const BACK: &str = "http://127.0.0.1:17172/callback";
const AUDIENCE: &str = "urn:aesp:acme";

/// Brings a form to the Host, at whichever node, as a browser does; returns where that is sent.
async fn bring(node: &Host, form: &Form) -> anyhow::Result<Url> {
    let page = browser(node)?
        .post(at(node, &form.address.parse()?))
        .form(&[("SAMLResponse", &form.response), ("RelayState", &form.relay_state)]);
    let answer = page.send().await?;
    let status = answer.status();
    let location = answer.headers().get(LOCATION).and_then(|value| value.to_str().ok()).map(str::to_owned);
    if let Some(location) = location {
        return Ok(location.parse()?);
    }
    anyhow::bail!("{status}: {}", answer.text().await?)
}

fn browser(node: &Host) -> anyhow::Result<reqwest::Client> {
    let authority = reqwest::Certificate::from_pem(&std::fs::read(node.ca())?)?;
    Ok(reqwest::Client::builder().tls_certs_only([authority]).redirect(Policy::none()).build()?)
}

/// Returns an address of the Host as a node has it, without the load balancer before it.
fn at(node: &Host, address: &Url) -> String {
    let query = address.query().map(|query| format!("?{query}")).unwrap_or_default();
    format!("https://localhost:{}{}{query}", node.https().port(), address.path())
}

/// Has the tenant trust the provider, whose group `eng` may call every tool.
async fn trust(trio: &Trio, idp: &SamlIdp) -> anyhow::Result<()> {
    let saml = v1::SamlProvider {
        metadata_url: idp.metadata(),
        keys: vec![format!("file:{}", idp.host_key()?.display())],
        ..Default::default()
    };
    let provider = v1::IdentityProvider {
        name: "idp".into(),
        issuer: SamlIdp::ISSUER.into(),
        client_id: AUDIENCE.into(),
        saml: Some(saml),
        ..Default::default()
    };
    let tenant_id = trio.acme.id().to_owned();
    let request = v1::PutIdentityProviderRequest { tenant_id: tenant_id.clone(), provider: Some(provider) };
    trio.administrator.identity_providers().put_identity_provider(request).await?;
    let request = v1::TestIdentityProviderRequest {
        tenant_id: tenant_id.clone(),
        name: "idp".into(),
        ..Default::default()
    };
    let tested = trio.administrator.identity_providers().test_identity_provider(request).await?.into_inner();
    ensure!(tested.problem.is_empty() && tested.browser && tested.keys == 1, "{tested:?}");
    let group = "idp:eng".into();
    let role = "caller".into();
    let request = v1::AssignGroupRoleRequest { tenant_id, group, role, ..Default::default() };
    trio.administrator.authorization().assign_group_role(request).await?;
    Ok(())
}

async fn begin(node: &Host) -> anyhow::Result<v1::BeginLoginResponse> {
    let begin = v1::BeginLoginRequest {
        tenant_id: "acme".into(),
        provider: String::new(),
        redirect_uri: BACK.into(),
        // RFC 7636, appendix B.
        code_challenge: "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM".into(),
    };
    Ok(node.client(Credentials::Anonymous)?.authentication().begin_login(begin).await?.into_inner())
}

async fn finish(node: &Host, back: &Url) -> anyhow::Result<Client> {
    let returned = |name: &str| {
        let pair = back.query_pairs().find(|(key, _)| key == name);
        pair.map(|pair| pair.1.into_owned()).with_context(|| back.to_string())
    };
    let finish = v1::FinishLoginRequest {
        tenant_id: "acme".into(),
        provider: "idp".into(),
        redirect_uri: BACK.into(),
        state: returned("state")?,
        code: returned("code")?,
        issuer: returned("iss")?,
        code_verifier: "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk".into(),
        ..Default::default()
    };
    let finished = node.client(Credentials::Anonymous)?.authentication().finish_login(finish).await?;
    let tokens = finished.into_inner().tokens.context("no tokens")?;
    node.client(Credentials::Token(tokens.access_token.into()))
}

#[tokio::test]
async fn a_person_logs_in_with_saml_begun_at_one_node_and_ended_at_another() {
    if let Err(error) = saml::packages() {
        return peers::skip(&error.to_string());
    }
    let trio = Trio::new().await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let idp = SamlIdp::start().await.unwrap();
    trust(&trio, &idp).await.unwrap();
    let [first, second, third] = &trio.nodes[..] else { panic!("three nodes") };

    let begun = begin(first).await.unwrap();
    let form = idp.log_in(&begun.authorization_url, "ann").await.unwrap();
    let back = bring(second, &form).await.unwrap();
    assert!(back.as_str().starts_with(BACK), "{back}");
    let ann = finish(third, &back).await.unwrap();
    let session = ann.session(HOUR).await.unwrap();
    session.call("echo", json!({ "text": "x" })).await.unwrap();

    // The same answer lets nobody in again, whichever node it is brought to.
    for node in &trio.nodes {
        assert!(format!("{:?}", bring(node, &form).await).contains("credentials are not valid"));
    }
    assert!(finish(first, &back).await.is_err());

    // Who is not in the group may nothing.
    let form = idp.log_in(&begin(second).await.unwrap().authorization_url, "bob").await.unwrap();
    let bob = finish(first, &bring(third, &form).await.unwrap()).await.unwrap();
    refused(bob.session(HOUR).await, &[ErrorCode::InsufficientPermissions]);

    // Who logs out there is logged out here, at every node.
    let place: Url = format!("{}/logout", form.address).parse().unwrap();
    let sent = idp.log_out(place.as_str(), AUDIENCE, "ann").await.unwrap();
    let answer = browser(second).unwrap().get(at(second, &sent)).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::SEE_OTHER);
    let returned = answer.headers()[LOCATION].to_str().unwrap().to_owned();
    assert_eq!(reqwest::get(returned).await.unwrap().status(), StatusCode::OK, "{}", idp.log());
    assert!(session.call("echo", json!({ "text": "x" })).await.is_err());
    let query = v1::QueryEventsRequest { action: "authentication.logout".into(), ..Default::default() };
    let events = trio.acme.events(query).await.unwrap();
    assert!(
        events
            .iter()
            .any(|event| event.event_type() == EventType::Authentication && event.resource == "provider:idp")
    );
}

#[tokio::test]
async fn who_comes_from_the_providers_page_goes_on_with_the_command_that_is_shown() {
    if let Err(error) = saml::packages() {
        return peers::skip(&error.to_string());
    }
    let world = World::new().await.unwrap();
    let idp = SamlIdp::start().await.unwrap();
    let profile = world.host.folder().join("ann.toml");
    let aesp = |line: &str| {
        let mut command = world.host.command();
        command.args(line.split(' ')).env("AESP_PROFILE", &profile);
        command
    };
    let administer = |line: &str| {
        let mut command = aesp(&format!("identity provider {line} --tenant acme"));
        command.env("AESP_API_KEY", world.host.administrator_key());
        command
    };
    let issuer = SamlIdp::ISSUER;
    let key = idp.host_key().unwrap();
    let trusted = format!(
        "add idp --issuer {issuer} --client-id {AUDIENCE} --saml-metadata {} --saml-key file:{} --saml-idp-initiated",
        idp.metadata(),
        key.display()
    );
    json_of(administer(&trusted)).await.unwrap();
    json_of(administer("test idp")).await.unwrap();
    let printed = soon("metadata", administer("metadata idp").output()).await.unwrap().unwrap().stdout;
    let metadata = String::from_utf8(printed).unwrap();
    let (_, place) = metadata.split_once("<md:AssertionConsumerService").expect("where people are sent");
    let place = place.split_once("Location=\"").unwrap().1.split_once('"').unwrap().0;
    let served =
        browser(&world.host).unwrap().get(at(&world.host, &format!("{place}/metadata").parse().unwrap()));
    assert_eq!(served.send().await.unwrap().text().await.unwrap().trim(), metadata.trim());

    let form = idp.start_there(place, AUDIENCE, "ann").await.unwrap();
    let shown = bring(&world.host, &form).await.unwrap_err().to_string();
    let (_, command) = shown.split_once("<code>aesp ").unwrap_or_else(|| panic!("{shown}"));
    let command = command.split_once("</code>").unwrap().0;
    json_of(aesp(command)).await.unwrap();
    let me = json_of(aesp("whoami")).await.unwrap();
    assert_eq!(me["principal"]["persons"][0]["external_id"], "id-of-ann", "{me:#}");
    assert!(json_of(aesp(command)).await.is_err(), "it is good once");

    // Who logs out here is shown where to do so there; the provider sends the browser back.
    let ended = soon("the logout", aesp("logout").env("PATH", "").output()).await.unwrap().unwrap();
    let said = String::from_utf8(ended.stderr).unwrap();
    let there = said.lines().find(|line| line.starts_with("http")).unwrap_or_else(|| panic!("{said}"));
    let sent = browser(&world.host).unwrap().get(there).send().await.unwrap();
    let back = sent.headers().get(LOCATION).unwrap_or_else(|| panic!("{}", idp.log())).to_str().unwrap();
    let page =
        browser(&world.host).unwrap().get(at(&world.host, &back.parse().unwrap())).send().await.unwrap();
    assert!(page.text().await.unwrap().contains("You are logged out"));
    assert!(json_of(aesp("whoami")).await.is_err());
}
