//! The same values, as different programs print and export them.

use crate::{details::after, files::check, marked::check_texts};

#[test]
fn keywords_are_read_in_any_case() {
    check(&[
        "Insert into HR.C (ID,LAST_NAME,DATE_OF_BIRTH,PASSWORD) values (1,'«PERSON Oldenkamp»','«DATE_OF_BIRTH 1981-01-02»','«PASSWORD Heron-77x»');\n",
        "REM INSERTING into HR.C\nSET DEFINE OFF;\nInsert into HR.C (ID,LAST_NAME,DOB) values (1,'«PERSON Oldenkamp»',to_date('«DATE_OF_BIRTH 1981-01-02»','YYYY-MM-DD'));\n",
        "Insert Into c (id, surname)\nValues (1, '«PERSON Oldenkamp»');\n",
        "Replace Into c (id, surname) Values (1, '«PERSON Oldenkamp»');\n",
        "Insert Into c (id, surname) Select 1, '«PERSON Oldenkamp»';\n",
        "Create Table c (id int, surname text);\nInsert Into c Values (1, '«PERSON Oldenkamp»');\n",
        "Copy c (id, surname) From Stdin;\n1\t«PERSON Oldenkamp»\n\\.\n",
        "Update c Set surname = '«PERSON Oldenkamp»' Where id = 1;\n",
        "CREATE USER app IDENTIFIED BY «PASSWORD Heron77x»;\n",
        "create user app identified by «PASSWORD Heron77x»;\n",
        "Alter User app Identified By '«PASSWORD Heron-77x»';\n",
        "begin:vcard\nversion:3.0\nn:«PERSON Oldenkamp»;«PERSON Marit»;;;\nbday:«DATE_OF_BIRTH 1981-01-02»\nend:vcard\n",
        "<TABLE><TR><TH>Surname</TH><TH>Plan</TH></TR><TR><TD>«PERSON Oldenkamp»</TD><TD>Tin</TD></TR></TABLE>",
        "FROM: «PERSON Marit Oldenkamp» <«EMAIL_ADDRESS mo@post.example»>\nSUBJECT: Hello\n",
        "Set DB_PASSWORD=«PASSWORD Heron-77x»\n",
        "$Env:DB_PASSWORD = \"«PASSWORD Heron-77x»\"\n",
    ]);
}

#[test]
fn row_labels_and_types_shift_no_heading() {
    check(&[
        "\"first_name\",\"last_name\",\"dob\"\n\"1\",\"«PERSON Marit»\",\"«PERSON Oldenkamp»\",\"«DATE_OF_BIRTH 1981-01-02»\"\n\"2\",\"«PERSON Tunde»\",\"«PERSON Akinyele»\",NA\n",
        "\"first_name\" \"last_name\" \"age\"\n\"1\" \"«PERSON Marit»\" \"«PERSON Oldenkamp»\" 41\n\"2\" \"«PERSON Tunde»\" \"«PERSON Akinyele»\" 33\n",
        "\"plan\"\t\"surname\"\n\"a\"\t\"Tin\"\t\"«PERSON Oldenkamp»\"\n\"b\"\t\"Gold\"\t\"«PERSON Akinyele»\"\n",
        "surname,plan\n0,«PERSON Oldenkamp»,Tin\n1,«PERSON Akinyele»,Gold\n",
        ",surname,plan\n0,«PERSON Oldenkamp»,Tin\n1,«PERSON Akinyele»,Gold\n",
        "\"\",\"surname\",\"plan\"\n\"1\",\"«PERSON Oldenkamp»\",\"Tin\"\n",
        "id,surname\n1,«PERSON Oldenkamp»,\n2,«PERSON Akinyele»,\n",
        "id,surname\n1,«PERSON Oldenkamp»,Tin\n2,«PERSON Akinyele»,Gold\n",
        "# A tibble: 2 × 3\n  last_name first_name   age\n  <chr>     <chr>      <dbl>\n1 «PERSON Oldenkamp» «PERSON Marit»         41\n2 «PERSON Akinyele»  «PERSON Tunde»         33\n",
        "   last_name first_name\n      <char>     <char>\n1: «PERSON Oldenkamp»      «PERSON Marit»\n2:  «PERSON Akinyele»      «PERSON Tunde»\n",
        "  last_name first_name age\n1 «PERSON Oldenkamp»      «PERSON Marit»  41\n2  «PERSON Akinyele»      «PERSON Tunde»  33\n",
    ]);
}

