//! A small change to a file leaves its values as they were.

use super::*;

#[tokio::test]
async fn a_changed_line_keeps_the_bytes_of_its_value() {
    let fixture = Fixture::new().await;
    for (file, old, new) in [
        ("db.user=app\ndb.password=Ot\\\\ter9x\n", "db.password", "#db.password"),
        ("db.user=app\n# db.password=Ot\\\\er9x\n", "# ", ""),
        ("db.user=app\ndb.password=Ot\\\\ter9x\n#end", "\n#end", "-2"),
        ("id: 7\nlast_name: 'O''Neil'\n#end", "\n#end", " # vip"),
    ] {
        let seen = fixture.read(file, Action::Tokenize).await;
        assert_ne!(seen, file);
        assert_eq!(fixture.write(&seen.replace(old, new)).await, file.replace(old, new));
    }
}

#[tokio::test]
async fn the_numbers_of_a_list_stay_numbers_in_a_piece_of_their_file() {
    let fixture = Fixture::new().await;
    let file = "{\n  \"dob\": [1981, 4, 12],\n  \"phones\": [\n    4155550132,\n    4155550133\n  ]\n}";
    let seen = fixture.read(file, Action::Tokenize).await;
    assert!(!seen.contains("1981,") && !seen.contains("4155550132"), "{seen}");
    for (masked_line, line) in seen.lines().zip(file.lines()) {
        assert_eq!(fixture.write(masked_line).await, line);
    }
}

#[tokio::test]
async fn a_value_of_two_lines_is_refused_in_a_comment_and_a_subject() {
    let fixture = Fixture::new().await;
    let seen = fixture.read(r#"{"street": "7 Weir Lane\nRipon"}"#, Action::Tokenize).await;
    let seen = parsed(seen.as_bytes());
    let street = seen["street"].as_str().unwrap();
    for line in ["# ship to", "x = 1\n    // ship to", "To: x\nSubject: Parcel for"] {
        let sent = json!({ "text": format!("{line} {street}\nok\n") }).to_string();
        let refusal = fixture.restored(SESSION, sent.as_bytes()).await.unwrap_err();
        assert_eq!(refusal.code(), ErrorCode::InvalidRequest, "{line}");
    }
    assert_eq!(
        fixture.write(&format!("# Parcel\nIt goes to {street} today")).await,
        "# Parcel\nIt goes to 7 Weir Lane\nRipon today"
    );
}
