#!/usr/bin/env python3
"""Checks a running `steel serve` with the official openai package.

    pip install openai jsonschema
    python tools/check_openai_client.py http://127.0.0.1:8000/v1 [--samples 200] [--no-tools]

It completes tool-call round trips, parses an answer into a Pydantic model, and validates sampled answers to five
schemas with the jsonschema package. The tool calls need a context of about 500 tokens. A failed check raises an error.
"""

import argparse
import json
import os
from typing import Any, Literal

import jsonschema
import openai
import pydantic

QUESTION: list[Any] = [{"role": "user", "content": "When is high tide in Bergen?"}]
PARAMETERS = {"type": "object", "properties": {"port": {"enum": ["Oslo", "Bergen"]}}, "required": ["port"]}
TOOLS: list[Any] = [{"type": "function", "function": {"name": "tide", "parameters": PARAMETERS}}]


class Port(pydantic.BaseModel):
    name: str = pydantic.Field(max_length=12)
    country: Literal["Norway", "Chile"]


class Tide(pydantic.BaseModel):
    port: Port
    hour: int | None = pydantic.Field(ge=0, le=23)


SCHEMAS: list[dict[str, Any]] = [
    Tide.model_json_schema(),
    {"type": "array", "items": {"type": "number", "exclusiveMinimum": 0, "maximum": 2.5}, "minItems": 1, "maxItems": 2},
    {"type": "object", "properties": {"note": {"type": "string"}, "safe": {"type": "boolean"}}, "required": ["safe"]},
    {"anyOf": [{"type": "string", "format": "date"}, {"type": "integer"}, {"enum": ["涨潮", None]}]},
    {"type": "object", "additionalProperties": {"type": "string", "minLength": 1, "maxLength": 3}},
]


def require(condition: bool, found: object) -> None:
    if not condition:
        raise SystemExit(f"unexpected answer: {found}")


def check_tools(client: Any, model: str) -> None:
    for choice in ("required", {"type": "function", "function": {"name": "tide"}}):
        request = {"model": model, "messages": QUESTION, "tools": TOOLS, "tool_choice": choice, "temperature": 0}
        answer = client.chat.completions.create(**request).choices[0]
        require(answer.finish_reason == "tool_calls", answer)
        call = answer.message.tool_calls[0]
        jsonschema.validate(json.loads(call.function.arguments), PARAMETERS)
        with client.chat.completions.create(**request, stream=True) as stream:
            streamed = [part for chunk in stream for part in chunk.choices[0].delta.tool_calls or []]
        require([part.function.arguments for part in streamed] == [call.function.arguments], streamed)
    result = {"role": "tool", "tool_call_id": call.id, "content": "High tide is at 18:05."}
    reply = client.chat.completions.create(
        model=model, messages=[*QUESTION, answer.message, result], tools=TOOLS, temperature=0, max_tokens=16
    )
    print(f"tools: {call.function.name}({call.function.arguments!r}), then {reply.choices[0].message.content!r}")


def check_schema(client: Any, model: str, schema: dict[str, Any], samples: int) -> None:
    valid = 0
    for seed in range(0, samples, 50):
        for choice in client.chat.completions.create(
            model=model,
            messages=QUESTION,
            response_format={"type": "json_schema", "json_schema": {"name": "answer", "schema": schema}},
            temperature=1,
            seed=seed,
            n=min(50, samples - seed),
            max_tokens=80,
        ).choices:
            if choice.finish_reason != "length":
                answer = json.loads(choice.message.content)
                jsonschema.validate(answer, schema, format_checker=jsonschema.FormatChecker())
                valid += 1
    print(f"schema {SCHEMAS.index(schema) + 1}: {valid} valid, {samples - valid} ended with length")


def main() -> None:
    parser = argparse.ArgumentParser(description="Checks a running steel serve with the official openai package.")
    parser.add_argument("url")
    parser.add_argument("--samples", type=int, default=200, help="answers to each schema")
    parser.add_argument("--no-tools", action="store_true")
    arguments = parser.parse_args()
    client = openai.OpenAI(base_url=arguments.url, api_key=os.environ.get("STEEL_API_KEY", "none"), max_retries=0)
    model = client.models.retrieve(client.models.list().data[0].id).id
    if not arguments.no_tools:
        check_tools(client, model)
    parsed = client.chat.completions.parse(model=model, messages=QUESTION, response_format=Tide, temperature=0)
    require(isinstance(parsed.choices[0].message.parsed, Tide), parsed)
    print(f"parse: {parsed.choices[0].message.parsed!r}")
    for schema in SCHEMAS if arguments.samples else []:
        check_schema(client, model, schema, arguments.samples)


if __name__ == "__main__":
    main()