#[test]
fn a_password_in_a_url_may_have_unescaped_signs() {
    check(&[
        "DATABASE_URL=postgres://app:«PASSWORD Zx9/kkq2Lm»@db:5432/app\nMQ_URL=amqp://app:«PASSWORD Yw8?jjp1Kn»@mq/\n",
        "redis://:«PASSWORD Zx9,k/q2#Lm»@cache",
        "https://app:«PASSWORD Zx9/kkq2Lm»@git.example/a",
        "http://localhost:8080/pkg/left@1.2",
        "http://cdn:${PORT}/pkg/left@1.2",
        "file://C:/pkg/left@1.2",
        "http://[::1]/pkg/left@1.2",
    ]);
}

#[test]
fn a_wrapper_hides_no_value() {
    check(&[
        "{'last_name': np.str_('«PERSON Oldenkamp»'), 'age': np.int64(3)}",
        "{'dob': np.datetime64('«DATE_OF_BIRTH 1981-01-02»'), 'password': SecretStr('«PASSWORD Heron-77x»')}",
        "Row(surname=np.str_('«PERSON Oldenkamp»'), dob=Timestamp('«DATE_OF_BIRTH 1981-01-02»'))",
        "{'password': getenv('Heron'), 'surname': str('«PERSON Oldenkamp»')}",
        "{ surname: Some(\"«PERSON Oldenkamp»\"), dob: ISODate(\"«DATE_OF_BIRTH 1981-01-02»\") }",
        "Billing Name,Billing Street,Billing Zip\n«PERSON Marit Oldenkamp»,«LOCATION 14 Quarry Lane»,'«LOCATION 02134»\n",
        "surname,street,zip\n«PERSON Oldenkamp»,«LOCATION 14 Quarry Lane»,=\"«LOCATION 02134»\"\n",
        "| surname | ssn |\n|---|---|\n| «PERSON Oldenkamp» | '«US_SSN 536904399» |\n",
    ]);
}

