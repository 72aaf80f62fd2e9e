//! What the arguments of well-known functions are.

use aesp_record_model::{
    Input,
    bytes::{after_spaces, is_word_byte, run_end, window},
    words::has_digit,
};

/// What a call does with its positional arguments.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Call<'t> {
    /// It stands for its argument: `Some("x")`, `String::from("x")`.
    Wraps,
    /// Its arguments are a year, a month and a day, or a date as text.
    Date,
    /// It makes a list of them.
    Lists,
    /// Its argument replaces a missing value: `unwrap_or("x")`.
    Defaults,
    /// It compares its receiver with its argument.
    Compares,
    /// It compares its first two arguments: `assertEqual(user.password, "x")`.
    Asserts,
    /// It sets the field of this name: `setPassword("x")`, `.password("x")`.
    Sets(&'t str),
    /// It takes a key and its value, or its default: `put("password", "x")`, `getenv("PASSWORD", "x")`.
    Pairs,
    /// It takes any number of keys, each with its value: `Map.of("a", "x", "b", "y")`.
    Maps,
    /// It takes a user and her password: `login("ada", "x")`.
    LogsIn,
    /// Its third argument is a password: `new PDO(dsn, "app", "x")`.
    Connects,
    /// Its second argument is a key: `jwt.sign(claims, "x", options)`.
    Signs,
    /// Its first argument is a password, as in a program that seeds a database: `bcrypt.hash("x", 10)`.
    Hashes,
    /// Its first argument is the default of a model's field: Pydantic's `Field("x", alias="y")`.
    DeclaresField,
    /// It declares a command's option, whose default follows its name and so many commas: `flag.String("password", "x", "help")`.
    DeclaresOption(usize),
    Unknown,
}

/// A method that begins with one of these isn't a builder's.
#[rustfmt::skip]
const VERBS: [&str; 26] = [
    "get", "is", "has", "read", "prompt", "ask", "parse", "find", "load", "fetch", "lookup", "resolve", "validate", "require", "expect",
    "create", "generate", "delete", "remove", "to", "from", "format", "print", "show", "request", "test",
];
#[rustfmt::skip]
const PAIR_SETTERS: [&str; 37] = [
    "put", "putString", "putIfAbsent", "set", "Set", "insert", "add", "Add", "append", "define", "setProperty", "setAttribute",
    "setParameter", "setItem", "setdefault", "setenv", "Setenv", "putenv", "set_var", "SetEnvironmentVariable", "AddWithValue", "header",
    "setHeader", "addHeader", "param", "where", "eq", "fill", "get", "getenv", "getEnv", "get_env", "env", "fetch", "getProperty",
    "getOrDefault", "config",
];
#[rustfmt::skip]
const LOGINS: [&str; 17] = [
    "login", "Login", "logIn", "signIn", "sign_in", "auth", "basic", "basicAuth", "basic_auth", "BasicAuth", "SetBasicAuth", "setBasicAuth",
    "HTTPBasicAuth", "HTTPDigestAuth", "NetworkCredential", "PasswordAuthentication", "UsernamePasswordCredentials",
];
#[rustfmt::skip]
const HASHERS: [&str; 9] = [
    "make_password", "hash_password", "hashPassword", "password_hash", "generate_password_hash", "get_password_hash", "hashpw",
    "GenerateFromPassword", "encryptPassword",
];
const HASHERS_OWNERS: [&str; 5] = ["bcrypt", "BCrypt", "argon2", "pwd_context", "Hash::"];
/// A secret without capitals is at least so long, and one with them half as long.
const MIN_RANDOM_BYTES: usize = 16;
const MAX_SECRET_BYTES: usize = 256;
const MAX_PATH_BYTES: usize = 64;

/// Returns the path before an opening bracket, such as `os.getenv` or `vec!`.
pub(super) fn callee(text: &str, opener: usize) -> &str {
    let is_path_byte = |byte: &&u8| byte.is_ascii() && (is_word_byte(**byte) || b".:!->".contains(byte));
    let length = text.as_bytes()[..opener].iter().rev().take(MAX_PATH_BYTES).take_while(is_path_byte).count();
    &text[opener - length..opener]
}

