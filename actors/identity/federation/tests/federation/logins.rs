use std::time::Duration;

use aesp_federation::{Answered, Arrival, Begun, Error, Polled, Refusal, code_challenge};
use serde_json::json;

use crate::{TENANT, World, idp, refusal};

const BACK: &str = "http://127.0.0.1:17171/callback";
const SECRET: &str = "known to who began";

impl World {
    async fn begin(&self) -> Begun {
        self.federation.begin(TENANT, None, BACK, &code_challenge(SECRET)).await.unwrap()
    }

    /// Logs a person in as a browser does, up to the address that it is sent to.
    async fn answer(&self, begun: &Begun, person: &str) -> (String, String, String) {
        let back = self.idp.browse(&begun.address, person).await.unwrap();
        let parameter = |name: &str| {
            let mut pairs = back.query_pairs();
            pairs.find(|(key, _)| key == name).unwrap_or_else(|| panic!("{back}")).1.into_owned()
        };
        assert!(back.as_str().starts_with(BACK), "{back}");
        (parameter("state"), parameter("code"), parameter("iss"))
    }

    async fn finish(&self, (state, code, issuer): &(String, String, String)) -> Result<Arrival, Error> {
        let answered = Answered { redirect_uri: BACK, state, code, issuer, code_verifier: SECRET };
        self.federation.finish(TENANT, &idp(), answered).await
    }
}

#[tokio::test]
async fn a_person_logs_in_with_a_browser() {
    let Some(world) = World::new().await else { return };
    let claims = json!({ "ann": { "groups": ["eng", "staff"], "name": "Ann Lee" } });
    world.idp.control("/__people", &claims).await.unwrap();
    let answer = world.answer(&world.begin().await, "ann").await;
    let ann = world.finish(&answer).await.unwrap();
    assert_eq!((ann.person.external_id.as_str(), ann.person.name.as_str()), ("ann", "ann"));
    assert_eq!(ann.person.groups().collect::<Vec<_>>(), ["idp:eng", "idp:staff"]);
    assert_eq!(ann.person.email.as_deref(), Some("ann@example.com"));
    assert_eq!(ann.proof.amr, ["pwd", "otp"], "policies learn how she logged in");
    assert!(!ann.person.machine);
    let again = world.finish(&answer).await;
    assert!(
        matches!(again, Err(Error::Declined(word)) if word == "invalid_grant"),
        "a code is good for once"
    );
}

#[tokio::test]
async fn an_answer_ends_the_login_that_it_belongs_to_and_no_other() {
    let Some(world) = World::new().await else { return };
    let mine = world.begin().await;
    let other = world.begin().await;
    let (state, code, issuer) = world.answer(&mine, "ann").await;
    let crossed = (other.state.clone(), code.clone(), issuer.clone());
    assert!(
        matches!(world.finish(&crossed).await, Err(Error::Declined(_))),
        "PKCE ties the code to its login"
    );
    let made_up = ("AAAA".to_owned(), code.clone(), issuer.clone());
    assert_eq!(refusal(world.finish(&made_up).await), Refusal::Attempt);
    let (_, code, _) = world.answer(&world.begin().await, "ann").await;
    let mixed_up = (state, code, "https://evil.example".to_owned());
    assert_eq!(refusal(world.finish(&mixed_up).await), Refusal::Issuer);
}

#[tokio::test]
async fn a_person_logs_in_on_another_device() {
    let Some(world) = World::new().await else { return };
    let (name, device) = world.federation.begin_device(TENANT, None).await.unwrap();
    let poll = async || world.federation.poll_device(TENANT, &name, &device.device_code).await.unwrap();
    assert!(matches!(poll().await, Polled::Later(after) if after >= Duration::from_secs(5)));
    world.idp.browse(&device.verification_uri_complete.clone().unwrap(), "ann").await.unwrap();
    let Polled::Arrived(ann) = poll().await else { panic!("she has logged in: {}", world.idp.log()) };
    assert_eq!(ann.person.external_id, "ann");
}

#[tokio::test]
async fn a_program_is_who_the_provider_says() {
    let Some(world) = World::with(|provider| provider.introspect = true).await else { return };
    let token = world.idp.program_token("svc").await.unwrap();
    let svc = world.federation.token(TENANT, &token, None, None).await.unwrap();
    assert!(svc.person.machine && svc.person.external_id == "svc");

    // One that only the provider can read.
    let token = world.idp.program_token("opaque").await.unwrap();
    assert_eq!(refusal(world.federation.token(TENANT, &token, None, None).await), Refusal::Malformed);
    let opaque = world.federation.token(TENANT, &token, Some(&idp()), None).await.unwrap();
    assert!(opaque.person.machine && opaque.person.external_id == "opaque");
    let gone = world.federation.token(TENANT, "no-token-of-anybody", Some(&idp()), None).await;
    assert_eq!(refusal(gone), Refusal::Inactive);
}