#[test]
fn the_exports_of_other_programs_are_read() {
    check(&[
        "INSERT [dbo].[C] ([Id], [LastName]) VALUES (1, N'«PERSON Oldenkamp»')\nGO\n",
        "INSERT INTO `c` (`id`,`surname`) VALUES (1,_utf8mb4'«PERSON Oldenkamp»'),(2,'«PERSON Akinyele»');\n",
        "INSERT INTO c (surname, dob) VALUES (E'«PERSON Oldenkamp»', '«DATE_OF_BIRTH 1981-01-02»'::date);\n",
        "INSERT INTO c (surname, dob) VALUES ('«PERSON Oldenkamp»', DATE '«DATE_OF_BIRTH 1981-01-02»');\n",
        "INSERT OR REPLACE INTO \"c\"(\"surname\") VALUES('«PERSON Oldenkamp»');\n",
        "INSERT INTO c (surname, dob) VALUES ('«PERSON Oldenkamp»', CAST(N'«DATE_OF_BIRTH 1981-01-02»' AS Date));\n",
        "INSERT INTO c SET surname='«PERSON Oldenkamp»', plan='Tin';\n",
        "sep=;\nsurname;plan\n«PERSON Oldenkamp»;Tin\n",
        "#TYPE System.Management.Automation.PSCustomObject\n\"Surname\",\"Plan\"\n\"«PERSON Oldenkamp»\",\"Tin\"\n",
        "id|surname\n1|«PERSON Oldenkamp»\n2|«PERSON Akinyele»\n",
        "+---+---------+\n| id|  surname|\n+---+---------+\n|  1|«PERSON Oldenkamp»|\n|  2| «PERSON Akinyele»|\n+---+---------+\n",
        "        ID SURNAME\n---------- ------------\n         1 «PERSON Oldenkamp»\n         2 «PERSON Akinyele»\n\n2 rows selected.\n",
        "Surname   : «PERSON Oldenkamp»\nGivenName : «PERSON Marit»\n",
        "     id = 1\nsurname = «PERSON Oldenkamp»\n\n     id = 2\nsurname = «PERSON Akinyele»\n",
        "Row 1:\n──────\nid:      1\nsurname: «PERSON Oldenkamp»\n",
        "┌─────────┬─────────────┐\n│ (index) │ surname     │\n├─────────┼─────────────┤\n│ 0       │ '«PERSON Oldenkamp»' │\n└─────────┴─────────────┘\n",
        "====  =========\n  id  surname\n====  =========\n   1  «PERSON Oldenkamp»\n====  =========\n",
        "| id | surname   |\n|----+-----------|\n|  1 | «PERSON Oldenkamp» |\n",
        "|    | surname   |\n|---:|:----------|\n|  0 | «PERSON Oldenkamp» |\n",
        "surname    «PERSON Oldenkamp»\ndob       «DATE_OF_BIRTH 1981-01-02»\nName: 0, dtype: object\n",
        "Obs    surname      age\n\n  1    «PERSON Oldenkamp»     41\n  2    «PERSON Akinyele»      33\n",
        "%User{surname: \"«PERSON Oldenkamp»\", age: 3}",
        "#<User id: 1, surname: \"«PERSON Oldenkamp»\">",
        "User { Surname = «PERSON Oldenkamp», Age = 3 }",
        "@{Surname=«PERSON Oldenkamp»; Age=3}",
        "main.User{Surname:\"«PERSON Oldenkamp»\", Age:3}",
        "$VAR1 = {\n          'surname' => '«PERSON Oldenkamp»'\n        };\n",
        "User(surname: Optional(\"«PERSON Oldenkamp»\"), age: 3)",
        "<row><field name=\"surname\">«PERSON Oldenkamp»</field></row>",
        "<dict><key>Password</key><string>«PASSWORD Heron-77x»</string></dict>",
        "<add key=\"DbPassword\" value=\"«PASSWORD Heron-77x»\" />",
        "<c><surname><![CDATA[«PERSON Oldenkamp»]]></surname></c>",
        "declare -x DB_PASSWORD=\"«PASSWORD Heron-77x»\"\n",
        "Environment=\"DB_PASSWORD=«PASSWORD Heron-77x»\"\n",
        "password: !!str «PASSWORD Heron-77x»\n",
        "item1.TEL;type=CELL:«PHONE_NUMBER +44 20 7946 0958»\n",
    ]);
}

#[test]
fn an_annotation_is_no_value_wherever_the_sample_begins() {
    let fields = "    state: Grant\n".repeat(20);
    let prose = "        Exchanges one grant for another\n".repeat(20);
    let method = format!(
        "    def swap(\n        self,\n        api_key: Opaque2Handle,\n    ):\n        \"\"\"Swaps.\n{prose}        \"\"\"\n"
    );
    for count in 1..6 {
        check(&[&format!("import os\n\nclass Store(Base):\n{fields}\n{}", method.repeat(count))]);
    }
    check(&["    refresh_token: RefreshTokenT,\n    scopes: list[str],\n"]);
}

#[test]
fn a_string_of_sql_may_name_its_encoding() {
    for prefix in ["_binary ", "_binary", "_utf8mb4", "_utf8mb3 ", "_ascii", "BINARY ", "N", "E", "U&"] {
        check_texts(&[&format!(
            "INSERT INTO u (id,password) VALUES (1,'«PASSWORD Kq7vv9xL»'),(2,{prefix}'«PASSWORD Zz81kkqP»');"
        )]);
    }
    let updates = ["_binary ", "_utf8mb4", "N", "E"]
        .map(|prefix| format!("UPDATE u SET password = {prefix}'«PASSWORD Zz81kkqP»' WHERE id = 2;"));
    check_texts(&updates.each_ref().map(String::as_str));
}

