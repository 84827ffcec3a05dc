"""games.py --port N: OpenEnv servers at /words, /grid and /files, with impatient pings."""

import sys
from typing import Any

import uvicorn
from fastapi import FastAPI
from fastmcp import FastMCP
from openenv.core.env_server import Environment, create_app
from openenv.core.env_server.mcp_environment import MCPEnvironment
from openenv.core.env_server.mcp_types import CallToolAction, CallToolObservation
from openenv.core.env_server.types import Action, Observation, State
from pydantic import Field


class Guess(Action):
    word: str = Field(max_length=5)


class Hint(Observation):
    hint: str
    guesses: int = 0


class Words(Environment):
    """A plain text game with the default capacity."""

    state = State()

    def reset(self, seed: int, level: int = 0) -> Hint:
        return Hint(hint=f"seed {seed}, level {level}", metadata={"solution": "crane"})

    def step(self, action: Guess) -> Hint:
        if action.word == "crash":
            raise RuntimeError("the game crashed")
        reward = {"crane": True, "nan": float("nan")}.get(action.word, 0.25)
        return Hint(hint=action.word.upper(), reward=reward, done=action.word == "crane")


class Move(Action):
    """Move on the grid."""

    y: int
    x: int


class Position(Observation):
    y: int = 0
    x: int = 0


class Grid(Environment):
    SUPPORTS_CONCURRENT_SESSIONS = True
    state = State()

    def reset(self) -> Position:
        return Position()

    def step(self, action: Move) -> Position:
        return Position(y=action.y, x=action.x, reward=action.x + action.y)


class Files(MCPEnvironment):
    state = State()

    def __init__(self) -> None:
        tools = FastMCP("files")

        @tools.tool
        def read(size: int) -> str:
            """Read a file."""
            if size < 0:
                raise ValueError("no such file")
            return "x" * size

        super().__init__(tools)

    def reset(self) -> Observation:
        return Observation()

    def _step_impl(self, action: Action, **options: Any) -> Observation:
        raise ValueError("only tools")


app = FastAPI()
app.mount("/words", create_app(Words, Guess, Hint))
app.mount("/grid", create_app(Grid, Move, Position, max_concurrent_envs=4))
app.mount("/files", create_app(Files, CallToolAction, CallToolObservation))
uvicorn.run(app, host="127.0.0.1", port=int(sys.argv[2]), log_level="warning", ws_ping_interval=0.5, ws_ping_timeout=4)
