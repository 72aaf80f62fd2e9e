//! People and programs of an organisation's identity provider, a real one, at a real Host.

pub(crate) mod brought;
mod held_calls;
pub(crate) mod own;
mod vendors;

use std::{process::Stdio, sync::Arc, time::Duration};

use aesp_sdk::{
    Client, Credentials, ErrorCode,
    v1::{self, authenticate_user_request::Method},
};
use aesp_tests::{
    HOUR, Host, McpClient, Tenant, Trio, World,
    command::json_of,
    oidc::{self, OidcProvider},
    peers, soon, until,
};
use anyhow::{Context, ensure};
use reqwest::{
    StatusCode, Url,
    header::{COOKIE, LOCATION, SET_COOKIE},
    redirect::Policy,
};
use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, pem::PemObject},
};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};

use crate::support::{aesp_for, refused};

/// Has a tenant trust the provider, whose group `eng` may call every tool.
async fn trust(
    administrator: &Client,
    tenant: &Tenant,
    host: &Host,
    idp: &OidcProvider,
) -> anyhow::Result<()> {
    let secret = host.folder().join("idp.secret");
    std::fs::write(&secret, "s3cret")?;
    let provider = v1::IdentityProvider {
        name: "idp".into(),
        issuer: idp.issuer(),
        client_id: "aesp".into(),
        client_secret: format!("file:{}", secret.display()),
        audiences: vec!["urn:aesp".into()],
        ..Default::default()
    };
    let request = v1::PutIdentityProviderRequest { tenant_id: tenant.id().into(), provider: Some(provider) };
    administrator.identity_providers().put_identity_provider(request).await?;
    let request = v1::AssignGroupRoleRequest {
        tenant_id: tenant.id().into(),
        group: "idp:eng".into(),
        role: "caller".into(),
        ..Default::default()
    };
    administrator.authorization().assign_group_role(request).await?;
    idp.control("/__people", &json!({ "ann": { "groups": ["eng"] }, "bob": { "groups": [] } })).await
}

/// Returns whether the provider is there; a test without it shows nothing.
pub(crate) fn there() -> bool {
    oidc::package().inspect_err(|error| peers::skip(&error.to_string())).is_ok()
}

/// Logs a person in as a program does that shows it a browser.
async fn log_in(host: &Host, idp: &OidcProvider, person: &str) -> anyhow::Result<v1::TokenResponse> {
    let mut authentication = host.client(Credentials::Anonymous)?.authentication();
    let redirect_uri = "http://127.0.0.1:17172/callback".to_owned();
    let begin = v1::BeginLoginRequest {
        tenant_id: "acme".into(),
        provider: String::new(),
        redirect_uri: redirect_uri.clone(),
        // RFC 7636, appendix B.
        code_challenge: "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM".into(),
    };
    let begun = authentication.begin_login(begin).await?.into_inner();
    let back = idp.browse(&begun.authorization_url, person).await?;
    let returned =
        |name: &str| back.query_pairs().find(|(key, _)| key == name).map(|pair| pair.1.into_owned());
    let finish = v1::FinishLoginRequest {
        tenant_id: "acme".into(),
        provider: begun.provider,
        redirect_uri,
        state: returned("state").unwrap_or_default(),
        code: returned("code").with_context(|| back.to_string())?,
        issuer: returned("iss").unwrap_or_default(),
        device_code: String::new(),
        code_verifier: "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk".into(),
    };
    let stolen = v1::FinishLoginRequest { code_verifier: String::new(), ..finish.clone() };
    anyhow::ensure!(authentication.finish_login(stolen).await.is_err(), "the browser's address is enough");
    authentication.finish_login(finish).await?.into_inner().tokens.context("no tokens")
}

fn with(host: &Host, token: &str) -> Client {
    host.client(Credentials::Token(token.into())).unwrap()
}

