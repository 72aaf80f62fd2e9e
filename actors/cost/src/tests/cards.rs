//! Which rate card holds, where some have an end.

use super::{books::Books, *};
use crate::card::{Card, holding};

const NOW: &str = "2026-04-10T12:00Z";

fn day(name: &str) -> Timestamp {
    at(&format!("2026-{name}T00:00Z"))
}

fn card(tool: &str, start: &str, end: Option<&str>) -> v1::RateCard {
    let rate = v1::Rate { tool: tool.into(), unit: "call".into(), price_micros: 1, ..Default::default() };
    let ends_at_ms = end.map_or(0, |end| day(end).0);
    v1::RateCard { starts_at_ms: day(start).0, ends_at_ms, rates: vec![rate], ..Default::default() }
}

fn versions(books: &Books, days: &[&str]) -> Vec<u32> {
    let version = |name: &&str| books.cluster.view.card_at(day(name)).map_or(0, |card| card.version);
    days.iter().map(version).collect()
}

#[tokio::test(start_paused = true)]
async fn the_earlier_card_holds_again_and_a_newer_one_replaces_a_running_one() {
    let mut books = Books::open(NOW).await;
    books.add_card(&card("*", "01-01", None)).await.unwrap();
    books.add_card(&card("*", "04-01", Some("09-01"))).await.unwrap();
    books.add_card(&card("*", "05-01", Some("06-01"))).await.unwrap();
    assert_eq!(versions(&books, &["03-31", "04-01", "05-01", "06-01", "09-01"]), [1, 2, 3, 2, 1]);

    books.add_card(&card("*", "07-01", None)).await.unwrap();
    assert_eq!(versions(&books, &["06-30", "07-01", "09-01"]), [2, 4, 4]);
    let listed = cards(&books.cluster.view, 0, books.now()).unwrap().cards;
    let ends = Vec::from_iter(listed.iter().map(|card| card.ends_at_ms));
    assert_eq!(ends, [0, day("07-01").0, day("06-01").0, 0]);
    for cut_short in [card("*", "06-15", Some("08-01")), card("*", "07-01", None)] {
        let refusal = books.add_card(&cut_short).await.unwrap_err();
        assert!(refusal.message().contains("overlaps version 4"), "{refusal}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_card_before_the_one_in_force_is_told_its_end() {
    let mut books = Books::open(NOW).await;
    books.add_card(&card("*", "04-05", None)).await.unwrap();
    let refusal = books.add_card(&card("*", "04-01", None)).await.unwrap_err();
    assert!(refusal.remediation().unwrap().ends_with("the end 2026-04-05T00:00:00Z"), "{refusal:?}");
    books.add_card(&card("*", "04-01", Some("04-05"))).await.unwrap();
    assert_eq!(versions(&books, &["03-31", "04-04", "04-05"]), [0, 2, 1]);
}

#[test]
fn no_card_holds_after_one_that_an_earlier_release_stored_with_an_end() {
    let stored = [
        r#"{"version":1,"starts_at":10,"ends_at":null,"rates":{}}"#,
        r#"{"version":2,"starts_at":20,"ends_at":30,"rates":{}}"#,
    ];
    let cards = stored.map(|json| serde_json::from_str::<Card>(json).unwrap());
    let versions = [19, 29, 30].map(|at| holding(cards.iter(), Timestamp(at)).map(|card| card.version));
    assert_eq!(versions, [Some(1), Some(2), None]);
}

#[tokio::test(start_paused = true)]
async fn a_card_warns_of_what_it_leaves_without_a_price() {
    let mut books = Books::open(NOW).await;
    let warned = |books: &Books, card: &v1::RateCard| {
        books.cluster.view.schedule_warnings(card, books.now()).unwrap().join("\n")
    };
    let year = card("*", "04-01", Some("12-01"));
    assert!(warned(&books, &year).contains("no rate card holds from 2026-12-01"));
    books.add_card(&year).await.unwrap();
    let nested = warned(&books, &card("*", "05-01", Some("06-01")));
    assert!(nested.contains("version 1 holds again") && nested.contains("from 2026-12-01"), "{nested}");

    let base = card("*", "01-01", None);
    assert!(warned(&books, &base).contains("version 1 starts after it"));
    books.add_card(&base).await.unwrap();
    assert_eq!(warned(&books, &card("*", "12-10", Some("12-20"))), "");
    assert!(warned(&books, &card("search", "12-10", Some("12-20"))).contains(r#"no rate for "*""#));
}