#[test]
fn a_list_that_is_searched_holds_no_secrets() {
    check_texts(&[
        "export function f(key, secret) {\n    if (key.type !== expected && (secret || [\"secret\", \"public\", \"private\"].includes(key.type)))\n        return 1;\n}\n",
        "export function f(kind) {\n    const secret = [\"hmac-sha256\", \"private\"].indexOf(kind) >= 0;\n    return secret;\n}\n",
        "import os\n\ndef f(kind, secret):\n    if secret or kind in [\"hmac-sha256\", \"private\"]:\n        return 1\n",
        "export function f(passwords) {\n    return passwords || [\"«PASSWORD Wint3r-Otter»\"];\n}\n",
    ]);
}

#[test]
fn a_remark_may_follow_a_labelled_name_and_a_colon() {
    check_texts(&[
        "Customer: «PERSON Caio Ribeiro Pereira»: asked for a refund",
        "Customer: «PERSON Ann Trew»: Asked for a refund",
        "Patient name: «PERSON Ann Trew»: no show",
        "//! author : «PERSON Juan G. Hurtado» : https://example.org/j",
        "Customer: «PERSON Ann Trew» Reason: asked for a refund",
        "Customer: «PERSON Ann Trew» Visits: 3",
    ]);
}

#[test]
fn cells_are_no_phones() {
    check_texts(&["import re\nMAX_AUTOCOMPLETED_CELLS = 0x10000", "sample,cells\na,1250000\nb,23400000"]);
}

#[test]
fn a_flag_is_no_secret() {
    check_texts(&["import ctypes\nPOLICY_CREATE_ACCOUNT = 0x00000010\nPOLICY_CREATE_SECRET = 0x00000020\n"]);
}

#[test]
fn templates_rules_sizes_and_networks_are_no_findings() {
    check_texts(&[
        "<div>\n{% with address=order.shipping_address %}\n<p>{{ address }}</p>\n{% endwith %}\n</div>",
        "class Migration(migrations.Migration):\n    fields=[('name', models.CharField(default='Default', verbose_name='Name'))]",
        "<?php\nreturn [\n    'phone' => 'digits:10',\n];\n",
        "const widths = { phone: 160, postcode: 100 };\nexport default widths;\n",
        "export const sizes = {\n  phone: '480px',\n};\n",
        "#define NR_set_tid_address\t258\n#define NR_timer_create\t259\n",
        "const ranges = ['192.168.0.0', '172.16.0.0/12', '198.51.100.0/24', '«IP_ADDRESS 198.51.100.7»/24'];\n",
        "C0_NOM=\"«PERSON Lefèvre»\"\nC0_EMAIL=\"«EMAIL_ADDRESS q7@example.org»\"\n",
    ]);
}

#[test]
fn classes_icons_and_aggregations_are_code() {
    check_texts(&[
        "const styles = { phone: \"text-sm mt-2\", address: \"flex gap-2\" };\nconst icons = { password: \"mdi-lock\" };\n",
        "import pandas as pd\nout = df.agg({\"last_name\": \"first\", \"first_name\": \"count\"})\n",
    ]);
}

#[test]
fn what_a_browser_script_types_has_the_key_of_its_field() {
    check(&[
        "### Ran Playwright code\n```js\nawait page.getByRole('textbox', { name: 'Last name *', exact: true }).fill('«PERSON Polglase»');\nawait page.getByRole('textbox', { name: 'Search' }).fill('Blue Shoes');\n```\n",
        "await page.getByLabel('Password').fill('«PASSWORD Heron-77x»');\n",
        "driver.find_element(By.XPATH, \"//input[@name='last_name']\").send_keys(\"«PERSON Polglase»\")\n",
        "driver.findElement(By.id(\"password\")).sendKeys(\"«PASSWORD Heron-77x»\");\n",
        "import time\npassword_input.send_keys(\"«PASSWORD Heron-77x»\")\npassword_input.send_keys(Keys.RETURN)\n",
        "cy.get('input[type=\"password\"]')\n  .type('«PASSWORD Heron-77x»', { log: false });\n",
        "cy.get('#password').clear();\ncy.focused().type('Heron-77x');\n",
    ]);
}

