use std::time::Duration;

use aesp_identity::{ApiKey, CodeLogin, Error, Principal};
use aws_lc_rs::hmac;
use data_encoding::BASE32_NOPAD;

use crate::world::{World, lifetime};

/// An app on somebody's phone.
struct App(Vec<u8>);

impl App {
    fn code(&self, world: &World) -> String {
        let step = world.now().0 / 30_000;
        let tag =
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &self.0), &step.to_be_bytes());
        let tag = tag.as_ref();
        let offset = usize::from(tag[19] & 0xf);
        let word = u32::from_be_bytes(tag[offset..offset + 4].try_into().unwrap()) & 0x7fff_ffff;
        format!("{:06}", word % 1_000_000)
    }
}

impl World {
    async fn enroll(&self, principal: &Principal) -> Result<App, Error> {
        let tenant = principal.tenant;
        let id = principal.id;
        let secret = self.in_tx(move |tx, _| Box::pin(aesp_identity::enroll_codes(tx, tenant, id))).await?;
        Ok(App(BASE32_NOPAD.decode(secret.as_bytes()).unwrap()))
    }

    async fn confirm(&self, principal: &Principal, code: String) -> Result<(), Error> {
        let tenant = principal.tenant;
        let id = principal.id;
        self.in_tx(move |tx, world| {
            let code = code.clone();
            Box::pin(async move { aesp_identity::confirm_codes(tx, tenant, id, &code, world.now()).await })
        })
        .await
    }

    async fn login_with(&self, key: &ApiKey, code: &str) -> Result<CodeLogin, Error> {
        let key = key.clone();
        let code = code.to_owned();
        self.in_tx(move |tx, world| {
            let key = key.clone();
            let code = code.clone();
            Box::pin(async move {
                aesp_identity::login_with_code(tx, &key, &code, &world.entropy, world.now(), lifetime()).await
            })
        })
        .await
    }
}

fn pause(login: CodeLogin) -> Duration {
    match login {
        CodeLogin::Refused { retry_after, .. } => retry_after,
        CodeLogin::Granted(grant) => panic!("{grant:?}"),
    }
}

#[tokio::test]
async fn a_key_alone_is_not_enough_once_codes_count() {
    let world = World::new().await;
    let (ann, key) = world.account(world.acme, "ann").await.unwrap();
    let app = world.enroll(&ann).await.unwrap();
    let earlier = world.login(&key).await.unwrap();
    assert!(matches!(world.confirm(&ann, "000000".into()).await, Err(Error::WrongCode)));
    world.confirm(&ann, app.code(&world)).await.unwrap();
    assert!(matches!(world.login(&key).await, Err(Error::CodeNeeded)));
    assert!(matches!(world.refresh(&earlier.refresh_token).await, Err(Error::Credentials(_))));
    assert!(
        matches!(world.enroll(&ann).await, Err(Error::CodesInUse)),
        "a thief of the key can't take it over"
    );

    let _ = pause(world.login_with(&key, &app.code(&world)).await.unwrap());
    world.clock.advance(Duration::from_secs(30));
    let code = app.code(&world);
    let CodeLogin::Granted(grant) = world.login_with(&key, &code).await.unwrap() else {
        panic!("it is right")
    };
    assert!(world.refresh(&grant.refresh_token).await.is_ok());
    assert_eq!(grant.proof.unwrap().amr, ["mfa", "otp"]);
    let _ = pause(world.login_with(&key, &code).await.unwrap());

    let tenant = ann.tenant;
    let id = ann.id;
    world.in_tx(move |tx, _| Box::pin(aesp_identity::reset_codes(tx, tenant, id))).await.unwrap();
    world.login(&key).await.unwrap();
}

#[tokio::test]
async fn codes_can_not_be_guessed_and_unauthenticated_clients_lock_nobody_out() {
    let world = World::new().await;
    let (ann, key) = world.account(world.acme, "ann").await.unwrap();
    let app = world.enroll(&ann).await.unwrap();
    world.confirm(&ann, app.code(&world)).await.unwrap();
    let (_, other) = world.account(world.acme, "mallory").await.unwrap();
    let forged = ApiKey::new(key.tenant(), key.id(), other.secret().clone());
    for _ in 0..20 {
        assert!(matches!(world.login_with(&forged, "000000").await, Err(Error::Credentials(_))));
    }
    world.clock.advance(Duration::from_secs(30));
    assert!(matches!(world.login_with(&key, &app.code(&world)).await.unwrap(), CodeLogin::Granted(_)));

    let mut waited = Duration::ZERO;
    for _ in 0..12 {
        let pause = pause(world.login_with(&key, "000000").await.unwrap());
        assert!(pause >= waited);
        world.clock.advance(pause);
        waited = pause;
    }
    assert!(waited >= Duration::from_secs(256), "{waited:?}");
    let _ = pause(world.login_with(&key, "000000").await.unwrap());
    let early = pause(world.login_with(&key, &app.code(&world)).await.unwrap());
    assert!(!early.is_zero(), "not even the right one is looked at before its time");
    world.clock.advance(early);
    assert!(matches!(world.login_with(&key, &app.code(&world)).await.unwrap(), CodeLogin::Granted(_)));
}