#[tokio::test]
async fn who_is_in_a_group_there_may_do_what_the_group_may_here() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    trust(&world.administrator, &world.acme, &world.host, &idp).await.unwrap();

    // With the command line, as a person would.
    let profile = world.host.folder().join("ann.toml");
    let aesp = |line: &str| {
        let mut command = world.host.command();
        command.args(line.split(' ')).env("AESP_PROFILE", &profile);
        command
    };
    let mut login = aesp("login --tenant acme");
    let login = login.env("PATH", "").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut login = login.kill_on_drop(true).spawn().unwrap();
    let mut said = BufReader::new(login.stderr.take().unwrap()).lines();
    let address = soon("an address is shown", async {
        loop {
            let line = said.next_line().await.unwrap().expect("it goes on until somebody has logged in");
            if line.starts_with("http") {
                return line;
            }
        }
    });
    let back = idp.browse(&address.await.unwrap(), "ann").await.unwrap();
    let page = reqwest::get(back).await.unwrap();
    assert_eq!(page.status(), StatusCode::OK);
    let ended = soon("the command ends", login.wait()).await.unwrap().unwrap();
    assert!(ended.success());

    let me = json_of(aesp("whoami")).await.unwrap();
    assert_eq!(
        (&me["principal"]["name"], &me["principal"]["persons"][0]["source"]),
        (&json!("ann"), &json!("idp"))
    );
    let roles = me["roles"].as_array().unwrap();
    assert!(roles.iter().any(|role| role["role"] == "caller" && role["group"] == "idp:eng"), "{me:#}");
    assert_eq!(me["authentication_methods"], json!(["pwd", "otp"]));

    let ann = log_in(&world.host, &idp, "ann").await.unwrap();
    let ann = with(&world.host, &ann.access_token);
    let session = ann.session(HOUR).await.unwrap();
    session.call("echo", json!({ "text": "x" })).await.unwrap();
    // A simulation knows how she had logged in.
    let text = r#"forbid(principal, action, resource)
        when { context has authentication && context.authentication.amr.contains("otp") };"#;
    let tenant_id = world.acme.id().to_owned();
    let policy_id = "codes".to_owned();
    let request = v1::SimulatePolicyRequest { tenant_id, policy_id, text: text.into(), ..Default::default() };
    let returned = world.administrator.policies().simulate_policy(request).await.unwrap().into_inner();
    assert_eq!(returned.changed, 1, "{returned:?}");
    let bob = log_in(&world.host, &idp, "bob").await.unwrap();
    refused(with(&world.host, &bob.access_token).session(HOUR).await, &[ErrorCode::InsufficientPermissions]);

    // She is warned before she takes from her own group what she would give it back with.
    for group in ["idp:eng", "idp:ops"] {
        json_of(aesp_for(&world, &["role", "assign", "tenant-admin", "--group", group])).await.unwrap();
    }
    let revoke = async |group: &str, even_if_locked_out: bool| {
        let request = v1::RevokeGroupRoleRequest {
            tenant_id: world.acme.id().into(),
            group: group.into(),
            role: "tenant-admin".into(),
            even_if_locked_out,
        };
        let revoked = ann.authorization().revoke_group_role(request).await;
        revoked.map(drop).map_err(|status| aesp_sdk::Error::from_status(&status))
    };
    refused(revoke("idp:eng", false).await, &[ErrorCode::StateConflict]);
    revoke("idp:ops", false).await.expect("she is not in it");
    revoke("idp:eng", true).await.unwrap();

    // A lost group is a lost right, as soon as the next login shows it.
    idp.control("/__people", &json!({ "ann": { "groups": [] } })).await.unwrap();
    log_in(&world.host, &idp, "ann").await.unwrap();
    let lost = session.call("echo", json!({ "text": "x" })).await;
    refused(lost, &[ErrorCode::InsufficientPermissions]);

    assert!(aesp("logout").status().await.unwrap().success());
    assert!(json_of(aesp("whoami")).await.is_err());
    assert!(!std::fs::read_to_string(&profile).unwrap().contains("token"), "nothing is left of it");

    let mut login = aesp("login --tenant acme --device");
    let mut login = login.stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut said = BufReader::new(login.stderr.take().unwrap()).lines();
    let line = soon("a code is shown", said.next_line()).await.unwrap().unwrap().unwrap();
    let address = line.split(' ').find(|word| word.starts_with("http")).expect(&line);
    idp.browse(address, "ann").await.unwrap();
    assert!(soon("the command ends", login.wait()).await.unwrap().unwrap().success());
    assert_eq!(json_of(aesp("whoami")).await.unwrap()["principal"]["name"], "ann");
}

