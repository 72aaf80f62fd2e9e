use aesp_storage::Store;

use super::*;

const TENANT: TenantId = TenantId::PLATFORM;
const ANN: PrincipalId = PrincipalId::from_bytes([1; 16]);
const BOB: PrincipalId = PrincipalId::from_bytes([2; 16]);
const START: Timestamp = Timestamp(1_000);

fn allowance(id: u8, person: PrincipalId, target: u8, at: Timestamp) -> Allowance {
    let name = format!("target {target}");
    Allowance { id: ContainmentId::from_bytes([id; 16]), person, key: Blind([target; 16]), name, at }
}

async fn add(store: &Store, new: &[Allowance]) -> Result<(), Error> {
    store.run_borrowing(|tx| Box::pin(allow(tx, TENANT, new))).await
}

async fn of(store: &Store, person: PrincipalId, now: Timestamp) -> Vec<Allowance> {
    store.run(move |tx| Box::pin(allowances_of(tx, TENANT, person, now))).await.unwrap()
}

#[tokio::test]
async fn an_allowance_is_one_persons_for_a_day_and_can_be_ended() {
    let store = Store::for_tests();
    let renewed = allowance(2, ANN, 7, START);
    add(&store, &[allowance(1, ANN, 7, START)]).await.unwrap();
    add(&store, std::slice::from_ref(&renewed)).await.unwrap();
    assert_eq!(of(&store, ANN, START).await, [renewed], "the earlier one would outlive the end of this");
    assert!(of(&store, BOB, START).await.is_empty());
    let next_day = START.plus(LIFE);
    assert!(of(&store, ANN, next_day).await.is_empty());

    let bobs = allowance(3, BOB, 7, next_day);
    let id = bobs.id;
    add(&store, &[bobs]).await.unwrap();
    assert!(of(&store, ANN, START).await.is_empty(), "what has expired is removed");
    let listed = store.run(move |tx| Box::pin(allowances(tx, TENANT, next_day))).await.unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|one| one.action.as_str())), ["allow_target"]);
    store.run(move |tx| Box::pin(end_allowance(tx, TENANT, id))).await.unwrap().unwrap();
    assert!(of(&store, BOB, next_day).await.is_empty());
}

#[tokio::test]
async fn a_person_has_a_bounded_number() {
    let store = Store::for_tests();
    let most = Vec::from_iter((0..200).map(|number| allowance(number, ANN, number, START)));
    add(&store, &most).await.unwrap();
    let refusal = add(&store, &[allowance(200, ANN, 200, START)]).await.unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::StateConflict);
    add(&store, &[allowance(201, ANN, 0, START)]).await.expect("it replaces one");
    add(&store, &[allowance(202, BOB, 200, START)]).await.expect("another person");
}

#[tokio::test]
async fn erasing_a_person_deletes_theirs() {
    let store = Store::for_tests();
    add(&store, &[allowance(1, ANN, 7, START)]).await.unwrap();
    add(&store, &[allowance(2, BOB, 7, START)]).await.unwrap();
    store.run(|tx| Box::pin(crate::forget(tx, TENANT, ANN))).await.unwrap();
    assert!(of(&store, ANN, START).await.is_empty());
    assert_eq!(store.run(|tx| Box::pin(allowances(tx, TENANT, START))).await.unwrap().len(), 1);
}

#[test]
fn no_administrator_or_playbook_can_order_one() {
    assert!(Action::parse("allow_target").is_err());
}