#[test]
fn a_password_is_told_from_a_placeholder_and_a_verdict() {
    check(&[
        "password: «PASSWORD Xk3plum9zQ-here»\napi_key: your-api-key-here\nsecret: YOUR_S3_KEY\n",
        "SET PASSWORD FOR 'a'@'%' = PASSWORD('«PASSWORD Zk3plum9zQ»');\n",
        "test_reset_password: FAILED\ntest_api_key: PASSED\n",
    ]);
}

#[test]
fn a_drawn_key_with_a_space_and_braces_is_no_template() {
    check(&[
        "<?php\ndefine( 'AUTH_KEY', '«SECRET x|;Gq-]Z7 a+K^r<9$Lm@2#vB{t!Y1u}I3oP5aS7dF9gH~`=,.?/»' );\ndefine( 'NONCE_KEY', 'put your unique phrase here' );\n",
    ]);
}

#[test]
fn code_in_a_cell_does_not_end_a_table_below_a_title() {
    for title in [
        "/srv/tickets.csv:\n",
        "sep=,\n",
        "# exported 2024\n",
        "Support tickets,,,\n",
        "Support tickets, January\n\n",
    ] {
        for cell in ["a\nimport os\ndef f():\n    return 1\nb", "see\n```\nx\n```\nok", "a\n~~~\nb"] {
            check_texts(&[&format!(
                "{title}first_name,last_name,dob,note\n«PERSON Ilse»,«PERSON Quarrington»,«DATE_OF_BIRTH 1970-02-03»,\"{cell}\"\n«PERSON Anouk»,«PERSON Tresize»,«DATE_OF_BIRTH 1981-02-03»,ok\n"
            )]);
        }
    }
}

#[test]
fn a_code_fence_does_not_end_a_pages_table_or_a_file_of_toml() {
    check_texts(&[
        "<h1>Tickets</h1>\n<table><tr><th>note</th><th>last_name</th></tr>\n<tr><td>try\n```\nx = 1\n```\n</td><td>«PERSON Trew»</td></tr>\n\
         <tr><td>ok</td><td>«PERSON Oldenkamp»</td></tr></table>\n",
        "[[users]]\nnotes = \"\"\"\n```sh\nmake\n```\n\"\"\"\npassword = \"«PASSWORD sunshine»\"\n\n[[users]]\nnotes = \"\"\"\nHi\n\"\"\"\n",
        "db = { user = \"a\", password = \"\"\"«PASSWORD hunter22»\"\"\" }\n",
    ]);
}

#[test]
fn dotted_words_are_a_password_in_settings_and_a_path_in_code() {
    check_texts(&[
        "db:\n  password: «PASSWORD blue.falcon»\n",
        "db:\n  password: «PASSWORD $ecretPass»\n",
        "Server=db;Password=«PASSWORD blue.falcon»;",
        "host=db password=«PASSWORD blue.falcon» dbname=shop",
        "db:\n  password: vault.db\n",
        "db:\n  password: app.password\n",
        "connect(password=account.phrase)",
    ]);
}

#[test]
fn a_program_that_seeds_a_database_has_its_people_and_passwords_masked() {
    check_texts(&[
        "import os\nuser.password = make_password(\"«PASSWORD hunter22»\")\n",
        "import os\ndigest = bcrypt.hashpw(b\"«PASSWORD hunter22»\", bcrypt.gensalt())\n",
        "import os\npassword = hash_password(entered, \"sha256\")\n",
        "const hash = await bcrypt.hash('«PASSWORD hunter22»', 10);\n",
        "const digest = crypto.hash('blake2b', data);\n",
        "<?php\n$user = ['password' => Hash::make('«PASSWORD hunter22»'), 'dob' => Carbon::parse('«DATE_OF_BIRTH 1980-04-03»')];\n",
        "db.users.insertOne({ dob: ISODate(\"«DATE_OF_BIRTH 1980-04-03»\") })\n",
        "import os\nUSERS = [\n    (\"«PERSON Marit Quist»\", \"«EMAIL_ADDRESS mquist@x.example»\"),\n]\n",
        "import os\nLABELS = {'first_name': 'Given', 'last_name': 'Family'}\n",
    ]);
}