pub(super) fn call(path: &str) -> Call<'_> {
    let (owner, name) = path.split_at(path.rfind(['.', ':', '>']).map_or(0, |at| at + 1));
    let is_owned_by = |types: &[&str]| types.iter().any(|listed| owner.contains(listed));
    match name {
        "date" | "datetime" | "Date" | "DateTime" | "DateOnly" | "Carbon" | "ISODate" | "LocalDate"
        | "dayjs" | "moment" | "to_datetime" => Call::Date,
        "of" | "new" | "parse" | "Parse" | "valueOf" | "fromISO" | "from_ymd" | "from_ymd_opt"
        | "fromisoformat"
            if is_owned_by(&["Date", "date", "Carbon"]) =>
        {
            Call::Date
        }
        "Field" if matches!(owner, "" | "pydantic.") => Call::DeclaresField,
        // Go's packages `flag` and `pflag`, also after Cobra's `Flags()`.
        "String" if owner == "." || is_owned_by(&["flag", "Flag", "fs."]) => Call::DeclaresOption(1),
        "StringP" | "StringVar" => Call::DeclaresOption(2),
        "StringVarP" => Call::DeclaresOption(3),
        "To" if owner == "ptr." => Call::Wraps,
        "of" if is_owned_by(&["Map"]) => Call::Maps,
        "of" if is_owned_by(&["List", "Set"]) => Call::Lists,
        // R's vector.
        "c" if owner.is_empty() => Call::Lists,
        "array" | "asList" | "listOf" | "setOf" | "arrayOf" => Call::Lists,
        "new" | "from" | "of"
            if is_owned_by(&["Str", "Secret", "Box", "Arc", "Vec", "Bytes", "Optional", "Zeroizing"]) =>
        {
            Call::Wraps
        }
        "Some" | "Ok" | "String" | "string" | "str" | "bytes" | "byte" | "SecretStr" | "SecretBytes"
        | "Secret" | "Borrowed" | "Owned" | "ptr" | "Ptr" | "useState" | "ref" | "sensitive" | "md5"
        | "MD5" | "crypt" | "bcrypt" | "PASSWORD" | "Password" | "str_" | "bytes_" | "datetime64"
        | "Timestamp" | "SecretString" | "EmailStr" | "NumberLong" => Call::Wraps,
        "unwrap_or" | "unwrap_or_else" | "orElse" | "getOrElse" | "default" | "default_value" => {
            Call::Defaults
        }
        "equals" | "Equals" | "equalsIgnoreCase" | "toBe" | "toEqual" | "toStrictEqual" | "isEqualTo" => {
            Call::Compares
        }
        "assertEqual" | "assertEquals" | "assert_equal" | "assertSame" | "AreEqual" | "strictEqual" => {
            Call::Asserts
        }
        "Equal" | "equal" if is_owned_by(&["Assert", "assert"]) => Call::Asserts,
        "encode" if is_owned_by(&["encoder", "Encoder"]) => Call::Wraps,
        "hash" | "hashSync" | "make" | "create" if is_owned_by(&HASHERS_OWNERS) => Call::Hashes,
        _ if HASHERS.contains(&name) => Call::Hashes,
        "mysqli" | "mysqli_connect" | "mysql_connect" | "PDO" | "getConnection" | "Sequelize" | "FTP"
        | "FTP_TLS" => Call::Connects,
        "create_user" | "create_superuser" if is_owned_by(&["objects."]) => Call::Connects,
        "connect" if is_owned_by(&["DBI", "mysql", "MySQL", "pymssql"]) => Call::Connects,
        "begin" | "softAP" if owner == "WiFi." => Call::LogsIn,
        "sign" | "verify" | "encode" | "decode" if is_owned_by(&["jwt.", "JWT.", "JWT::"]) => Call::Signs,
        "createHmac" => Call::Signs,
        _ if LOGINS.contains(&name) => Call::LogsIn,
        _ if PAIR_SETTERS.contains(&name) => Call::Pairs,
        // An assertion of TAP and AVA, whose argument is a message.
        "pass" => Call::Unknown,
        "pin" if owner.ends_with("::") => Call::Unknown,
        _ => setter(name, !owner.is_empty()).map_or(Call::Unknown, Call::Sets),
    }
}

