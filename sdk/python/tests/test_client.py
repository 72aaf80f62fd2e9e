"""The client against a stub of the Host."""

import asyncio
import socket
import ssl
import time
from base64 import b32hexdecode

import pytest
from stub import API_KEY, Pki, refusal, soon

from aesp import AespError, Client, Retry, sync

QUICK = Retry(attempts=4, base=0.005, longest=0.2)


def client(pki, *nodes, **options):
    return Client(*(node.url for node in nodes), **{"ca": pki.ca, "api_key": API_KEY, "retry": QUICK, **options})


def busy():
    return refusal("SERVICE_UNAVAILABLE", retry_after_ms=20)


async def test_a_call_is_repeated_under_one_invocation_id(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        session = await agent.session(60)
        node.refusals["invoke"].extend([busy(), busy()])
        result = await session.call("echo", {"a": 1})
        assert (result.content, result.event_id, result.replayed) == ({"a": 1}, "evt", False)
        assert [invocation for _, invocation in node.heard["invoke"]] == [result.invocation_id] * 3
        again = await session.call("echo", {"a": 1}, invocation_id=result.invocation_id)
        assert again.replayed


async def test_an_invocation_id_begins_with_the_time(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        result = await (await agent.session(60)).call("echo", {})
    prefix, digits = result.invocation_id.split("_")
    assert (prefix, len(digits), digits.lower()) == ("ivk", 26, digits)
    milliseconds = int.from_bytes(b32hexdecode(digits.upper() + "======")[:6], "big")
    assert abs(milliseconds / 1000 - time.time()) < 60


async def test_refusals_arrive_whole_and_are_not_repeated(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        session = await agent.resume("ses_1")
        denied = refusal("AUTHORIZATION_DENIED", "not you", remediation_steps=["ask"], decision_id="dec_1", correlation_id="cor_1")
        node.refusals["invoke"].append(denied)
        with pytest.raises(AespError) as caught:
            await session.call("echo")
        error = caught.value
        assert (error.code, error.message, error.next_step) == ("AUTHORIZATION_DENIED", "not you", "ask")
        assert (error.decision_id, error.correlation_id, error.retry_after) == ("dec_1", "cor_1", None)
        assert len(node.heard["invoke"]) == 1

        node.refusals["invoke"].extend([busy()] * 4)
        with pytest.raises(AespError, match="SERVICE_UNAVAILABLE") as caught:
            await session.call("echo")
        assert caught.value.retry_after == 0.02
        assert caught.value.next_step.endswith(node.heard["invoke"][-1][1]), "it names the id to repeat"
        assert len(node.heard["invoke"]) == 5, "attempts are bounded"

        limited = refusal("RATE_LIMIT_EXCEEDED")
        for first, named in [(busy(), "mine"), (limited, None)]:
            node.refusals["invoke"].extend([first, limited, limited, limited])
            with pytest.raises(AespError, match="RATE_LIMIT_EXCEEDED") as caught:
                await session.call("echo", invocation_id="mine")
            assert caught.value.details.get("invocation_id") == named

        failed = await session.call("broken")
        assert str(failed.failure) == "NO_DISK: full"
        with pytest.raises(type(failed.failure)):
            _ = failed.content


async def test_many_calls_at_once_log_in_once(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        session = await agent.resume("ses_1")
        await asyncio.gather(*(session.call("echo", {"n": n}) for n in range(50)))
        assert len(node.heard["login"]) == 1
        assert {token for token, _ in node.heard["invoke"]} == {"Bearer login-1"}


async def test_tokens_are_renewed_ahead_of_their_end_and_after_a_refusal(pki, nodes):
    (node,) = await nodes()
    # Three quarters of nothing have passed at once, so that every request finds its token due.
    node.token_life = 0
    async with client(pki, node) as agent:
        session = await agent.resume("ses_1")
        node.token_life = 3600
        await session.call("echo")
        assert node.heard["refresh"] == [("", "refresh-login-1")]
        # Revoked, together with the refresh token: the API key still opens.
        node.valid_tokens.clear()
        node.refusals["refresh"].append(refusal("INVALID_CREDENTIALS"))
        await session.call("echo")
        assert len(node.heard["login"]) == 2


async def test_those_who_wait_for_one_login_share_its_failure(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node, api_key="aesp_wrong") as agent:
        for outcome in await asyncio.gather(*(agent.resume("ses_1") for _ in range(20)), return_exceptions=True):
            assert isinstance(outcome, AespError)
            assert outcome.code == "INVALID_CREDENTIALS"
        assert len(node.heard["login"]) == 1


async def test_another_node_takes_over(pki, nodes):
    first, second = await nodes(2)
    for node in (first, second):
        node.valid_tokens.add("static")
    async with client(pki, first, second, api_key=None, token="static") as agent:
        session = await agent.resume("ses_1")
        await session.call("echo")
        # It says that it can't: the next attempt goes elsewhere and stays there.
        first.refusals["invoke"].append(busy())
        await session.call("echo")
        await session.call("echo")
        assert (len(first.heard["invoke"]), len(second.heard["invoke"])) == (2, 2)
        await second.kill()
        await session.call("echo")
        assert len(first.heard["invoke"]) == 3


async def test_a_node_of_another_authority_is_not_trusted(pki, nodes, tmp_path_factory):
    (node,) = await nodes()
    async with client(Pki(tmp_path_factory.mktemp("other")), node) as agent:
        with pytest.raises(AespError) as caught:
            await agent.session()
        assert caught.value.code == "CERTIFICATE_INVALID"
        assert not node.heard["login"], "the key must not reach it"


async def test_a_certificate_that_the_host_does_not_accept_is_said_so(pki, tmp_path_factory):
    # Neither gRPC's own server nor asyncio's says why it closes; the Host does, as OpenSSL does on a socket.
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=pki.ca)
    context.verify_mode = ssl.CERT_REQUIRED
    pki.authority.issue_cert("127.0.0.1").configure_cert(context)
    other = Pki(tmp_path_factory.mktemp("other"))

    def refuse_one(listener):
        with pytest.raises(ssl.SSLError), context.wrap_socket(listener.accept()[0], server_side=True):
            pass

    with socket.create_server(("127.0.0.1", 0)) as listener:
        refusing = asyncio.create_task(asyncio.to_thread(refuse_one, listener))
        url = f"https://127.0.0.1:{listener.getsockname()[1]}"
        async with Client(url, ca=pki.ca, certificate=other.certificate, key=other.key) as agent:
            with pytest.raises(AespError) as caught:
                await agent.session()
        await refusing
    assert caught.value.code == "CERTIFICATE_INVALID"
    assert "client certificate" in caught.value.next_step


async def test_streams_have_chunks_and_one_end(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        session = await agent.resume("ses_1")
        node.refusals["invoke_stream"].append(busy())
        stream = session.stream("count", {"to": 3})
        assert [chunk async for chunk in stream] == [0, 1, 2]
        assert stream.result.content == {"to": 3}

        torn = session.stream("torn")
        with pytest.raises(AespError, match=r"before its end .*only with the invocation id"):
            _ = [chunk async for chunk in torn]
        with pytest.raises(AespError, match="not ended"):
            _ = torn.result

        node.refusals["invoke_stream"].append(refusal("AUTHORIZATION_DENIED"))
        with pytest.raises(AespError, match="AUTHORIZATION_DENIED"):
            await anext(session.stream("count"))


async def test_a_session_that_is_entered_is_closed(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        async with agent.session() as session:
            assert [tool.name for tool in await session.tools()] == ["a", "b", "c"]
        assert [closed for _, closed in node.heard["destroy_session"]] == ["ses_new"]


async def test_what_failed_first_is_raised(pki, nodes):
    (node,) = await nodes()
    async with client(pki, node) as agent:
        with pytest.raises(ZeroDivisionError):
            async with agent.session():
                node.refusals["destroy_session"].append(refusal("INTERNAL_ERROR"))
                _ = 1 / 0


async def test_a_call_that_is_not_answered_ends_in_time(pki, nodes, monkeypatch):
    (node,) = await nodes()
    monkeypatch.setattr("aesp._session.GRACE", 0.05)
    async with client(pki, node) as agent:
        session = await agent.resume("ses_1")
        with pytest.raises(AespError, match="same invocation id") as caught:
            await soon(session.call("hangs", timeout=0.05))
        assert caught.value.code == "DEADLINE_EXCEEDED"


@pytest.mark.parametrize("wrong", ["http://localhost:9443", "", "https://", "https://a/b", "user@host:1", "a b", "a:b"])
def test_plaintext_and_nonsense_are_refused(pki, wrong):
    with pytest.raises(AespError, match="https://host:port"):
        Client(wrong, ca=pki.ca, api_key="k")


def test_what_is_missing_is_said(pki, monkeypatch):
    for variable in ("AESP_CA", "AESP_ENDPOINT", "AESP_API_KEY", "AESP_CLIENT_CERT", "AESP_CLIENT_KEY"):
        monkeypatch.delenv(variable, raising=False)
    for given, said in [
        ({"api_key": "k"}, "AESP_CA"),
        ({"ca": pki.ca}, "AESP_API_KEY"),
        ({"ca": pki.ca, "api_key": "k", "token": "t"}, "one of them"),
        ({"ca": pki.key, "api_key": "k"}, "PEM"),
        ({"ca": pki.ca, "certificate": pki.certificate}, "both"),
        ({"ca": pki.ca, "certificate": pki.certificate, "key": pki.ca}, "own key"),
    ]:
        with pytest.raises(AespError, match=said):
            Client("localhost", **given)
    monkeypatch.setenv("AESP_CA", str(pki.ca))
    monkeypatch.setenv("AESP_ENDPOINT", "https://a:1,b")
    monkeypatch.setenv("AESP_API_KEY", "k")
    assert Client()._pool.size == 2


async def test_a_program_without_a_loop_blocks(pki, nodes):
    (node,) = await nodes()

    def program():
        with sync.Client(node.url, ca=pki.ca, api_key=API_KEY) as agent, agent.session() as session:
            assert session.call("echo", {"a": 1}).content == {"a": 1}
            stream = session.stream("count", {"to": 3})
            assert list(stream) == [0, 1, 2]
            assert stream.result.content == {"to": 3}
            with pytest.raises(AespError, match="SCHEMA_VIOLATION"):
                session.call("refused")

    # Several threads share the client's loop, beside the one that the stub runs on.
    await asyncio.gather(asyncio.to_thread(program), asyncio.to_thread(program))


async def test_a_renewed_certificate_is_shown_once_its_key_is_there(pki, nodes, monkeypatch):
    monkeypatch.setattr("aesp._tls.LOOK", 0)
    (node,) = await nodes(certificates=True)
    async with Client(node.url, **pki.identity) as agent:
        session = await agent.resume("ses_1")
        old = pki.key.read_bytes()
        pki.renew("renewed.example")
        for key, shown in ((old, b"worker-1.example"), (pki.key.read_bytes(), b"renewed.example")):
            pki.key.write_bytes(key)
            await session.call("echo")
            assert node.shown == [shown]


def test_an_error_keeps_its_details_and_survives_an_unknown_code():
    required = refusal("CONNECTION_REQUIRED", details={"url": "https://host.example/connect/a"})
    error = AespError.from_details(required)
    assert (error.code, error.is_retryable, error.details) == ("CONNECTION_REQUIRED", False, {"url": "https://host.example/connect/a"})
    required.code = 9_999
    assert AespError.from_details(required).code == "INTERNAL_ERROR"
