//! Parameters in logs, and values in nested queries and amid tags.

use crate::{details::after, marked::check_texts};

#[test]
fn parameters_have_the_keys_of_their_statement() {
    check_texts(&[
        "10:00:00 LOG:  execute <unnamed>: UPDATE users SET last_name = $1, plan = $2 WHERE dob = $3\n10:00:00 DETAIL:  parameters: $1 = '«PERSON O''Dwyer»', $2 = 'Gold', $3 = '«DATE_OF_BIRTH 1981-03-04»'",
        "DEBUG ==>  Preparing: INSERT INTO users (last_name, note, address, password) VALUES (?, ?, ?, ?)\nDEBUG ==> Parameters: «PERSON Oldenkamp»(String), null, «LOCATION 9 Ash Road, Leeds»(String), «PASSWORD Kx81aab»(String)\nDEBUG <==    Updates: 1",
        "Hibernate: insert into customer (plan,last_name) values (?,?)\nTRACE binding parameter [1] as [VARCHAR] - [Gold]\nTRACE binding parameter [2] as [VARCHAR] - [«PERSON Oldenkamp»]",
        "Hibernate: select c1_0.id,c1_0.dob from customer c1_0 where c1_0.last_name=?\nTRACE binding parameter (1:VARCHAR) <- [«PERSON Oldenkamp»]",
        "Update the last name?\nParameters: Surname(s)",
    ]);
}

#[test]
fn a_url_in_a_query_is_read_by_its_keys() {
    check_texts(&[
        "GET /login?next=%2Freset%3Ftoken%3D«SECRET a81Kx9aabZ77qq1Zk9aB7c1D2e3» HTTP/1.1",
        "https://example.org/?url=https%3A%2F%2Fexample.org%2Fa%3Fid%3D7%26last_name%3D«PERSON Oldenkamp»&data=05",
    ]);
}

#[test]
fn a_value_may_stand_in_inline_tags() {
    check_texts(&[
        "<p>Your password is <strong>«PASSWORD Kx82aab!»</strong></p>",
        "My SSN is <b>«US_SSN 536904399»</b>",
        "<people><p name=\"«PERSON Marit Oldenkamp»\" email=\"«EMAIL_ADDRESS m7@example.org»\"/></people>",
    ]);
}

#[test]
fn a_labelled_name_has_its_abbreviations_and_its_former_name() {
    check_texts(&[
        "Full name: «PERSON Dr.-Ing. Marit Oldenkamp»",
        "Full name: «PERSON J.R.R. Oldenkamp»",
        "Full name: «PERSON Marit v. Oldenkamp»",
        "Last name: «PERSON Oldenkamp (née Quiroga)»",
        "Nachname: «PERSON Oldenkamp geb. Belmonte»",
    ]);
}

#[test]
fn a_constant_names_a_setting() {
    check_texts(&[
        "props.put(SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG, \"«PASSWORD Kx87aab!»\");",
        "env.put(Context.SECURITY_CREDENTIALS, \"«PASSWORD Kx87aab!x»\");",
        "labels.put(PASSWORD, \"Kennwort\");",
    ]);
}

#[test]
fn misread_names_and_dates_in_other_languages_stay_hidden() {
    let later = after("first_name,last_name,dob\nJosé,Núñez,1981-03-04\n");
    assert_eq!(later("by JosÃ© NÃºÃ±ez"), "by [PERSON] [PERSON]");
    for date in ["4 mars 1981", "4 de marzo de 1981", "1981年3月4日"] {
        assert_eq!(later(&format!("- {date} -")), "- [DATE_OF_BIRTH] -");
    }
}

#[test]
fn a_name_may_fill_its_line() {
    check_texts(&[
        "Full name: «PERSON Lieut. Col. Marit Oldenkamp»",
        "Full name: «PERSON Oldenkamp, Marit J., Dr.»",
        "Patient name: «PERSON john oldenkamp»",
        "Last name: «PERSON Trewin». Please call",
        "Last name: «PERSON Trewin». Thanks.",
    ]);
}

#[test]
fn a_filter_compares_a_key() {
    check_texts(&[
        "GET /users?$filter=surname eq '«PERSON Oldenkamp»' and department eq 'Sales'",
        "filter=name.familyName eq \"«PERSON Oldenkamp»\"",
    ]);
}

#[test]
fn the_parameters_in_the_log_of_an_orm_have_their_columns() {
    check_texts(&[
        "SELECT * FROM `users` WHERE `id` = 1\nquery: INSERT INTO \"user\"(\"lastName\", \"password\") VALUES (?, ?) -- PARAMETERS: [\"«PERSON Brannock»\",\"«PASSWORD Typ3OrmPw9»\"]\n",
        "query: UPDATE \"user\" SET \"password\" = ?, \"plan\" = ? WHERE \"id\" IN (?) -- PARAMETERS: [\"«PASSWORD Typ3OrmPw9»\",\"Gold\",1]",
        "10:00:00,1 INFO sqlalchemy.engine.Engine INSERT INTO users (last_name, plan) VALUES (?, ?)\n10:00:00,2 INFO sqlalchemy.engine.Engine [generated in 0.00012s] ('«PERSON Aldercott»', 'Gold')\n",
    ]);
}

#[test]
fn laravels_error_has_the_values_of_an_insert_without_quotes() {
    check_texts(&[
        "Duplicate entry (Connection: mysql, SQL: insert into `users` (`last_name`, `dob`, `street`, `password`, `plan`) values \
         («PERSON Rautio», «DATE_OF_BIRTH 1977-03-09», «LOCATION 4 Quarry Lane», «PASSWORD Hunt3r-two», gold))",
        "SQL: insert into `users` (`last_name`, `dob`) values (?, ?)",
        "insert into users (last_name, street) values (p_last_name, p_street);",
    ]);
}

#[test]
fn a_named_parameter_has_the_key_of_its_column() {
    check_texts(&[
        "exec sp_executesql N'UPDATE Customers SET LastName=@p0, BirthDate=@p1, Tier=@p2',N'@p0 nvarchar(50),@p1 date',\
         @p0=N'«PERSON O''Rourke»',@p1='«DATE_OF_BIRTH 1977-03-09»',@p2='Gold'",
        "Executed DbCommand (3ms) [Parameters=[@p0='«DATE_OF_BIRTH 1977-03-09»', @p1='«PERSON Rautio»' (Size = 4000)], CommandType='Text']\n\
         INSERT INTO [Customers] ([DateOfBirth], [LastName])\nVALUES (@p0, @p1);\n\
         Executed DbCommand (1ms) [Parameters=[@p0='Truffle', @p1='?']]\nSELECT * FROM [Products] AS [p] WHERE [p].[Flavour] = @p0\n",
    ]);
}

#[test]
fn a_password_in_a_stack_trace_of_php_is_found() {
    check_texts(&[
        "#0 /app/Db.php(21): PDO->__construct('mysql:host=db;d...', 'app', '«PASSWORD Xk2!pqrs9»', Array)\n\
         #1 /app/Form.php(40): App\\Auth->login('ada', '«PASSWORD Winter2024!»')\n\
         #2 /app/index.php(3): render('home', 'wide', 'dark')\n#3 {main}",
        "PHP Fatal error: Stack trace: #0 /app/x.php(3): mysqli_connect('db', 'root', '«PASSWORD hunter22x»') #1 {main}",
        "#0 /app/Db.php(21): PDO->__construct('mysql:host=db', 'app', Object(SensitiveParameterValue))\n#1 {main}",
    ]);
}