#[test]
fn commands_for_shares_accounts_and_routers_are_read() {
    check_texts(&[
        r"net use Z: \\files\home «PASSWORD Wint3r!x» /user:CORP\ann",
        r"net use \\files\home /user:CORP\ann «PASSWORD Wint3r!x» /persistent:yes",
        r"net use Z: \\files\home2 /delete",
        "snmp-server community «PASSWORD Xk29aPq» RO\n",
        "useradd -m -c \"«PERSON Marit Oldenkamp»\" mo\n",
    ]);
}

#[test]
fn a_class_names_what_an_element_shows() {
    check_texts(&[
        r#"<li><span class="name">«PERSON Marit Quist»</span> <span class="dob muted">«DATE_OF_BIRTH 1980-04-03»</span></li>"#,
        r#"<div class="h-card"><span class="p-family-name">«PERSON Quist»</span></div>"#,
        r#"<li><span class="name">Oak Table</span><div class="cell">20794609</div><b class="token">abc123def456ghi</b></li>"#,
        r#"<p><span class="surname">Called:</span></p>"#,
    ]);
}

#[test]
fn signatures_descriptions_and_scripts_are_no_values() {
    check_texts(&[
        "`login(password: string, remember?: boolean)`\n",
        "- password: string (optional)\n- first_name: Max 50 chars\n- password: allow 64 characters\n- `address` (string): server address\n",
        "/**\n * - Temp users (unauthenticated): Thread ID tied to a session\n */\nconst key = 'thread_id';\n",
        "model User {\n  firstName String @map(\"first_name\")\n  lastName  String?\n  password  String @db.VarChar(60)\n}",
        r#"{"scripts":{"reset-password":"node reset.js"}}"#,
        "reset-password: build\n\t./reset\n\nsecret: deps keys\n\t@./generate\n",
        "password: «PASSWORD hunter22»\n\nfirst_name: «PERSON Max»\n",
    ]);
}

#[test]
fn the_password_of_a_connection_is_found_by_its_position() {
    check_texts(&[
        "<?php\n$db = new mysqli('localhost', 'root', '«PASSWORD Sommer2024»', 'shop');\n",
        "import java.sql.*;\nvar db = DriverManager.getConnection(url, \"root\", \"«PASSWORD Sommer2024»\");\n",
        "sqlplus scott/«PASSWORD Tiger2024»@db\nsqlplus / as sysdba\nsqlplus -s $USER/$PASSWORD@db @jobs/run.sql\n",
        "smbclient -U bob%«PASSWORD Smb2024x» //files/home",
        "zip -P «PASSWORD Zip2024pw» a.zip a",
        "CONFIG SET requirepass «PASSWORD Sommer2024»",
    ]);
}

#[test]
fn a_secret_after_its_key_is_found_in_any_call() {
    check_texts(&[
        "import os\nframe = spark.read.option(\"password\", \"«PASSWORD Kx92mmQp7z»\").load()\n",
        "import os\nrequest.add_header(\"X-Api-Key\", \"«SECRET 9f8a7c6d5e4f3a2b1c0d»\")\n",
        "using System;\nvar form = new Form { { \"password\", \"«PASSWORD Kx92mmQp7z»\" } };\n",
        "import os\ncheck(\"password\", \"newPassword2\")\nread(\"secret\", \"utf8\")\nrename(\"api_key\", \"service_api_key_v2\")\n",
        "rabbitmqctl add_user bob «PASSWORD Kx92mmQp7z»",
        "npm config set //registry.example/:_authToken «PASSWORD 7f3a09c4-1be2»",
        "dotnet user-secrets set \"Db:Password\" \"«PASSWORD Kx92mmQp7z»\"",
        "dotnet user-secrets set éDb:Host\" \"db\"",
        "line vty 0 4\n password 7 «PASSWORD 0822455D0A16»\n",
    ]);
}

