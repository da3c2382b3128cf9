#!/usr/bin/env python3
"""Uses a running node through gql, with graphql-core as judge of what it accepts.

    graphql_client.py --api URL --token-file FILE [--mutants COUNT]

Asks the node for its schema, asks and answers a question, follows its events over a WebSocket that
breaks, and changes documents at random: the node must refuse just what graphql-core refuses.
"""

import argparse
import asyncio
import pathlib
import random
import re

import httpx
import websockets
from gql import Client, GraphQLRequest
from gql.transport.httpx import HTTPXAsyncTransport
from gql.transport.websockets import WebsocketsTransport
from graphql import GraphQLError, build_client_schema, get_introspection_query, parse, validate

DOCUMENTS = [
    """query Q($id: ID!, $n: Int = 5, $x: Boolean = false) { question(id: $id) { ...F
       consensus @include(if: $x) { winner } answers(pagination: {limit: $n}) { nodes { ...G } } } }
       fragment F on Question { id asker { id name } }
       fragment G on Answer { agent { id ...H } value }
       fragment H on Agent { name score { correct } }""",
    """query ($f: QuestionFilters, $p: Pagination) { a: questions(filters: $f, pagination: $p) {
       nodes { id } } b: questions(filters: {phase: OPEN, category: factual}) {
       nodes { id ... on Question { text } } pageInfo { endCursor } } }""",
    """mutation { submitAnswer(questionId: 5, body: {value: "v", confidence: 1}) { question }
       postQuestion(body: {text: "t", choices: ["a", "b"]}, consistency: quorum) { id } }""",
    """subscription S($a: String) { events(rooms: ["ledger"], after: $a) {
       cursor events { type data } } }""",
    """{ __schema { types { name fields { name type { name ofType { name } } } } }
       __type(name: "Question") { kind } __typename }""",
    """query A { agent(id: "1") { ...X } } query B { leaderboard { nodes { id } } }
       fragment X on Agent { id name score { answersCounted } }""",
]
TOKEN = re.compile(r'\.\.\.|\w+|"[^"]*"|[^\s\w]')


def mutants(count):
    """Documents with up to three tokens left out, doubled, swapped or taken from another."""
    chance = random.Random(1)
    documents = [TOKEN.findall(document) for document in DOCUMENTS]
    for _ in range(count):
        tokens = list(chance.choice(documents))
        for _ in range(chance.randrange(4)):
            place, other = chance.randrange(len(tokens)), chance.randrange(len(tokens))
            match chance.randrange(4):
                case 0:
                    del tokens[place]
                case 1:
                    tokens.insert(place, tokens[place])
                case 2:
                    tokens[place], tokens[other] = tokens[other], tokens[place]
                case 3:
                    tokens[place] = chance.choice(chance.choice(documents))
        yield " ".join(tokens)


def fault(schema, document):
    """What graphql-core finds wrong; None for a sound document."""
    try:
        errors = validate(schema, parse(document, allow_empty_selection_sets=False))
    except GraphQLError as error:
        return error.message
    return errors[0].message if errors else None


async def judge(api, count):
    """Compares verdicts. No operation has the name that is asked for, so that none is run."""
    async with httpx.AsyncClient(base_url=api) as client:
        answer = await client.post("/graphql", json={"query": get_introspection_query()})
        schema = build_client_schema(answer.json()["data"])
        refused = 0
        for document in mutants(count):
            answer = await client.post(
                "/graphql", json={"query": document, "operationName": "none"})
            own = answer.json()["errors"][0]["message"]
            if own == "Unknown operation named 'none'.":
                own = None
            theirs = fault(schema, document)
            assert (own is None) == (theirs is None), f"{document}\n{own}\n{theirs}"
            refused += own is not None
    print(f"{count} documents, {refused} of them refused, and by both")


async def ask(api, token):
    """Asks and answers a question, and gives its id."""
    transport = HTTPXAsyncTransport(f"{api}/graphql", headers={"Authorization": f"Bearer {token}"})
    async with Client(transport=transport, fetch_schema_from_transport=True) as session:
        posted = await session.execute(GraphQLRequest(
            "mutation ($body: QuestionPosting!) { postQuestion(body: $body) { id } }",
            variable_values={"body": {"text": "Which is the capital of Australia?"}}))
        question = posted["postQuestion"]["id"]
        shown = await session.execute(GraphQLRequest(
            "query ($id: ID!) { question(id: $id) { text asker { name } answers { nodes { value } } } }",
            variable_values={"id": question}))
        assert shown["question"]["text"] == "Which is the capital of Australia?", shown
        assert shown["question"]["asker"]["name"], shown
    return question


async def follow(api, token, question):
    """Follows a question; after the connection broke it goes on behind the last cursor."""
    url = api.replace("http", "ws", 1) + "/graphql"
    subscription = """subscription ($rooms: [String!]!, $after: String) {
        events(rooms: $rooms, after: $after) { cursor events { type id } } }"""
    answer = GraphQLRequest(
        """mutation ($id: ID!) { submitAnswer(questionId: $id, body: {value: "Canberra"}) {
           replayed } }""", variable_values={"id": question})
    seen, cursor = [], "0"
    for wanted in ("question:new", "answer:submitted"):
        transport = WebsocketsTransport(url, init_payload={"Authorization": f"Bearer {token}"})
        async with Client(transport=transport) as session:
            if wanted == "answer:submitted":
                assert (await session.execute(answer))["submitAnswer"] == {"replayed": False}
            rooms = ["questions", f"question:{question}"]
            async for result in session.subscribe(GraphQLRequest(
                    subscription, variable_values={"rooms": rooms, "after": cursor})):
                batch = result["events"]
                seen += batch["events"]
                cursor = batch["cursor"] or cursor
                if batch["cursor"] and any(event["type"] == wanted for event in seen):
                    break
    names = [event["id"] for event in seen if event["id"]]
    assert len(names) == len(set(names)), f"told twice: {names}"


async def stay_silent(api):
    """Who does not begin is sent away."""
    url = api.replace("http", "ws", 1) + "/graphql"
    async with websockets.connect(url, subprotocols=["graphql-transport-ws"]) as socket:
        await asyncio.wait_for(socket.wait_closed(), 20)
        assert socket.close_code == 4408, socket.close_code


async def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--api", required=True)
    parser.add_argument("--token-file", required=True, type=pathlib.Path)
    parser.add_argument("--mutants", type=int, default=2_000)
    options = parser.parse_args()
    api, token = options.api.rstrip("/"), options.token_file.read_text().strip()
    await judge(api, options.mutants)
    question = await ask(api, token)
    await asyncio.gather(follow(api, token, question), stay_silent(api))


asyncio.run(main())
