//! A node whose certificate comes from an ACME server.

use aesp_tests::{HostOptions, Pebble, World, command::json_of, pebble, peers, until};
use anyhow::ensure;

use super::{add_authority, own};

#[tokio::test]
async fn a_node_gets_its_certificate_from_an_acme_server_and_the_next_one_while_it_serves() {
    if let Err(error) = pebble::binary() {
        return peers::skip(&error.to_string());
    }
    let pebble = Pebble::start().await.unwrap();
    let mut world = World::with(HostOptions::default()).await.unwrap();
    add_authority(&world.host.ca(), &pebble.root().await.unwrap());
    for setting in [
        "pki.issuer=acme".into(),
        "pki.names=localhost".into(),
        format!("pki.acme.directory={}", pebble.directory()),
        format!("pki.acme.ca={}", pebble.ca().display()),
        format!("pki.acme.listen={}", pebble.asks_at()),
    ] {
        world.host.set(setting);
    }
    world.host.process().stop().await.unwrap();
    world.host.restart().await.unwrap();

    let administer = async |arguments: &[&str]| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key()).args(arguments);
        json_of(command).await.unwrap()
    };
    let first = until("the node reports its certificate", async || {
        let first = own(&administer(&["pki", "status"]).await, 0);
        ensure!(first["renewed_by"] == "acme" && first["state"] == "good", "{first}");
        Ok(first)
    });
    let first = first.await.unwrap();
    assert!(first["issuer"].as_str().is_some_and(|issuer| issuer.contains("Pebble")), "{first}");
    administer(&["pki", "renew"]).await;
    until("there is another one", async || {
        let now = own(&administer(&["pki", "status"]).await, 0);
        ensure!(now["serial"] != first["serial"] && now["key_pin"] != first["key_pin"], "{now}");
        Ok(())
    })
    .await
    .unwrap();
    world.session().await.expect("clients take it");
}
