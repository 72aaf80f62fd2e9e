//! Values in the encodings of mail's headers and of ODBC come back as they were read.

use super::*;

#[tokio::test]
async fn a_name_in_an_encoded_subject_is_masked_and_comes_back() {
    for word in ["=?utf-8?q?f=C3=BCr_Wiebke_T=C3=B6nnies?=", "=?UTF-8?B?UmVjaG51bmcgV2llYmtlIFTDtm5uaWVz?="] {
        let fixture = Fixture::new().await;
        let mail =
            format!("From: Wiebke =?utf-8?q?T=C3=B6nnies?= <wt@example.org>\nSubject: Re:\n {word}\n\nhi\n");
        let seen = fixture.read(&mail, Action::Tokenize).await;
        assert!(!seen.contains(word) && !seen.contains("nnies"), "{seen}");
        assert_eq!(fixture.write(&seen).await, mail);
    }
}

#[tokio::test]
async fn a_password_keeps_the_doubled_signs_of_its_connection_string() {
    for file in ["Driver={x};Uid=u;Pwd={Rt5}}w8Zp!3};\n", "Server=x;User Id=u;Password=\"Xk9;q2\"\"Lm!7\";\n"]
    {
        let fixture = Fixture::new().await;
        let seen = fixture.read(file, Action::Tokenize).await;
        assert!(!seen.contains('!'), "{seen}");
        assert_eq!(fixture.write(&seen).await, file);
    }
}
