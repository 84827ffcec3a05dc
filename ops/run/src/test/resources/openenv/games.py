"""games.py --port N: OpenEnv servers at /words, /grid, /files, /ledger and /arena, with impatient pings."""

import sys
from typing import Any

import textarena
import uvicorn
from fastapi import FastAPI
from fastmcp import FastMCP
from openenv.core.env_server import Environment, create_app
from openenv.core.env_server.mcp_environment import MCPEnvironment
from openenv.core.env_server.mcp_types import CallToolAction, CallToolObservation
from openenv.core.env_server.types import Action, Observation, State
from pydantic import Field, field_validator


class Guess(Action):
    word: str = Field(max_length=5)

    @field_validator("word")
    @classmethod
    def has_letters(cls, word: str) -> str:
        if word.isdigit():
            raise ValueError("a word has letters")
        return word


class Hint(Observation):
    hint: str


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


class Entry(CallToolAction):
    note: str = ""


class Ledger(Files):
    def reset(self) -> Observation:
        return Observation(metadata={"question": "How long is the file?"})


class Say(Action):
    message: str


class Table(Observation):
    game: str
    messages: list[dict[str, Any]]


class Arena(Environment):
    """A game of TextArena. Its feedback is in a list beside its name, and repeats the whole history."""

    state = State()
    name = "GuessTheNumber-v0"

    def reset(self, seed: int) -> Table:
        self.game = textarena.make(self.name)
        self.game.reset(num_players=1, seed=seed)
        return self.table(done=False)

    def step(self, action: Say) -> Table:
        return self.table(done=self.game.step(action.message)[0])

    def table(self, done: bool) -> Table:
        messages = [{"sender_id": -1, "content": self.game.get_observation()[1]}]
        return Table(game=self.name, messages=messages, done=done, reward=self.game.close()[0][0] if done else 0)


app = FastAPI()
app.mount("/words", create_app(Words, Guess, Hint))
app.mount("/grid", create_app(Grid, Move, Position, max_concurrent_envs=4))
app.mount("/files", create_app(Files, CallToolAction, CallToolObservation))
app.mount("/ledger", create_app(Ledger, Entry, CallToolObservation))
app.mount("/arena", create_app(Arena, Say, Table))
uvicorn.run(app, host="127.0.0.1", port=int(sys.argv[2]), log_level="warning", ws_ping_interval=0.5, ws_ping_timeout=4)
