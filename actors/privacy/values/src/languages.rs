//! Keys in other languages. Each means what its English key means. Case and accents don't matter, but `ae` for `ä` must be listed.

/// Each English key with its translations.
#[rustfmt::skip]
pub static TRANSLATIONS: &[(&str, &str)] = &[
    ("first name", "Vorname|Vornamen|Rufname|prénom|prénom usuel|nombre de pila|primer nombre|segundo nombre|primeiro nome|nome próprio|nome di battesimo|\
        voornaam|voornamen|roepnaam|imię|imiona|förnamn|tilltalsnamn|kutsumanimi|fornavn|etunimi|etunimet|křestní jméno|keresztnév|prenume|отчество|по батькові|\
        下の名前|名字|メイ"),
    ("last name", "Nachname|Familienname|Familiennamen|Fam.-Name|married name|nom d'épouse|släktnamn|slektsnavn|Zuname|Geburtsname|Geb.-Name|Mädchenname|nom de famille|nom de naissance|nom d'usage|nom de jeune fille|apellido|\
        nom famille|nom naissance|nom usage|nom patronymique|nom marital|nom jf|ape paterno|ape materno|cognome nascita|geslachtsnaam|\
        apellido paterno|apellido materno|sobrenome|apelido|último nome|cognome|achternaam|familienaam|nazwisko|nazwisko panieńskie|efternamn|\
        meisjesnaam|nazwisko rodowe|efternavn|etternavn|sukunimi|příjmení|priezvisko|vezetéknév|anyja neve|születési név|nume de familie|επώνυμο|soyad|soyadı|soyisim|фамилия|прізвище|\
        姓|苗字|姓氏|セイ"),
    ("full name", "vollständiger Name|Kontoinhaber|Kontoinhaberin|Kto.-Inhaber|Karteninhaber|Karteninhaberin|nom complet|nombre completo|nome completo|cognome e nome|sobrenome e nome|surname and name|surname and first name|volledige naam|teljes név|\
        ονοματεπώνυμο|ФИО|полное имя|ПІБ|氏名|お名前|フリガナ|ふりがな|姓名|全名|성명|이름|성함|환자명|고객명|회원명|수령인|받는분|주문자|예금주|宛名|口座名義|户名|戶名|\
        nome da mãe|nome do pai|nome mãe|nome pai|nome social|imię ojca|imię matki|nombre de la madre|nombre del padre"),
    ("name", "nom|nombre|nome|naam|namn|navn|nimi|jméno|név|nume|όνομα|ad|adı|isim|имя|ім'я|名|名前|성"),
    ("nickname", "Spitzname|surnom|apodo|soprannome|bijnaam|pseudonim|ニックネーム|昵称|暱稱|닉네임"),
    ("date of birth", "Geburtsdatum|Geburtsdatum/-ort|Geburtsdatum und -ort|Geburtsdat.|Geburtstag|geboortedag|bursdag|Geb.-Datum|Geb.-Dat.|geboren|geboren am|date de naissance|date naissance|né le|née le|né(e) le|\
        fecha de nacimiento|fecha nacimiento|fecha nac|fec nac|fec nacimiento|fch nac|dt naissance|F. nac.|fecha de nac|F. nacimiento|geb. am|geb.|date naiss|data ur.|data nasc|data de nasc|Дата рожд|Д.р.|Ημ. Γέννησης|Ημ/νία Γέννησης|\
        cumpleaños|data de nascimento|data nascimento|dt nascimento|dt nasc|nato il|nata il|nato/a il|data di nascita|data nascita|\
        geboortedatum|data urodzenia|födelsedatum|födelsedag|född|født|fødselsdag|syntymäpäivä|syntynyt|DDN|compleanno|verjaardag|urodziny|data de aniversário|\
        doğum günü|születésnap|narozen|narozena|fødselsdato|foedselsdato|syntymäaika|datum narození|dátum narodenia|születési dátum|\
        születési idő|data nașterii|ημερομηνία γέννησης|doğum tarihi|дата рождения|день рождения|дата народження|生年月日|誕生日|出生日期|\
        出生年月|生日|생년월일|생일"),
    ("street", "Straße|Straße und Hausnummer|Straße Hausnummer|Straße u Nr|Straße und Nr|Straße Nr|Straße u Hausnummer|Str Nr|Straße Hausnr|Anschrift|Adresszeile|Adresszusatz|Postfach|rue|boîte postale|\
        complément d'adresse|calle|calle y número|domicilio|apartado postal|rua|logradouro|morada|caixa postal|casella postale|straat|\
        straatnaam|postbus|ulica|ulica i numer|woonadres|hemadress|kotiosoite|gatuadress|gateadresse|katuosoite|lähiosoite|ulice|utca|strada|οδός|sokak|cadde|улица|вулиця|住所|番地|街道|\
        详细地址|住址|배송지"),
    ("address", "Adresse|Adressen|adresse postale|adresse ligne|dirección|dirección postal|endereço|indirizzo|adres|adres zamieszkania|adress|osoite|adresa|bydliště|bydlisko|\
        lakcím|διεύθυνση|adresi|адрес|адрес проживания|адрес регистрации|адреса|地址|주소"),
    ("city", "Stadt|Ort|ville|commune|ciudad|localidad|población|municipio|cidade|bairro|città|comune|località|plaats|stad|miasto|miejscowość|\
        postort|poststed|kaupunki|město|obec|város|oraș|πόλη|şehir|ilçe|mahalle|город|місто|市区町村|城市|도시"),
    ("home city", "Wohnort|Geburtsort|Geb.-Ort|lieu de naissance|lugar de nacimiento|luogo di nascita|nato a|nata a|nato/a a|né à|née à|né(e) à|geboren in|woonplaats|geboorteplaats|miejsce urodzenia|\
        doğum yeri|место рождения"),
    ("house number", "Hausnummer|Hausnr|huisnummer|numero civico|numer domu|husnummer|квартира"),
    ("postal code", "PLZ|Postleitzahl|code postal|código postal|CEP|codice postale|kod pocztowy|postnummer|postnr|postinumero|\
        irányítószám|PSČ|poštanski broj|poštna številka|пощенски код|ΤΚ|Τ.Κ.|cod poștal|ταχυδρομικός κώδικας|posta kodu|почтовый индекс|поштовий індекс|郵便番号|〒|邮编|邮政编码|郵遞區號|우편번호"),
    ("phone", "Telefon|Rufnummer|Festnetz|Tel gesch|Mobilnummer|Handynummer|téléphone|teléfono|tfno|tlfno|tlf|telf|telefone|fone|telemóvel|celular|cellulare|telefoon|telefonu|\
        telefon komórkowy|puhelin|puhelinnumero|telefonszám|τηλέφωνο|телефон|телефона|телефону|電話|携帯|电话|手机|手機|手机号|전화|휴대폰|\
        핸드폰|연락처|联系方式|聯絡方式"),
    ("mobile", "Handy|mobil|Telefax|portable|móvil|mobiel|GSM|komórka|мобильный|моб|сотовый|тел|факс|cel"),
    ("email", "courriel|correo|correo electrónico|posta elettronica|e-posta|e-post|sähköposti|почта|メール|メールアドレス|邮箱|电子邮件|\
        電子郵件|이메일"),
    ("password", "Passwort|Kennwort|WLAN-Schlüssel|Netzwerkschlüssel|Zugangscode|code d'accès|Sicherheitsschlüssel|mot de passe|contraseña|clave de acceso|senha|palavra-passe|parola d'ordine|wachtwoord|hasło|lösenord|\
        passord|adgangskode|salasana|heslo|jelszó|parola|κωδικός πρόσβασης|şifre|şifresi|пароль|пароля|パスワード|暗証番号|密码|密碼|口令|\
        비밀번호|패스워드|암호|mdp"),
    ("api key", "API-Schlüssel|API-Schluessel|clé API|clé d'API|clave API|clave de API|chave API|chave de API|chiave API|API-sleutel|klucz API"),
    ("nir", "sécurité sociale|sécu"),
    ("fnr", "fødselsnummer"),
    ("secret", "密钥|秘钥|密鑰"),
    ("card", "Kreditkarte|Kartennummer|Kreditkartennummer|carte bancaire|carte de crédit|numéro de carte|tarjeta|tarjeta de crédito|cartão|\
        cartão de crédito|carta di credito|numero carta|kaartnummer|numer karty|kortnummer|kart numarası|номер карты|カード番号|卡号|卡號|\
        카드번호"),
    ("bank account", "Kontonummer|Kto-Nr|Konto-Nr|numéro de compte|N° de compte|N° compte|RIB|número de cuenta|número da conta|numero di conto|rekeningnummer|numer konta|\
        hesap numarası|номер счёта|口座番号|银行账号|账号|帳號|계좌번호"),
    ("passport", "Passnummer|passaporte|passaporto|paspoort|paszport|paszportu|pasaport|паспорт|паспорта|パスポート|旅券|护照|護照|여권"),
    ("national id", "Ausweisnummer|Ausweis-Nr|N° SS|Nº SS|No SS|Num SS|numéro SS|carte d'identité|cédula|documento de identidad|carta d'identità|dowód osobisty|dowodu osobistego|nr dowodu|numer dowodu|seguridad social|rodné číslo|CPR-nummer|\
        kimlik|TCKN|Sozialversicherungsnummer|SV-Nummer|SV-Nr|СНИЛС|マイナンバー|個人番号|身份证|身份证号|身分證字號|주민등록번호|주민번호"),
    ("health insurance", "Vers.-Nr|Versicherten-Nr|KV-Nummer|KV-Nr|KVNR|Krankenversichertennummer"),
    ("tax id", "Steuernummer|numéro fiscal|vergi numarası|ИНН"),
    ("drivers license", "Führerschein|Fuehrerschein|permis de conduire|permiso de conducir|licencia de conducir|rijbewijs|prawo jazdy|\
        運転免許証|驾驶证|운전면허"),

    // The commonest keys of Arabic, Persian, Hebrew, Hindi, Thai, Vietnamese and Indonesian.
    ("first name", "الاسم الأول|الاسم الاول|שם פרטי|पहला नाम|nama depan"),
    ("last name", "اسم العائلة|نام خانوادگی|اللقب|שם משפחה|उपनाम|นามสกุล|nama belakang|nama keluarga"),
    ("full name", "الاسم الكامل|اسم العميل|שם מלא|שם הלקוח|पूरा नाम|ชื่อ-นามสกุล|ชื่อ-สกุล|ชื่อลูกค้า|họ và tên|họ tên|tên khách hàng|nama lengkap|nama pelanggan"),
    ("name", "الاسم|نام|שם|नाम|ชื่อ|nama|tên"),
    ("last", "họ"),
    ("date of birth", "تاريخ الميلاد|تاریخ تولد|תאריך לידה|जन्म तिथि|जन्मतिथि|วันเกิด|วันเดือนปีเกิด|ngày sinh|tanggal lahir|tgl lahir"),
    ("address", "العنوان|آدرس|כתובת|पता|ที่อยู่|địa chỉ|alamat"),
    ("phone", "sđt|الهاتف|تلفن|الجوال|טלפון|נייד|फ़ोन|फोन|मोबाइल|โทรศัพท์|เบอร์โทร|เบอร์โทรศัพท์|điện thoại|telepon|nomor hp|no hp"),
    ("password", "كلمة المرور|رمز عبور|كلمة السر|סיסמה|पासवर्ड|mật khẩu|kata sandi"),
    ("national id", "رقم الهوية|תעודת זהות|CCCD|CMND|nomor ktp|no ktp"),

    // Those of Bulgarian, Catalan, Croatian, Estonian, Latvian, Lithuanian, Malay and Slovene.
    ("first name", "eesnimi|собствено име"),
    ("last name", "презиме|cognom|cognoms|prezime|perekonnanimi|uzvārds|pavardė|nama akhir|priimek"),
    ("name", "име|ime|vārds|vardas"),
    ("date of birth", "дата на раждане|data de naixement|data naixement|datum rođenja|sünniaeg|sünnikuupäev|dzimšanas datums|gimimo data|\
        tarikh lahir|datum rojstva"),
    ("address", "adreça|aadress|adrese|adresas|naslov"),
    ("password", "парола|contrasenya|lozinka|parool|slaptažodis|kata laluan|geslo"),

    // The fields of SAP's personnel data.
    ("first name", "VORNA"),

    // The elements of ISO 20022 and UBL.
    ("name", "Nm"),
    ("first name", "FrstNm|GvnNm|MddlNm|Srnm"),
    ("street", "StrtNm|AdrLine|BldgNb|BldgNm|PstBx"),
    ("home city", "TwnNm|TwnLctnNm"),
    ("postal code", "PstCd|PstlCd|PostalZone"),
    ("city", "CityName"),
    ("phone", "Notfallnummer|PhneNb|MobNb|FaxNb"),

    ("customer", "Kunde|Kunden|Kundin|cliente|klant|klient|klienta|kund|asiakas|müşteri|клиент|клиента|顧客|お客様|客户|客戶|고객|\
        Mieter|Mieterin|locataire|inquilino|huurder|Spender|Spenderin|Mitarbeiter|Mitarbeiterin|Teilnehmer|Teilnehmerin|Patientin|Patienten|Kindes|Mitarbeiters|employé|salarié|empleado|funcionário|dipendente|medewerker|pracownik|pracownika|çalışan|сотрудник|сотрудника|従業員|社員|\
        员工|직원|paciente|paziente|pacjent|pacjenta|hasta|пациент|пациента|患者|환자|Empfänger|destinataire|destinatario|получатель|\
        получателя|收件人|收货人|Kontakt|contacto|contato|contatto|联系人|会員|会员|회원"),
    ("student", "Schüler|Schülerin|Schülers|élève|enfant|alumno|alumna|aluno|aluna|alunno|alunna|leerling"),
    ("passenger", "pax|passager|passagère|voyageur|Passagier|Reisender|Reisende|pasajero|viajero|passeggero|passageiro"),
    // The other party in banks' statements.
    ("payee", "Begünstigter|Beguenstigter|Begünstigte|Zahlungspflichtiger|Zahlungspflichtige|Zahlungsempfänger|Zahlungsempfaenger|\
        Zahlungsempfängerin|Zahlungsbeteiligter|Auftraggeber|Auftraggeberin|Empfaenger|Empfängerin|Absender|Einzahler|bénéficiaire|titulaire|\
        titulaire du compte|donneur d'ordre|payeur|beneficiario|ordenante|titular|favorecido|pagador|ordinante|intestatario|tegenpartij|\
        begunstigde|rekeninghouder|naam omschrijving|odbiorca|nadawca|kontrahent|mottagare|avsändare|modtager|mottaker|saaja|maksaja|\
        příjemce|плательщик"),
    ("manager", "Vorgesetzter|Vorgesetzte|Ansprechpartner|Ansprechpartnerin|Sachbearbeiter|Sachbearbeiterin|Betreuer|Betreuerin|\
        Arzt|Ärztin|Hausarzt|Hausärztin|responsable|médecin|gerente|médico|\
        responsável|responsabile|kierownik|lekarz|yönetici|менеджер|менеджера|руководитель|врач|担当者|上司|负责人|经理|담당자"),
    ("guardian", "Erziehungsberechtigte|Erziehungsberechtigter|Sorgeberechtigte|Sorgeberechtigter|responsable légal|tutor legal|opiekun|保護者"),
    ("emergency contact", "Notfallkontakt|contact d'urgence|contacto de emergencia|contato de emergência|緊急連絡先|紧急联系人"),
    ("shipping", "facturation|livraison|facturación|envío|entrega|cobrança|fatturazione|spedizione|dostawy|teslimat|доставки"),
    ("product", "Produkt|Artikel|Firma|Datei|produit|société|entreprise|fichier|producto|empresa|archivo|produto|prodotto|azienda|ürün|\
        商品|会社|ファイル|产品|公司|文件|파일 이름|상품 이름|제품 이름|회사 이름|프로젝트 이름|그룹 이름"),
    ("number", "Nummer|numéro|numer|numarası|номер|番号|号码|號碼|번호"),
    ("confirmation", "Bestätigung|bestätigen|wiederholen|privat|geschäftlich|dienstlich|fixe|fijo|fixo|fisso|domicile|\
        neu|aktuell|vorläufig|provisoire|temporaire|temporal|provisional|provisória|temporária|provvisoria|tijdelijk|確認|確認用|カナ|漢字|확인"),
];

/// The words for a password that stand before what it opens: `SENHA_BANCO`, `PASSWORD_DB`.
pub const LEADING_PASSWORDS: &str = "password|senha|contraseña|clave|mot de passe|mdp|hasło|пароль";
/// What such a password opens.
pub const OPENED: &str = "db|bd|bdd|database|banco|banco de dados|base de datos|base de données|admin|root|smtp|ftp|mysql|postgres|redis";
