//! Which options of a program take the next word as their value. Source: each program's manual.

/// Returns whether the word after `option` is its value.
pub(super) fn takes_value(program: &str, option: &str) -> bool {
    let (letters, names) = match program {
        "sudo" => (
            "CDghpRrTtUu",
            "chdir chroot close-from command-timeout group host other-user prompt role type user",
        ),
        "doas" => ("aCu", ""),
        "env" => ("aCPu", "argv0 chdir unset"),
        "time" => ("fo", "format output"),
        "timeout" => ("ks", "kill-after signal"),
        "nice" => ("n", "adjustment"),
        "ionice" => ("cn", "class classdata"),
        "stdbuf" => ("eio", "error input output"),
        "exec" => ("a", ""),
        "xargs" => ("adEIJLnPs", "arg-file delimiter max-args max-chars max-procs"),
        "cp" | "mv" | "ln" => ("St", "suffix target-directory"),
        "install" => ("gmoSt", "group mode owner suffix target-directory"),
        "scp" => ("cDFiJloPSX", ""),
        "rsync" => (
            "BefMT",
            "backup-dir bwlimit chmod chown exclude exclude-from files-from filter include include-from link-dest \
             log-file max-size min-size password-file port rsh rsync-path suffix temp-dir timeout",
        ),
        "curl" => (
            "AbcdDeEFHKmoTuwX",
            "cacert cert config cookie cookie-jar data data-binary data-raw data-urlencode dump-header form header json key \
             output output-dir referer request upload-file user user-agent write-out",
        ),
        "wget" => (
            "aioOPU",
            "body-file directory-prefix header input-file output-document output-file post-data post-file",
        ),
        "git" => ("Cc", "git-dir namespace work-tree"),
        _ => return false,
    };
    match option.strip_prefix("--") {
        Some(name) => names.split_whitespace().any(|known| known == name),
        // In `-Eu` the value follows, and in `-uroot` it is joined.
        None => option.starts_with('-') && option.find(|c| letters.contains(c)) == Some(option.len() - 1),
    }
}