/// The provider knows nothing of roles that must not be together.
#[tokio::test]
async fn whom_a_group_there_brings_two_separated_roles_has_neither_until_it_is_left() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    trust(&world.administrator, &world.acme, &world.host, &idp).await.unwrap();
    world.acme.role("signs", &["*"]).await.unwrap();
    let separate =
        ["role", "separate", "four-eyes", "caller", "signs", "--description", "two people move money"];
    json_of(aesp_for(&world, &separate)).await.unwrap();

    let bob = log_in(&world.host, &idp, "bob").await.unwrap();
    json_of(aesp_for(&world, &["role", "assign", "signs", "--to", "bob"])).await.unwrap();
    let session = with(&world.host, &bob.access_token).session(HOUR).await.unwrap();
    let calls = async || session.call("echo", json!({ "text": "x" })).await;
    calls().await.unwrap();

    idp.control("/__people", &json!({ "bob": { "groups": ["eng"] } })).await.unwrap();
    let said = log_in(&world.host, &idp, "bob").await.unwrap_err().to_string();
    assert!(said.contains("two people move money"), "{said}");
    refused(calls().await, &[ErrorCode::InsufficientPermissions]);
    let listed = json_of(aesp_for(&world, &["role", "separations"])).await.unwrap();
    assert_eq!(listed["conflicts"][0]["principal_name"], "bob", "{listed}");

    idp.control("/__people", &json!({ "bob": { "groups": [] } })).await.unwrap();
    log_in(&world.host, &idp, "bob").await.unwrap();
    calls().await.unwrap();
}

