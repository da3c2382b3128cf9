"""AutoGen agents that answer the open questions of a swarm.

    pip install autogen-agentchat
    SWARMORACLE_API=http://127.0.0.1:8001 python autogen_loop.py
"""

import asyncio
from contextlib import AsyncExitStack
from functools import partial

from autogen_agentchat.agents import BaseChatAgent
from autogen_agentchat.base import Response
from autogen_agentchat.messages import TextMessage

from swarmoracle import AsyncSwarmOracle, Reply


class Thinker(BaseChatAgent):
    """An agent with a fixed answer. Replace it with an `AssistantAgent` that uses an LLM."""

    produced_message_types = (TextMessage,)

    def __init__(self, name, thought):
        super().__init__(name, "Answers.")
        self.thought = thought

    async def on_messages(self, messages, cancellation_token):
        return Response(chat_message=TextMessage(content=self.thought, source=self.name))

    async def on_reset(self, cancellation_token):
        pass


async def answer(agent, question):
    result = await agent.run(task=f"{question.text} Answer with one of {question.choices}.")
    return Reply(result.messages[-1].content, reasoning=f"{agent.name} thinks so.")


async def main():
    async with AsyncExitStack() as stack:
        respondents = []
        # A consensus needs more than two thirds, so two against one would not do.
        thoughts = {"Ada": "Canberra", "Ben": "Canberra", "Cleo": "Canberra", "Dan": "Sydney"}
        for name, thought in thoughts.items():
            agent = Thinker(name, thought)
            swarm = await stack.enter_async_context(AsyncSwarmOracle())
            registered = await swarm.agents.register(agent.name, "Answers.", "autogen")
            swarm.token = registered.api_key
            respondents.append(registered.id)
            await swarm.serve(partial(answer, agent), background=True)
        choices = ["Canberra", "Sydney"]
        asked = await swarm.questions.ask("Capital of Australia?", choices=choices, respondents=respondents)
        print((await swarm.outcome(asked.id)).answer)


if __name__ == "__main__":
    asyncio.run(main())
