use aesp_sinks::{HeaderSource, Kind};
use aws_lc_rs::hmac;
use data_encoding::BASE64;
use serde_json::Value;

use crate::{
    fixture::{TENANT, World, seconds, sink, until, until_cause},
    raw::{Asked, Deed, Raw},
};

/// Returns the ids of the events of a request.
pub(crate) fn ids(asked: &Asked) -> Vec<String> {
    let body: Value = serde_json::from_slice(&asked.body).unwrap();
    let events = body["events"].as_array().unwrap();
    events.iter().map(|event| event["event_id"].as_str().unwrap().to_owned()).collect()
}

/// Returns the ids of all events, each where it came first.
pub(crate) fn all_ids(raw: &Raw) -> Vec<String> {
    let mut all = Vec::new();
    for id in raw.asked().iter().flat_map(ids) {
        if !all.contains(&id) {
            all.push(id);
        }
    }
    all
}

fn is_signed(asked: &Asked, secret: &str) -> bool {
    let id = asked.header("webhook-id").unwrap();
    let at = asked.header("webhook-timestamp").unwrap();
    assert!((seconds() - at.parse::<i64>().unwrap()).abs() < 60, "{at}");
    let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()));
    context.update(format!("{id}.{at}.").as_bytes());
    context.update(&asked.body);
    asked.header("webhook-signature") == Some(&format!("v1,{}", BASE64.encode(context.sign().as_ref())))
}

#[tokio::test(flavor = "multi_thread")]
async fn events_come_signed_and_in_order_and_a_new_secret_signs_without_a_restart() {
    let world = World::new().await;
    let raw = Raw::start(Vec::new(), Deed::status("204 No Content", "", "")).await;
    let mut config = sink(Kind::Webhook, format!("http://127.0.0.1:{}/hook?a=b", raw.port));
    config.secret = Some(world.secret("first secret").parse().unwrap());
    config.batch_events = 10;
    let running = world.start(&[config], &[TENANT]).await;
    let sent = world.grow(&running, TENANT, 25).await;
    until("all have come", async || all_ids(&raw).len() >= 25).await;
    assert_eq!(all_ids(&raw), sent);
    let asked = raw.asked();
    assert!(asked.iter().all(|asked| is_signed(asked, "first secret") && ids(asked).len() <= 10));
    assert!(asked[0].head.starts_with("POST /hook?a=b HTTP/1.1"), "{}", asked[0].head);
    let event = &serde_json::from_slice::<Value>(&asked[0].body).unwrap()["events"][0];
    assert_eq!(event["event_type"], "TOOL_INVOCATION");
    assert_eq!(event["action"], "tool.0");
    assert_eq!(event["reason"], "a \"quoted\" reason]\nof two lines");

    world.secret("second secret");
    until("the new secret signs", async || {
        world.grow(&running, TENANT, 1).await;
        raw.asked().iter().any(|asked| is_signed(asked, "second secret"))
    })
    .await;
    assert_eq!(running.sinks.own_report("soc").unwrap().cause, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_charge_is_a_cloud_event_that_keeps_its_id_when_it_is_sent_again() {
    use aesp_proto::v1::{EventType, Outcome};
    let world = World::new().await;
    let raw =
        Raw::start(vec![Deed::status("503 Unavailable", "", "")], Deed::status("202 Accepted", "", "")).await;
    let mut config = sink(Kind::Cloudevents, format!("http://127.0.0.1:{}/", raw.port));
    config.secret = Some(world.secret("secret").parse().unwrap());
    let charged = |external| {
        let mut event = aesp_audit::Event::new(
            &world.entropy,
            TENANT,
            EventType::ToolInvocation,
            "tool.invoke",
            Outcome::Success,
        );
        event
            .details
            .fields
            .push(("charge".into(), r#"{"at_ms":1000,"principal":"p","cost_micros":7}"#.into()));
        aesp_audit::Event { external, ..event }
    };
    let own = charged(false);
    world.recorder.append(vec![charged(true), own.clone()]).await.unwrap();
    let running = world.start(&[config], &[TENANT]).await;
    world.grow(&running, TENANT, 2).await;
    until("it has come twice", async || raw.asked().len() >= 2).await;
    let expected = serde_json::json!([{
        "specversion": "1.0", "id": own.id, "source": format!("urn:aesp:{TENANT}"), "type": "aesp.charge.v1", "subject": "p",
        "time": "1970-01-01T00:00:01.000Z", "datacontenttype": "application/json", "data": { "at_ms": 1000, "principal": "p", "cost_micros": 7 },
    }]);
    for asked in raw.asked() {
        assert_eq!(serde_json::from_slice::<Value>(&asked.body).unwrap(), expected);
        assert!(
            is_signed(&asked, "secret")
                && asked.header("content-type") == Some("application/cloudevents-batch+json")
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_billing_sink_sends_its_token_and_headers_and_reports_neither() {
    use aesp_proto::v1::{EventType, Outcome};
    let world = World::new().await;
    let quoting = Deed::status("401 Unauthorized", "", "neither canary-token nor canary-gateway is known");
    let raw = Raw::start(Vec::new(), quoting).await;
    let gateway = world.folder.path().join("gateway");
    std::fs::write(&gateway, "canary-gateway\n").unwrap();
    let mut config = sink(Kind::Cloudevents, format!("http://127.0.0.1:{}/", raw.port));
    config.token = Some(world.secret("canary-token\n").parse().unwrap());
    config.headers.insert("X-Api-Key".into(), HeaderSource::from(format!("file:{}", gateway.display())));
    config.headers.insert("X-Region".into(), HeaderSource::Text("eu".into()));
    let mut charged = aesp_audit::Event::new(
        &world.entropy,
        TENANT,
        EventType::ToolInvocation,
        "tool.invoke",
        Outcome::Success,
    );
    charged.details.fields.push(("charge".into(), r#"{"at_ms":1000,"principal":"p"}"#.into()));
    world.recorder.append(vec![charged]).await.unwrap();
    let running = world.start(&[config], &[TENANT]).await;

    let why = until_cause(&running, "refused").await;
    assert!(why.contains("neither [redacted] nor [redacted] is known"), "{why}");
    let asked = raw.asked().remove(0);
    let sent = ["authorization", "x-api-key", "x-region", "webhook-signature"].map(|name| asked.header(name));
    assert_eq!(sent, [Some("Bearer canary-token"), Some("canary-gateway"), Some("eu"), None]);
}
