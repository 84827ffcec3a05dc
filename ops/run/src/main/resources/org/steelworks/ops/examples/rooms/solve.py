"""Lets a model on steel serve solve one held-out task. It needs the packages openai and openenv.

The exit code is 0 if the answer is right, and otherwise 1.
"""

import argparse
import json
import os
import re
import sys
from pathlib import Path
from typing import Any

from openai import OpenAI
from openenv.core import GenericEnvClient

TURNS = 4


def call_tool(environment: Any, name: str, arguments: str) -> str:
    try:
        action = {"type": "call_tool", "tool_name": name, "arguments": dict(json.loads(arguments))}
    except (TypeError, ValueError):
        return f"The arguments of '{name}' must be a JSON object."
    reply = environment.step(action).observation
    return reply["error"]["message"] if reply["error"] else reply["result"]["content"][0]["text"]


def solve(client: OpenAI, environment: Any, row: dict[str, Any]) -> str:
    """Plays one episode, and returns the model's answer."""
    messages: list[Any] = [{"role": "user", "content": environment.reset(**row["reset"]).observation["prompt"]}]
    tools: list[Any] = [
        {
            "type": "function",
            "function": {"name": tool["name"], "description": tool["description"], "parameters": tool["input_schema"]},
        }
        for tool in environment.step({"type": "list_tools"}).observation["tools"]
    ]
    model = client.models.list().data[0].id
    print("user:", messages[0]["content"])
    for _ in range(TURNS):
        turn = client.chat.completions.create(
            model=model, messages=messages, tools=tools, temperature=0, max_tokens=64
        ).choices[0]
        if not turn.message.tool_calls:
            print("model:", turn.message.content)
            return turn.message.content or ""
        messages.append(turn.message)
        for call in turn.message.tool_calls:
            result = call_tool(environment, call.function.name, call.function.arguments)
            print(f"model: {call.function.name}({call.function.arguments})\ntool: {result}")
            messages.append({"role": "tool", "tool_call_id": call.id, "content": result})
    return ""


def main() -> int:
    rows = [json.loads(line) for line in Path(__file__).with_name("held-out.jsonl").read_text().splitlines()]
    parser = argparse.ArgumentParser(description="Solves one held-out task through steel serve.")
    parser.add_argument("--server", default="http://127.0.0.1:8000/v1", help="the API of steel serve")
    parser.add_argument("--environment", default="http://127.0.0.1:8100", help="the URL of server.py")
    parser.add_argument("--row", type=int, default=len(rows), help="a line of held-out.jsonl; default: the last")
    options = parser.parse_args()
    if not 1 <= options.row <= len(rows):
        parser.error(f"--row must be from 1 to {len(rows)}")
    row = rows[options.row - 1]
    client = OpenAI(base_url=options.server, api_key=os.environ.get("STEEL_API_KEY", "none"))
    with GenericEnvClient(base_url=options.environment).sync() as environment:
        answer = solve(client, environment, row)
    is_right = set(re.findall("[0-9]+", answer)) == {str(row["answer"])}
    print(f"{'right' if is_right else 'wrong'}: the room is {row['answer']}")
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