#[tokio::test]
async fn a_program_of_the_provider_acts_for_itself_and_for_people() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    trust(&world.administrator, &world.acme, &world.host, &idp).await.unwrap();
    let mut authentication = world.host.client(Credentials::Anonymous).unwrap().authentication();
    let by = |tenant: &str, token: String| v1::AuthenticateUserRequest {
        tenant_id: tenant.into(),
        method: Some(Method::OauthToken(token)),
        ..Default::default()
    };
    let token = idp.program_token("svc").await.unwrap();
    for other_tenant in ["nobody", "platform"] {
        assert!(
            authentication.authenticate_user(by(other_tenant, token.clone())).await.is_err(),
            "{other_tenant}"
        );
    }
    let svc = authentication.authenticate_user(by("acme", token)).await.unwrap().into_inner();
    let me = with(&world.host, &svc.access_token).authentication().who_am_i(v1::WhoAmIRequest {}).await;
    let me = me.unwrap().into_inner().principal.unwrap();
    assert_eq!((me.name.as_str(), me.r#type()), ("svc", v1::PrincipalType::ServiceAccount));

    // The agent acts for Ann: both must be permitted, and both are on record.
    let agent = world.agent.client(&world.host).unwrap();
    let exchange = async |person: &str| {
        let theirs = log_in(&world.host, &idp, person).await.unwrap().access_token;
        let request = v1::ExchangeTokenRequest { subject_token: theirs, provider: String::new() };
        agent.authentication().exchange_token(request).await.unwrap().into_inner()
    };
    let for_ann = exchange("ann").await;
    let for_bob = exchange("bob").await;
    let for_ann = with(&world.host, &for_ann.access_token);
    let session = for_ann.session(HOUR).await.unwrap();
    session.call("echo", json!({ "text": "x" })).await.unwrap();
    refused(
        with(&world.host, &for_bob.access_token).session(HOUR).await,
        &[ErrorCode::InsufficientPermissions],
    );
    let own = agent.resume(session.id()).await.unwrap();
    refused(own.call("echo", json!({ "text": "x" })).await, &[ErrorCode::SessionInvalid]);
    let me = for_ann.authentication().who_am_i(v1::WhoAmIRequest {}).await.unwrap().into_inner();
    let ann = me.on_behalf_of.unwrap();
    let query = v1::QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = world.acme.events(query).await.unwrap();
    assert!(events.iter().any(|event| event.on_behalf_of == ann.principal_id), "{events:?}");
}

#[tokio::test]
async fn who_logs_out_there_is_out_on_every_node_here() {
    if !there() {
        return;
    }
    let trio = Trio::new().await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let settings = vec![
        (
            "LOGOUT_URI".into(),
            format!("https://localhost:{}/identity/acme/idp/logout", trio.nodes[2].https().port()),
        ),
        ("NODE_EXTRA_CA_CERTS".into(), trio.nodes[0].ca().display().to_string()),
    ];
    let idp = OidcProvider::with(settings).await.unwrap();
    trust(&trio.administrator, &trio.acme, &trio.nodes[0], &idp).await.unwrap();
    let tokens = log_in(&trio.nodes[0], &idp, "ann").await.unwrap();
    // Known at every node from the moment that the login returns.
    let mut sessions = Vec::new();
    for node in &trio.nodes {
        let session = with(node, &tokens.access_token).session(HOUR).await.unwrap();
        session.call("echo", json!({ "text": "x" })).await.unwrap();
        sessions.push(session);
    }
    idp.log_out("ann").await.unwrap();
    until("she is out everywhere", async || {
        for session in &sessions {
            let call = session.call("echo", json!({ "text": "x" })).await;
            ensure!(
                call.is_err_and(|error| error.code() == ErrorCode::AuthenticationFailed),
                "{}",
                idp.log()
            );
        }
        Ok(())
    })
    .await
    .unwrap();
    let mut authentication = trio.nodes[1].client(Credentials::Anonymous).unwrap().authentication();
    let refresh = v1::RefreshTokenRequest { refresh_token: tokens.refresh_token };
    assert!(authentication.refresh_token(refresh).await.is_err());
}

/// A browser at the Host's own HTTPS endpoints.
fn browser(host: &Host) -> reqwest::Client {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(host.ca()).unwrap()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
    let tls = tls.with_root_certificates(roots).with_no_client_auth();
    let builder = reqwest::Client::builder().tls_backend_preconfigured(tls).redirect(Policy::none());
    builder.no_proxy().timeout(Duration::from_secs(20)).build().unwrap()
}

/// What the MCP specification has a client do that knows nothing but the Host's address.
#[tokio::test]
async fn a_client_that_nobody_knows_logs_its_person_in() {
    if !there() {
        return;
    }
    let mut world = World::new().await.unwrap();
    // The Host is known by the address that it has: browsers come back to it.
    let host = format!("https://localhost:{}", world.host.https().port());
    world.host.set(format!("tokens.issuer={host}"));
    world.host.process().stop().await.unwrap();
    world.host.restart().await.unwrap();
    // Its old token has another issuer.
    let administrator = world.host.administrator().unwrap();
    let callback = ("CALLBACK".to_owned(), format!("{host}/oauth/callback"));
    let idp = OidcProvider::with(vec![callback]).await.unwrap();
    trust(&administrator, &world.acme, &world.host, &idp).await.unwrap();
    let http = browser(&world.host);
    let get = async |path: &str| -> Value {
        let answer = http.get(format!("{host}{path}")).send().await.unwrap();
        serde_json::from_slice(&answer.bytes().await.unwrap()).unwrap()
    };
    let metadata = get("/.well-known/oauth-authorization-server").await;
    assert_eq!(metadata["code_challenge_methods_supported"], json!(["S256"]));

    let back = "http://127.0.0.1:7777/callback";
    let client = json!({ "client_name": "An agent", "redirect_uris": [back] }).to_string();
    let answer = http.post(format!("{host}/oauth/register")).body(client).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::CREATED);
    let client: Value = serde_json::from_slice(&answer.bytes().await.unwrap()).unwrap();
    let client = client["client_id"].as_str().unwrap();

    let verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    let mut address = Url::parse(&format!("{host}/oauth/authorize")).unwrap();
    address.query_pairs_mut().extend_pairs([
        ("response_type", "code"),
        ("client_id", client),
        ("redirect_uri", back),
        ("state", "s"),
        ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
        ("code_challenge_method", "S256"),
        ("resource", format!("{host}/mcp").as_str()),
    ]);
    let form = |pairs: &[(&str, &str)]| {
        let mut encoded = Url::parse("http://x/").unwrap();
        encoded.query_pairs_mut().extend_pairs(pairs);
        encoded.query().unwrap().to_owned()
    };
    let cookie = |answer: &reqwest::Response| {
        let cookies = answer.headers().get_all(SET_COOKIE).iter().map(|value| value.to_str().unwrap());
        cookies.map(|value| value.split(';').next().unwrap().to_owned()).collect::<Vec<_>>().join("; ")
    };
    let request = address.query().unwrap().to_owned();
    let log_in = async |login: &[(&str, &str)]| {
        let page = http.get(address.clone()).send().await.unwrap();
        assert_eq!(page.status(), StatusCode::OK);
        let cookies = cookie(&page);
        let token = cookies.split_once('=').unwrap().1.to_owned();
        let body = form(&[&[("request", request.as_str()), ("page", token.as_str())][..], login].concat());
        let sent = |cookies: String| {
            http.post(format!("{host}/oauth/authorize")).header(COOKIE, cookies).body(body.clone())
        };
        let foreign = sent(String::new()).send().await.unwrap();
        assert_eq!(foreign.status(), StatusCode::BAD_REQUEST, "a page of somebody else can't send it");
        sent(cookies).send().await.unwrap()
    };
    let next = |answer: &reqwest::Response| -> Url {
        let status = answer.status();
        let next = answer.headers().get(LOCATION).unwrap_or_else(|| panic!("{status}"));
        next.to_str().unwrap().parse().unwrap()
    };
    let redeem = async |answered: &Url| {
        let code = answered
            .query_pairs()
            .find(|pair| pair.0 == "code")
            .unwrap_or_else(|| panic!("{answered}"))
            .1
            .into_owned();
        let fields = [
            ("grant_type", "authorization_code"),
            ("client_id", client),
            ("redirect_uri", back),
            ("code", &*code),
            ("code_verifier", verifier),
        ];
        let answer = http.post(format!("{host}/oauth/token")).body(form(&fields)).send().await.unwrap();
        serde_json::from_slice::<Value>(&answer.bytes().await.unwrap()).unwrap()
    };
    let who = async |tokens: &Value| {
        let client = with(&world.host, tokens["access_token"].as_str().unwrap_or_else(|| panic!("{tokens}")));
        let me = client.authentication().who_am_i(v1::WhoAmIRequest {}).await?.into_inner();
        anyhow::Ok(me.principal.unwrap().name)
    };

    // With an account of the Host.
    let answered = next(&log_in(&[("api_key", &world.agent.api_key)]).await);
    assert!(answered.as_str().starts_with(back) && answered.query().unwrap().contains("state=s"));
    let tokens = redeem(&answered).await;
    assert_eq!(who(&tokens).await.unwrap(), "assistant");
    assert_eq!(redeem(&answered).await["error"], "invalid_grant");
    assert!(who(&tokens).await.is_err(), "a code that came twice ends the login");

    // At the organisation's identity provider.
    let sent = log_in(&[("tenant", "acme")]).await;
    let cookies = cookie(&sent);
    let back_here = idp.browse(next(&sent).as_str(), "ann").await.unwrap();
    let elsewhere = http.get(back_here.clone()).send().await.unwrap();
    assert_eq!(elsewhere.status(), StatusCode::BAD_REQUEST, "another browser did not begin it");
    let answered = next(&http.get(back_here).header(COOKIE, cookies).send().await.unwrap());
    let tokens = redeem(&answered).await;
    assert_eq!(who(&tokens).await.unwrap(), "ann");
    let _worker = world.echo().await.unwrap();
    let mcp = McpClient::new(&world.host, tokens["access_token"].as_str(), None).unwrap();
    let listed = mcp.ask("tools/list", json!({})).await.unwrap();
    assert_eq!(listed["result"]["tools"][0]["name"], "echo", "{listed}");
}
