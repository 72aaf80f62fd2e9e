use super::*;

/// Checks lines of a key and a value.
#[track_caller]
fn check(form: Form, expected: bool, pairs: &[&str]) {
    let is_wrong = |pair: &&&str| {
        let (key, value) = pair.split_once(' ').unwrap();
        is_name(key, value, form) != expected
    };
    let wrong: Vec<_> = pairs.iter().filter(is_wrong).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn keywords_types_variables_and_calls_are_names() {
    #[rustfmt::skip]
    let pairs = [
        "password None", "password SecretStr", "password str | None", "password str = None", "secret Optional[str]", "password &str",
        "token Option<Vec<u8>>", "addr *mut c_void", "first_name varchar(40) NOT NULL", "firstName string;", "password String!",
        "firstName firstName", "FirstName first_name", "fname filename", "password pw", "password db_password", "password $newPassword",
        "password DB_PASSWORD", "password :password", "password self.password2", "lastName user.lastName", "password options?.password",
        "address a != null ? a : b", "last_name last",
        "password getpass()", "password os.environ[\"X\"]", "firstName z.string()", "password base64.b64decode(text)", "password read(path)",
    ];
    check(Form::Data, true, &pairs);
    check(Form::Prose, true, &["password None, user=ada", "password str) -> None:"]);
}

#[test]
fn values_that_resemble_code_are_values() {
    #[rustfmt::skip]
    let pairs = [
        "password postgres", "POSTGRES_PASSWORD postgres", "DB_PASSWORD changeme2", "first_name ada", "last_name Null", "last_name Long",
        "DB_PASSWORD my_secret_password", "password correct_horse_key", "password None4you", "password null!x9", "password Wint3r.Otter",
        "password abc(123)", "password $ecretly", "password Ab[3]", "last_name Stringer", "street Baker Street", "fname Ada", "password é",
    ];
    check(Form::Data, false, &pairs);
}

#[test]
fn labels_messages_and_the_names_of_fields_are_names() {
    #[rustfmt::skip]
    let pairs = [
        "firstName First name", "FIRST_NAME first_name", "KEY_LAST_NAME lastname", "password Password is required", "token ACCESS_TOKEN",
        "password hashed", "password required|min:8", "password min:8", "password Must be at least 8 characters", "password Your password: ",
        "address Street address", "address the address to bind", "address Where the server listens for requests", "password Passwort",
        "api_key X-Api-Key", "PROP_PASSWORD javax.net.ssl.keyStorePassword", "forgotPassword /account/password", "private_key keys/a.pem",
        "password Again: ", "NO_PASSWORD [db]\nuser = a", "showPassword Show", "IOC_ADD_KEY 3226494487", "Secret .types", "session_cookie session",
        "fname report.txt", "name requests", "password VARCHAR(30)", "ERR_PASSWORD E1001", "first_name user_first_name", "password string",
    ];
    check(Form::Literal, true, &pairs);
}

#[test]
fn other_literals_are_values() {
    #[rustfmt::skip]
    let pairs = [
        "password hunter2", "password db_password", "POSTGRES_PASSWORD postgres", "password my secret password", "first_name ada",
        "passphrase a horse is in the stable", "street Baker Street", "address 12 Mill Lane, Leeds", "name Ada Byron", "last_name van der Berg",
        "address The Old Rectory, Church of St Mary", "city Mexico City", "api_key test-api-key", "password Password123!", "ssn 536904399",
        "password /x9Qa+Lm=", "dob 1984-03-09", "name 李雷",
    ];
    check(Form::Literal, false, &pairs);
}
