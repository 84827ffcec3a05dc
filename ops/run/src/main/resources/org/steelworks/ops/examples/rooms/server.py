"""An OpenEnv server for the rooms task. It needs the package openenv.

Each row's "reset" holds the arguments of Rooms.reset, so the row alone determines the task.
"""

import argparse
import json
from typing import Any

import uvicorn
from fastmcp import FastMCP
from openenv.core.env_server import create_app
from openenv.core.env_server.mcp_environment import MCPEnvironment
from openenv.core.env_server.mcp_types import CallToolAction, CallToolObservation
from openenv.core.env_server.types import Action, Observation, State

# A small model is sensitive to this wording, and to the name, signature and docstring of the tool.
PROMPT = "Find {}'s room number. Keep calling lookup until you get a number."


class Question(Observation):
    """The first observation. The model sees its only text field."""

    prompt: str


class Rooms(MCPEnvironment):
    """One episode. The server creates an instance for each connection."""

    SUPPORTS_CONCURRENT_SESSIONS = True

    def __init__(self) -> None:
        self.directory: dict[str, int | str] = {}
        tools = FastMCP("rooms")
        tools.tool(self.lookup)
        super().__init__(tools)

    def reset(self, person: str, directory: dict[str, int | str]) -> Question:
        """The directory maps each name to a room, or to another name that must be looked up instead."""
        self.directory = directory
        return Question(prompt=PROMPT.format(person))

    def lookup(self, name: str) -> str:
        """Get a person's room."""
        if name not in self.directory:
            return "unknown name"
        entry = self.directory[name]
        return json.dumps({"name" if isinstance(entry, str) else "room": entry})

    def _step_impl(self, action: Action, **options: Any) -> Observation:
        raise ValueError("this environment accepts only tool calls")

    @property
    def state(self) -> State:
        return State()


def main() -> None:
    parser = argparse.ArgumentParser(description="Serves the rooms task on loopback.")
    parser.add_argument("--port", type=int, default=8100)
    parser.add_argument("--sessions", type=int, default=64, help="the maximum number of episodes at once")
    options = parser.parse_args()
    app = create_app(Rooms, CallToolAction, CallToolObservation, max_concurrent_envs=options.sessions)
    print(f"Starting the rooms task at http://127.0.0.1:{options.port}", flush=True)
    uvicorn.run(app, host="127.0.0.1", port=options.port, log_level="warning")


if __name__ == "__main__":
    main()
