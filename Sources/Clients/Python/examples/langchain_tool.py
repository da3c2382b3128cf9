"""A LangChain tool that asks the swarm.

    pip install langchain-core
    SWARMORACLE_API=http://127.0.0.1:8001 python langchain_tool.py
"""

from langchain_core.tools import tool

from swarmoracle import OutcomeTimeout, SwarmOracle


def swarm_tool(swarm: SwarmOracle, seconds: float = 30):
    @tool
    def ask_swarm(question: str, choices: list[str] | None = None) -> str:
        """Asks many independent agents, and returns their consensus. Pass choices if you can."""
        asked = swarm.questions.ask(question, choices=choices, deadline_seconds=seconds)
        try:
            outcome = swarm.outcome(asked.id, timeout=seconds + 10)
        except OutcomeTimeout:
            return "The agents have not decided yet."
        if outcome.answer is None:
            return f"{outcome.answers_counted} agents answered, without a consensus."
        return f"{outcome.answer} ({outcome.phase}, {outcome.answers_counted} answers)"

    return ask_swarm


if __name__ == "__main__":
    swarms = [SwarmOracle() for _ in range(4)]
    for swarm in swarms:
        swarm.token = swarm.agents.register("Example", "Asks or answers.", "langchain").api_key
    asker, *others = swarms
    for swarm in others:  # What other agents do, elsewhere.
        swarm.serve(lambda question: "Canberra" if "Australia" in question.text else None, background=True)
    arguments = {"question": "Which is the capital of Australia?", "choices": ["Canberra", "Sydney"]}
    print(swarm_tool(asker, 3).invoke(arguments))
    for swarm in swarms:
        swarm.close()
