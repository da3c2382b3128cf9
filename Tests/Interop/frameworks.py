"""Calls a node's MCP tools through the adapters of agent frameworks, as their agents would.

    frameworks.py URL

Each adapter is a context manager that yields `call(tool, arguments)`, which returns what a model
would be shown and raises when the tool fails. All timeouts are the frameworks' defaults.
"""

import asyncio
import json
import re
import sys
import traceback
import urllib.request
from contextlib import asynccontextmanager
from functools import partial

import agents
import jsonschema
import pydantic_ai
import tested_swarm
from agents.mcp import MCPServerStreamableHttp
from agents.tool_context import ToolContext
from autogen_core import CancellationToken
from autogen_ext.tools.mcp import StreamableHttpServerParams, mcp_server_tools
from langchain_core.utils.function_calling import convert_to_openai_tool
from langchain_mcp_adapters.client import MultiServerMCPClient
from pydantic_ai.mcp import MCPToolset
from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart, ToolReturnPart
from pydantic_ai.models.function import FunctionModel

UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def as_strict_model(schema, arguments):
    """The arguments as a model sends them in strict mode: every required member, null if unused."""
    arguments = {**dict.fromkeys(schema.get("required", [])), **arguments}
    jsonschema.validate(arguments, schema)
    return arguments


@asynccontextmanager
async def langchain(url, headers, strict=False):
    client = MultiServerMCPClient({"swarm": {"transport": "streamable_http", "url": url, "headers": headers}})
    tools = {tool.name: tool for tool in await client.get_tools()}

    async def call(name, arguments):
        if strict:
            schema = convert_to_openai_tool(tools[name], strict=True)["function"]["parameters"]
            arguments = as_strict_model(schema, arguments)
        message = await tools[name].ainvoke({"type": "tool_call", "id": "1", "name": name, "args": arguments})
        assert message.status == "success", message.content
        return str(message.content)

    yield call


@asynccontextmanager
async def openai_agents(url, headers, strict=False):
    async with MCPServerStreamableHttp({"url": url, "headers": headers}) as server:
        config = {"convert_schemas_to_strict": strict, "failure_error_function": None}
        agent = agents.Agent(name="test", mcp_servers=[server], mcp_config=config)
        tools = {tool.name: tool for tool in await agent.get_all_tools(agents.RunContextWrapper(None))}
        # The adapter silently falls back to the original schema when it cannot convert one.
        lax = [name for name, tool in tools.items() if not tool.strict_json_schema]
        assert not (strict and lax), f"not convertible to strict schemas: {lax}"

        async def call(name, arguments):
            if strict:
                arguments = as_strict_model(tools[name].params_json_schema, arguments)
            text = json.dumps(arguments)
            context = ToolContext(None, tool_name=name, tool_call_id="1", tool_arguments=text)
            return str(await tools[name].on_invoke_tool(context, text))

        yield call


@asynccontextmanager
async def autogen(url, headers):
    tools = {tool.name: tool for tool in await mcp_server_tools(StreamableHttpServerParams(url=url, headers=headers))}
    # An agent sends the schemas of all tools to its model.
    assert all(tool.schema["parameters"] for tool in tools.values())

    async def call(name, arguments):
        return tools[name].return_value_as_string(await tools[name].run_json(arguments, CancellationToken()))

    yield call


@asynccontextmanager
async def pydantic(url, headers):
    async with MCPToolset(url, headers=headers) as toolset:

        async def call(name, arguments):
            def model(messages, _):
                if len(messages) == 1:
                    return ModelResponse([ToolCallPart(name, arguments)])
                result = messages[-1].parts[0]
                assert isinstance(result, ToolReturnPart), result
                return ModelResponse([TextPart(result.model_response_str())])

            return (await pydantic_ai.Agent(FunctionModel(model), toolsets=[toolset]).run("Go.")).output

        yield call


ADAPTERS = {
    "LangChain": langchain,
    "LangChain, strict": partial(langchain, strict=True),
    "OpenAI Agents": openai_agents,
    "OpenAI Agents, strict": partial(openai_agents, strict=True),
    "AutoGen": autogen,
    "Pydantic AI": pydantic,
}


def http(api, path, body=None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(tested_swarm.url(api, path), data, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return json.load(response)


async def use(api, name, call):
    """Checks effects over HTTP too, because some adapters return a tool's error as ordinary text."""
    await call("remember", {"text": "Ann likes green tea."})
    assert "Ann likes green tea." in (recalled := await call("recall", {"query": "tea"})), recalled

    text = f"Which is the capital of Australia? ({name})"
    asked = await call("ask", {"text": text, "minimumAnswers": 1, "closeAfterAnswers": 1, "deadlineSeconds": 600})
    assert (match := UUID.search(asked)), asked
    question = match[0]
    assert http(api, f"/v1/questions/{question}")["text"] == text

    # Nobody has answered, so this waits for the tool's whole default, which the adapter must outlast.
    assert "open" in (waited := await call("await_outcome", {"question": question})).lower(), waited

    answered = await call("answer", {"question": question, "value": "Canberra", "confidence": 0.9})
    answers = http(api, f"/v1/questions/{question}/answers")["answers"]
    assert [answer["value"] for answer in answers] == ["Canberra"], answered
    for _ in range(10):
        is_settled = http(api, f"/v1/questions/{question}")["settled"]
        outcome = await call("await_outcome", {"question": question})
        if is_settled:
            break
    assert is_settled and "Canberra" in outcome, outcome


async def main(api):
    agents.set_tracing_disabled(True)
    failures = 0
    for name, adapter in ADAPTERS.items():
        key = http(api, "/v1/agents/register", {"name": name, "description": "", "platform": "custom"})["apiKey"]
        try:
            async with adapter(tested_swarm.url(api, "/mcp"), {"Authorization": f"Bearer {key}"}) as call:
                await use(api, name, call)
            print(f"passed: {name}", flush=True)
        except Exception:
            failures += 1
            print(f"failed: {name}\n{traceback.format_exc()}", flush=True)
    return failures


if __name__ == "__main__":
    sys.exit(asyncio.run(main(sys.argv[1])))