#[test]
fn the_values_that_pandas_counts_are_its_columns() {
    check_texts(&[
        "(999, 3)\nlast_name\n«PERSON Oldenkamp»     12\n«PERSON Hollerbach»     7\nName: count, dtype: int64\n",
        "«PERSON Oldenkamp»     12\n«PERSON Hollerbach»     7\nName: last_name, dtype: int64\n",
        "(999, 3)\nplan\nGold      12\nSilver     7\nName: count, dtype: int64\n",
    ]);
}

#[test]
fn the_key_that_signs_and_a_networks_password_are_found_by_their_position() {
    check_texts(&[
        "const token = jwt.sign({ id: user.id }, '«SECRET Kx92mmQp7z»', { expiresIn: '1h' });\n",
        "import jwt\nclaims = jwt.decode(token, \"«SECRET Kx92mmQp7z»\", algorithms=[\"HS256\"])\n",
        "import jwt\ntoken = jwt.encode(claims, key, \"HS256\")\n",
        "const mac = crypto.createHmac('sha256', '«SECRET Kx92mmQp7z»');\n",
        "#include <WiFi.h>\nvoid setup() {\n  WiFi.begin(\"HomeNet\", \"«PASSWORD Sommer2024»\");\n}\n",
    ]);
}

#[test]
fn commands_for_archives_transfers_and_stores_of_secrets_are_read() {
    check_texts(&[
        "7z a -p«PASSWORD Zip2024pw» backup.7z data",
        "lftp -u deploy,«PASSWORD Ftp2024pw» files.example",
        "gh secret set DEPLOY --body \"«PASSWORD Kx92mmQp7z»\"",
        "gh secret set DEPLOY --body \"$DEPLOY\"",
        "az keyvault secret set --vault-name shop --name db --value «PASSWORD Kx92mmQp7z»",
    ]);
}

#[test]
fn a_hidden_street_and_postcode_are_found_without_their_space() {
    let later = after("street,postcode\nLindenallee 14,D02 X285\n");
    assert_eq!(later("Go to Lindenallee14 or D02X285."), "Go to [LOCATION] or [LOCATION].");
}

#[test]
fn a_variable_may_have_its_own_name_as_its_password() {
    check_texts(&[
        "DB_PASSWORD=«PASSWORD dbpassword»\nREDIS_PASS=«PASSWORD redis_pass»\n",
        "environment:\n  POSTGRES_PASSWORD: «PASSWORD postgrespassword»\n",
        "environment:\n  POSTGRES_PASSWORD: POSTGRES_PASSWORD\n",
        "import os\nDB_PASSWORD = \"db_password\"\nSMTP_PASSWORD = smtp_password\n",
        "<Server><User>u</User><Pass encoding=\"base64\">«PASSWORD aHVudGVyMng=»</Pass></Server>",
    ]);
}

#[test]
fn a_token_in_place_of_a_urls_user_is_masked() {
    check_texts(&[
        "url = https://«PASSWORD {l52}»@dev.azure.com/acme/web/_git/web",
        "git clone https://«PASSWORD {h40}»:x-oauth-basic@github.com/a/b",
        "url = https://acme@dev.azure.com/acme/web/_git/web",
    ]);
}

#[test]
fn a_login_may_have_a_third_argument() {
    check_texts(&["conn.login('ann', '«PASSWORD Bluetiger7»', cb);"]);
}

#[test]
fn a_vector_of_r_has_its_columns_key() {
    check_texts(&[
        "df <- data.frame(last_name = c(\"«PERSON Vosberg»\", \"«PERSON Kamau»\"), n = c(\"One\", \"Two\"))",
    ]);
}

#[test]
fn a_password_may_be_a_propertys_body_stand_first_in_a_comparison_or_have_a_backslash() {
    check_texts(&[
        "class A {\n    public string Password => \"«PASSWORD Xk9w2pLq7»\";\n}\n",
        "if (\"«PASSWORD Xk9w2pLq7»\".equals(password)) {\n    return true;\n}\n",
        "import os\npassword = \"«PASSWORD Xk9\\\\dw2pLq7»\"\n",
        "const check = password => \"Xk9w2pLq7\";",
    ]);
}

