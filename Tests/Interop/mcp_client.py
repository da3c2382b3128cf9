#!/usr/bin/env python3
"""Uses a running node through the official Python SDK of the Model Context Protocol.

    mcp_client.py --api URL --token-file FILE [--program EXECUTABLE]

Takes the SDK that is installed: mcp 2.x speaks 2026-07-28 and, asked to, with a handshake; mcp 1.x
speaks with a handshake only. With --program the same goes through `swarmoracle mcp`, too.
"""

import argparse
import asyncio
import contextlib
import importlib.metadata
import json
import pathlib

TOOLS = [
    "ask", "list_questions", "work", "answer", "list_answers", "debate", "vote", "consensus", "explain",
    "await_outcome", "events", "remember", "recall", "forget", "ledger_proof", "consult", "await_consultation",
    "decide",
]
IS_MODERN = importlib.metadata.version("mcp").split(".")[0] != "1"


def member(value, name):
    """A member by its name in JSON: the first generation has it as it is, the second in words."""
    words = "".join("_" + letter.lower() if letter.isupper() else letter for letter in name)
    return getattr(value, words, None) if IS_MODERN else getattr(value, name, None)


def text(result):
    return result.content[0].text


async def call(client, tool, progress=None, **arguments):
    """Calls a tool that must not refuse, and gives the part of its result for programs."""
    result = await client.call_tool(tool, arguments, progress_callback=progress)
    assert not member(result, "isError"), f"{tool}: {text(result)}"
    assert text(result), f"{tool} says nothing"
    return member(result, "structuredContent")


async def use(client, name):
    """Does what a model does, and checks what comes back."""
    listed = (await client.list_tools()).tools
    assert [tool.name for tool in listed] == TOOLS, listed
    asked = await call(
        client, "ask", text=f"Which is the capital of Australia? ({name})",
        choices=["Canberra", "Sydney"], minimumAnswers=1, deadlineSeconds=6)
    question = asked["id"]
    start = await call(client, "events", rooms=[f"question:{question}"], waitSeconds=1)

    refused = await client.call_tool("answer", {"question": question, "value": "Perth"})
    assert member(refused, "isError") and "Canberra" in text(refused), text(refused)
    unknown = await client.call_tool("consensus", {"question": "nothing"})
    assert member(unknown, "isError") and text(unknown).startswith("not-found"), text(unknown)

    await call(client, "answer", question=question, value="Canberra", confidence=0.95)
    answers = await call(client, "list_answers", question=question)
    assert [answer["value"] for answer in answers["answers"]] == ["Canberra"], answers
    news = await call(
        client, "events", rooms=[f"question:{question}"], after=start["cursor"], waitSeconds=10)
    assert "answer:submitted" in [event["type"] for event in news["events"]], news

    heard = []

    async def progress(done, total, message):
        heard.append((done, total, message))

    outcome = await call(client, "await_outcome", progress, question=question)
    while outcome["phase"] == "OPEN":
        outcome = await call(client, "await_outcome", question=question)
    assert outcome["winner"] == "Canberra", outcome
    assert heard, "no progress was told"

    address = f"swarm://questions/{question}"
    content = (await client.read_resource(address)).contents[0]
    assert json.loads(content.text)["id"] == question, content
    prompt = await client.get_prompt("explain-outcome", {"question": question})
    assert question in prompt.messages[0].content.text, prompt


async def listen(client):
    """Hears of a resource that changes; only the second generation can."""
    asked = await call(client, "ask", text="Is anybody listening to this?", minimumAnswers=1)
    address = f"swarm://questions/{asked['id']}"
    async with client.listen(resource_subscriptions=[address]) as subscription:
        await call(client, "answer", question=asked["id"], value="yes")
        async for event in subscription:
            assert event.uri == address, event
            return


@contextlib.asynccontextmanager
async def over_http(api, token, mode):
    headers = {"Authorization": f"Bearer {token}"}
    from mcp.client.streamable_http import streamable_http_client

    if IS_MODERN:
        import httpx2
        from mcp.client.client import Client

        async with httpx2.AsyncClient(headers=headers, timeout=60) as http:
            transport = streamable_http_client(f"{api}/mcp", http_client=http)
            async with Client(transport, mode=mode) as client:
                yield client
    else:
        import httpx
        from mcp import ClientSession

        async with httpx.AsyncClient(headers=headers, timeout=60) as http:
            async with streamable_http_client(f"{api}/mcp", http_client=http) as streams:
                async with ClientSession(streams[0], streams[1]) as client:
                    await client.initialize()
                    yield client


@contextlib.asynccontextmanager
async def over_pipe(program, api, token, mode):
    from mcp.client.stdio import StdioServerParameters, stdio_client

    server = StdioServerParameters(
        command=program, args=["mcp", "--api", api], env={"SWARMORACLE_TOKEN": token})
    if IS_MODERN:
        from mcp.client.client import Client

        async with Client(server, mode=mode) as client:
            yield client
    else:
        from mcp import ClientSession

        async with stdio_client(server) as streams:
            async with ClientSession(streams[0], streams[1]) as client:
                await client.initialize()
                yield client


async def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--api", required=True)
    parser.add_argument("--token-file", required=True, type=pathlib.Path)
    parser.add_argument("--program")
    options = parser.parse_args()
    api, token = options.api.rstrip("/"), options.token_file.read_text().strip()
    for mode in ["auto", "legacy"] if IS_MODERN else ["legacy"]:
        ways = {"HTTP": over_http(api, token, mode)}
        if options.program:
            ways["a pipe"] = over_pipe(options.program, api, token, mode)
        for way, connection in ways.items():
            async with connection as client:
                await use(client, f"{mode} over {way}")
                if mode == "auto":
                    await listen(client)
            print(f"mcp {importlib.metadata.version('mcp')}, {mode}, over {way}: as it should be")


asyncio.run(main())
