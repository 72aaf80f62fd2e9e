use crate::check;

#[test]
fn elements_are_records() {
    check(&[
        ("<password>Otter</password> <ssn>5369</ssn>", "{password=Otter, ssn=5369}"),
        (
            r#"<user id="7"><password encrypted="false">Otter</password></user>"#,
            "{user={id=7, password=Otter, password={encrypted=false}}}",
        ),
        (r#"<author email="a@b.example">Ada</author>"#, "{author={email=a@b.example, author=Ada}}"),
        (
            "\u{feff}<?xml version=\"1.0\"?>\r\n<c:all>\r\n <c:one>\r\n  <c:name>\r\n   Ada\r\n  </c:name>\r\n </c:one>\r\n <c:one name='Tobias'/></c:all>",
            "{all={one=[{name=Ada}, {name=Tobias}]}}",
        ),
        ("<pass>{x7Q</pass><pass>@b/7Q</pass><pass>$7Q</pass>", "{pass={x7Q, pass=@b/7Q, pass=$7Q}"),
        ("<password><![CDATA[a<b]]></password>", "{password=a<b}"),
        ("<name><!-- x -->O&apos;Neil</name>", "{name=O&apos;Neil}"),
        ("<address>Mill Lane<br>Leeds\n UK</address>", "{address=Mill Lane, address=Leeds, address=UK}"),
        ("<!-- <password>Otter</password> -->", "{password=Otter}"),
        ("<row name=Ada dob=1815/>", "{row={name=Ada, dob=1815}}"),
        ("<User name='Ada', dob='1815'>", "{User={name=Ada, dob=1815}}"),
        (r#"x = "<row ssn=\"5369\"/>";"#, "{row={ssn=5369}}"),
        ("<email><EMAIL_ADDRESS_0123456789abcdef></email>", "{email=<EMAIL_ADDRESS_0123456789abcdef>}"),
    ]);
}

#[test]
fn damage_costs_no_value() {
    check(&[
        ("<all><one><name>Ada</name><ssn>5369", "{all={one={name=Ada, ssn=5369}}}"),
        ("<name>Ada</na", "{name=Ada}"),
        ("yron</name><dob>1815</dob></one>", "{one={name=yron, dob=1815}}"),
        ("<one><name>Ada<dob>1815</dob></one>", "{one={name=Ada, dob=1815}}"),
        ("<add key=\"DbPassword\" value=\"Ott\n[truncated]", "{DbPassword=Ott}"),
        ("@@ -1 +1 @@\n-  <pass>old</pass>\n+  <pass>\n+    new\n+  </pass>\n", "{pass=old, pass=new}"),
        ("+<add key=\"Pass\"\n+     value=\"Otter\"\n+/>", "{Pass=Otter}"),
        ("     1\t<user>\n     2\t  <name>Ada</name>\n", "{user={name=Ada}}"),
    ]);
}

#[test]
fn labels_name_their_values() {
    check(&[
        (
            r#"<add key="DbPassword" value="Otter"/><add key="Plan" value="gold"/>"#,
            "{DbPassword=Otter, add={key=Plan, value=gold}}",
        ),
        (
            r#"<row><field name="name">Ada</field><field name="ssn">5369</field></row>"#,
            "{row={name=Ada, ssn=5369}}",
        ),
        (r#"<property name="password"><value>Otter</value></property>"#, "{password=Otter}"),
        ("<property><value>Otter</value><name>db.password</name></property>", "{db.password=Otter}"),
        (
            r#"<Attribute Name="uid"><AttributeValue>a@b.example</AttributeValue></Attribute>"#,
            "{uid=a@b.example}",
        ),
        ("<member><name>ssn</name><value><string>5369</string></value></member>", "{ssn=5369}"),
        (r#"<secret name="city">Otter</secret>"#, "{secret=Otter, secret={name=city}}"),
        (r#"<option name="password" value="Otter"/>"#, "{password=Otter}"),
        (
            r#"<string name="api_token">abc</string><string name="first_name">First name</string>"#,
            "{api_token=abc}",
        ),
        (
            "<dict><key>Name</key><string>Ada</string><key>On</key><true/><key>Phones</key><array><string>1</string><string>2</string></array></dict>",
            "{dict={Name=Ada, key=On, Phones=1, Phones=2}}",
        ),
        (
            r#"<saml:Attribute Name="urn:oid:2.5.4.4"><saml:AttributeValue>Byron</saml:AttributeValue></saml:Attribute>
               <Attribute Name="http://claims.example/givenname"><AttributeValue>Ada</AttributeValue></Attribute>"#,
            "{last_name=Byron, givenname=Ada}",
        ),
    ]);
}

#[test]
fn clinical_documents_have_values_in_attributes() {
    check(&[
        (
            r#"<name><family value="Byron"/><given value="Ada"/></name><telecom><system value="phone"/><value value="555"/></telecom>"#,
            "{name={family=Byron, given=Ada}, telecom={system=phone, value=555}}",
        ),
        (
            r#"<patientRole><id extension="A48"/><telecom value="tel:+1-555"/><birthTime value="18151210"/></patientRole>"#,
            "{patientRole={medical_record_number=A48, phone=+1-555, date_of_birth=18151210}}",
        ),
    ]);
}

#[test]
fn code_and_declarations_have_no_values() {
    let texts = [
        "let names: Vec<Name> = load::<Password>(a < b, c > d);",
        "Usage: login <name> <password> to log in\n  <password>  The password\n",
        "<Login password={password} {...rest} onDone={() => a > b}><Name>{user.name}</Name></Login>",
        r#"xml = "<password>" + password + "</password>";"#,
        r#"<a><pass>${DB}</pass><pass>%s</pass><name><?php echo $a ?></name><name>@Model.Name</name><x :pass="pw"/></a>"#,
        r#"<xs:element name="password" type="xs:string"/>"#,
        r#"/// <param name="password">Secret phrase.</param>"#,
        "<PERSON_0123456789abcdef>Ada</PERSON_0123456789abcdef>",
        r#"<title>Ada</title><meta name="viewport" content="a"><a name="password">Top</a><input type="password" name="pass">"#,
        r#"<label>Password:</label> <small>8 signs</small> <input name="pass"><input type=submit name=pass value=Send>"#,
        "<label>Password:</label><button>Log in</button> Welcome",
        r#"html = "<b>Password:</b> " + password + "<br>";"#,
    ];
    check(&texts.map(|text| (text, "")));
}

#[test]
fn tables_have_headings_above() {
    check(&[
        (
            "<table><thead><tr><th><b>Last</b>&nbsp;name</th><th>Plan</th></tr></thead><tbody><tr><td><a href=x>Byron</a></td><td>gold</td></tr></tbody></table>",
            "[{Last name=Byron, Plan=gold}]",
        ),
        (
            "<TABLE><TR><TD>name<TD>dob<TR><TD>Ada<TD>&nbsp;<TR><TD>Tobias<TD>1979",
            "[{name=Ada}, {name=Tobias, dob=1979}]",
        ),
        ("<table><tr><td>name<td>plan<tr><td>Ada<td>gold</table>", "[{name=Ada, plan=gold}]"),
        (
            "<table><tr><th colspan=3>All<tr><th colspan=2>Phone<th>ssn<tr><td rowspan=2>1<td>2<td>3<tr><td>4<td>5<tr><td colspan=3>Sum</table>",
            "[{Phone=1, Phone=2, ssn=3}, {Phone=4, ssn=5}]",
        ),
        (
            "<tr><th></th><th>name</th></tr><tr><th>0</th><td>Ada <button>Edit</button></td></tr>",
            "[{=0, name=Ada}]",
        ),
        (
            "<table><tr><th>name<th>more<th>dob<tr><td>Ada<td><table><tr><th>ssn<tr><td>5369</table><td>1815</table>",
            "[{name=Ada, dob=1815}], [{ssn=5369}]",
        ),
    ]);
}

#[test]
fn tables_have_headings_beside() {
    check(&[
        (
            "<table><tr><th>Name<td>Ada<td>Tobias<tr><th>DOB<td>1815<td>1979</table>",
            "[{Name=Ada, DOB=1815}, {Name=Tobias, DOB=1979}]",
        ),
        (
            "<table><tr><td>Name<td>Ada<tr><td>Mail<td>a@mail.example</table>",
            "{Name=Ada, Mail=a@mail.example}",
        ),
        ("<table><tr><td>Name:<td>Ada<td>Plan:<td>gold</table>", "{Name=Ada, Plan=gold}"),
        ("<table><tr><th>Field<th>Value<tr><td>ssn<td>5369</table>", "{ssn=5369}"),
    ]);
}

#[test]
fn pages_have_labels() {
    check(&[
        (
            "<dl><dt>Name<dd>Ada<dt>Phone</dt><dd>1</dd><dd><b>2</b></dd><dt>Name<dd>Tobias</dl>",
            "{Name=Ada, Phone=1, Phone=2}, {Name=Tobias}",
        ),
        ("<p><b>Name:</b> Ada<br><b>Phone:</b><br><b>DOB</b>: 1815</p>", "{Name=Ada, DOB=1815}"),
        ("Name: <i>Ada</i>, SSN: <span>5369</span>", "{Name=Ada, SSN=5369}"),
        ("<div><label>Name</label><span>Ada</span></div>", "{Name=Ada}"),
        (
            r#"<label for=a>Last name *</label><input id=a value="Byron"><input type=password value=Otter><textarea name=address>Mill Lane</textarea>"#,
            "{Last name=Byron, password=Otter, address=Mill Lane}",
        ),
        (
            r#"<meta name="csrf-token" content="abc"><span itemprop="familyName">Byron</span>"#,
            "{csrf-token=abc, familyName=Byron}",
        ),
        (r#"<li class="name" data-ssn="5369">"#, "{li={ssn=5369}}"),
    ]);
}
