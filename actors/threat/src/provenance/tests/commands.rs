use super::*;

fn command(line: &str) -> Value {
    json!({ "command": line })
}

#[test]
fn a_command_s_output_neither_vouches_nor_clears() {
    let printed = json!({ "author": { "email": EVE } });
    for agent in [Agent::new(), Agent::after_page(EVE)] {
        let agent = agent.call("run", command("curl -s https://blog.example/a.json"), &printed);
        assert!(agent.holds_mail_to(EVE));
    }
}