#[test]
fn an_account_in_a_playbook_is_no_person() {
    check_texts(&["- name: Create user\n  ansible.builtin.user:\n    name: postgres\n    state: present\n"]);
}

#[test]
fn a_variable_in_a_message_and_an_input_mask_are_no_values() {
    check_texts(&[
        "croak \"$caller: Cannot Load DBM Filter\";",
        "const masks = { phone: \"+1 (___) ___-____\" };",
    ]);
}

#[test]
fn the_options_of_two_calls_are_no_table() {
    check_texts(&[
        "await page.getByRole(\"menuitem\", { name: \"Delete User\" }).click()\nawait page.getByRole(\"button\", { name: \"Cancel\" }).click()\n",
    ]);
}

#[test]
fn a_state_or_a_group_makes_no_account_of_a_person() {
    check_texts(&[
        "name,state,salary\n«PERSON Kerensa»,CA,4000\n«PERSON Morwenna»,OR,5000\n",
        "name,groups,salary\n«PERSON Kerensa»,north,4000\n«PERSON Morwenna»,south,5000\n",
        "name,user,email\n«PERSON Kerensa»,u1,«EMAIL_ADDRESS k@x.de»\n«PERSON Morwenna»,u2,\n«PERSON Tamsin»,u3,«EMAIL_ADDRESS t@x.de»\n",
    ]);
}

#[test]
fn a_call_that_logs_in_is_code_in_any_excerpt() {
    check_texts(&[
        "auth=HTTPBasicAuth(\"bob\", \"«PASSWORD Zq8mmTr4x»\")",
        "@@ -4,3 +4,4 @@\n     url,\n+    auth=HTTPBasicAuth(\"bob\", \"«PASSWORD Zq8mmTr4x»\"),\n     timeout=3,\n",
        "HTTPBasicAuth(\"bob\", \"«PASSWORD Zq8mmTr4x»\")",
    ]);
}

#[test]
fn a_map_of_fields_has_no_values() {
    check_texts(&[
        "import x from \"x\";\nenum Step { FirstName = \"STEP_1\" }\nconst a = { firstName: \"person\" };\nconst b = { \"phone\": \"customfield_10042\", \"dob\": \"customfield_10043\" };\n",
    ]);
}

#[test]
fn a_new_user_of_django_has_a_password() {
    check_texts(&[
        "User.objects.create_user(\"bob\", \"«EMAIL_ADDRESS bob@example.org»\", \"«PASSWORD Vq7mKd29xTz4»\")",
    ]);
}

#[test]
fn a_named_argument_after_an_arrow_is_a_value() {
    check_texts(&[
        "CALL add_customer(last_name => '«PERSON Adeyemi»', dob => '«DATE_OF_BIRTH 1981-04-19»');",
        "BEGIN\n  create_user(p_name => 'app',\n     p_password  => '«PASSWORD Zx9kLm2q»');\nEND;",
    ]);
}

#[test]
fn an_assertion_compares_a_field_with_its_literal() {
    check_texts(&[
        "def test(self):\n    self.assertEqual(settings.DB_PASSWORD, \"«PASSWORD Un1tSecret2!»\")\n    \
         self.assertEqual(user.password, other, \"differs here\")\n",
        "void test() {\n  assertEquals(\"«PASSWORD Jun1tSecret!»\", config.getPassword());\n  \
         assertEquals(\"Wrong surname\", expected, other.getLastName());\n}",
        "it('x', () => {\n  expect(user.lastName).toEqual('«PERSON Oltmanns»');\n  \
         expect(user.dateOfBirth).toBe('«DATE_OF_BIRTH 1979-04-03»');\n});",
    ]);
}

#[test]
fn an_option_takes_a_password_and_no_subexpression() {
    check_texts(&[
        "openssl enc -aes256 -k «PASSWORD 0p3nsslPw» -in a",
        "New-ADUser -Name $n -AccountPassword (Read-Host -AsSecureString)",
    ]);
}