/// Returns whether a text begins with a call that has a secret among its arguments.
pub(in crate::code) fn takes_secret(text: &str) -> bool {
    let Some((path, arguments)) = text.split_once('(') else { return false };
    !path.contains(' ')
        && arguments.contains(['"', '\''])
        && matches!(call(path), Call::LogsIn | Call::Connects | Call::Signs | Call::Hashes)
}

/// Returns how many arguments a well-known function takes before a password.
pub(crate) fn password_position(path: &str) -> Option<usize> {
    match call(path) {
        Call::Hashes => Some(0),
        Call::LogsIn => Some(1),
        Call::Connects => Some(2),
        _ => None,
    }
}

fn setter(name: &str, is_method: bool) -> Option<&str> {
    let name = name.trim_start_matches('_');
    let after = |verb: &str| {
        let rest = name.get(verb.len()..)?;
        let is_prefix =
            name[..verb.len()].eq_ignore_ascii_case(verb) && !rest.starts_with(char::is_lowercase);
        is_prefix.then(|| rest.trim_start_matches('_'))
    };
    let field = after("set").or_else(|| after("with"));
    field.or_else(|| (is_method && VERBS.into_iter().all(|verb| after(verb).is_none())).then_some(name))
}

/// Returns whether a secret's key is followed by a literal that reads as one, whatever the function: `option("password", "Kx92mmQp")`.
pub(super) fn passes_secret(input: Input<'_, '_>, key: &str, after_comma: usize) -> bool {
    let bytes = window(input.text.as_bytes(), after_comma, MAX_SECRET_BYTES);
    let start = after_spaces(bytes, after_comma);
    let Some(quote @ (b'"' | b'\'')) = bytes.get(start) else { return false };
    let end = run_end(bytes, start + 1, |byte| byte.is_ascii_graphic() && byte != *quote);
    let value = &input.text[start + 1..end];
    let is_mixed = value.contains(char::is_uppercase) && value.contains(char::is_lowercase);
    let is_long = if is_mixed {
        2 * value.len() >= MIN_RANDOM_BYTES
    } else {
        value.len() >= MIN_RANDOM_BYTES && !value.contains(['_', '.'])
    };
    bytes.get(end) == Some(quote)
        && is_long
        && has_digit(value)
        && input.vocabulary.is_secret(key)
        && !input.vocabulary.knows(value)
}

/// Returns the key that a constant stands for: the `SSL_PASSWORD` of `SSL_PASSWORD_CONFIG`.
pub(super) fn named_by_constant(name: &str) -> Option<&str> {
    let bare = ["_CONFIG", "_PROPERTY", "_PROP", "_PARAM", "_HEADER"]
        .iter()
        .find_map(|ending| name.strip_suffix(ending));
    (!name.contains(char::is_lowercase)).then_some(bare.unwrap_or(name))
}

/// Returns the variable that a literal is compared with, from what follows the literal: `.equals(password)`.
pub(super) fn compared_name(after: &str) -> Option<&str> {
    let argument = after.strip_prefix(".equals(")?;
    let end = run_end(window(argument.as_bytes(), 0, MAX_PATH_BYTES), 0, is_word_byte);
    argument.get(end..)?.starts_with(')').then(|| &argument[..end])
}

/// Returns the field that is an assertion's last argument, from what follows its first: `, user.getPassword())`.
pub(super) fn asserted_name(after: &str) -> Option<&str> {
    let argument = after.strip_prefix(',')?.trim_start_matches(' ');
    let is_in_path = |byte: u8| byte.is_ascii() && (is_word_byte(byte) || b".->$".contains(&byte));
    let (path, rest) =
        argument.split_at(run_end(window(argument.as_bytes(), 0, MAX_PATH_BYTES), 0, is_in_path));
    rest.strip_prefix("()").unwrap_or(rest).starts_with(')').then(|| path.rsplit(['.', '>', '$']).next())?
}
