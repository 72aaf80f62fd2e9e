//! Recognises Chinese, Japanese and Korean names by their surnames. They have no capitals, and often no space.

/// The commonest surnames of China, in simplified and traditional characters.
const CHINESE_SURNAMES: &str = "王李张張刘劉陈陳杨楊黄黃赵趙吴吳周徐孙孫马馬朱胡郭何林罗羅高郑鄭梁谢謝宋唐许許韩韓邓鄧冯馮曹彭曾肖田董潘袁蔡蒋蔣余于杜叶葉程\
    魏苏蘇吕呂丁任卢盧姚沈钟鍾姜崔谭譚陆陸范汪廖石金韦贾賈夏付方邹熊白孟秦邱侯江尹薛闫雷龙黎史陶贺毛段郝顾龚邵万钱戴严莫孔";

/// China's of two characters, and the commonest of Japan.
const LONG_SURNAMES: &str = "欧阳|歐陽|司马|司馬|诸葛|上官|司徒|皇甫|令狐|夏侯|慕容|佐藤|鈴木|高橋|田中|伊藤|渡辺|渡邊|山本|中村|小林|加藤|吉田|山田|佐々木|山口|松本|\
    井上|木村|斎藤|斉藤|清水|山崎|池田|橋本|阿部|石川|山下|中島|石井|小川|前田|岡田|長谷川|藤田|後藤|近藤|村上|遠藤|青木|坂本|福田|太田|西村|藤井|金子|岡本|藤原";
const KOREAN_SURNAMES: &str = "김이박최정강조윤장임한오서신권황안송전홍유고문양손배백허남심노하";
const MAX_BYTES: usize = "長谷川 さくら".len();

/// Returns whether a value is a common surname with a given name.
pub(crate) fn is_name(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && !value.is_ascii()
        && (is_chinese(value) || is_korean(value) || has_long_surname(value))
}

fn is_han(sign: char) -> bool {
    matches!(sign, '\u{4e00}'..='\u{9fff}')
}

fn is_chinese(value: &str) -> bool {
    matches!(value.chars().count(), 2 | 3)
        && value.chars().all(is_han)
        && value.starts_with(|first| CHINESE_SURNAMES.contains(first))
}

fn is_korean(value: &str) -> bool {
    value.chars().count() == 3
        && value.chars().all(|sign| matches!(sign, '가'..='힣'))
        && value.starts_with(|first| KOREAN_SURNAMES.contains(first))
}

fn has_long_surname(value: &str) -> bool {
    let Some(given) = LONG_SURNAMES.split('|').find_map(|surname| value.strip_prefix(surname)) else {
        return false;
    };
    let given = given.trim_start();
    // Firms are named after their founders: `山田商店`.
    let is_firm = ["商店", "商事", "工業", "建設", "電機", "製作所", "工務店", "医院"].contains(&given);
    (1..=3).contains(&given.chars().count())
        && given.chars().all(|sign| is_han(sign) || matches!(sign, 'ぁ'..='ゖ'))
        && !is_firm
}
