//! Rows of a table that span several lines.

use super::*;

const ADA: &str = "ada@example.org";
const PSQL: [&str; 8] = [
    " id |      email      |        note",
    "----+-----------------+---------------------",
    "  1 | ada@example.org | moved in May       +",
    "    |                 |                    +",
    "    |                 | on +44 20 7946 0958",
    "  2 | bob@example.org | in arrears         +",
    "    |                 | on +44 20 7946 0959",
    "(2 rows)",
];
const GRID: [&str; 9] = [
    "+----+-----------------+---------------------+",
    "| id | email           | note                |",
    "+----+-----------------+---------------------+",
    "| 1  | ada@example.org | moved in May        |",
    "|    |                 | on +44 20 7946 0958 |",
    "+----+-----------------+---------------------+",
    "| 2  | bob@example.org | in arrears          |",
    "|    |                 | on +44 20 7946 0959 |",
    "+----+-----------------+---------------------+",
];

#[tokio::test]
async fn an_export_and_an_erasure_reach_the_further_lines_of_her_row() {
    let psql = PSQL.join("\n");
    for table in [psql.replace(" +\n", " ↵\n"), psql, GRID.join("\n")] {
        let fixture = Fixture::new().await;
        let result = json!({ "text": table });
        let export = fixture.exported(&result, ADA, false).await.to_string();
        assert!(export.contains("moved in May") && export.contains("0958"), "{export}");
        assert!(!export.contains("arrears") && !export.contains("0959"), "{export}");

        let seen = fixture.tokenized(SESSION, &result).await;
        fixture.erase(ADA).await.unwrap();
        let text = seen["text"].as_str().unwrap();
        let mut reversed = Vec::new();
        for (start, _) in text.match_indices("<PHONE_NUMBER_") {
            let token = text[start..].split_inclusive('>').next().unwrap();
            reversed.push(fixture.reverses(SESSION, &json!(token)).await);
        }
        assert_eq!(reversed, [false, true], "{table}");
    }
}

#[tokio::test]
async fn a_plus_in_a_value_does_not_join_the_next_row() {
    let table =
        "      email      | group\n-----------------+-------\n ada@example.org | A+\n bob@example.org | B-\n";
    let fixture = Fixture::new().await;
    let data = fixture.call(SESSION).await;
    let json = json!({ "text": table }).to_string().into_bytes();
    let findings = data.detector.scan(&json, &Hints::default()).unwrap();
    let parts = parts_of(&data.keys, &json, &findings, fixture.subject(ADA).await, false, &LookUp::default());
    assert_eq!(parsed(&parts.certain.content_json.unwrap()), json!(["ada@example.org | A+"]));
}
