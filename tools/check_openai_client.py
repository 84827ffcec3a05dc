#!/usr/bin/env python3
"""Checks a running `steel serve` with the official packages openai and openai-agents.

    pip install openai openai-agents jsonschema
    python tools/check_openai_client.py http://127.0.0.1:8000/v1 [--samples 200] [--no-tools]

It completes tool-call round trips, parses an answer into a Pydantic model, and validates sampled answers to five
schemas with the jsonschema package. It repeats the round trips and the parsing on /v1/responses with both packages,
which validate every response and event against their own types. Tracing is off, so only the given URL is contacted.
The tool calls need a context of about 1,000 tokens. A failed check raises an error.
"""

import argparse
import asyncio
import json
import os
from typing import Any, Literal

import agents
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


def check_responses(client: Any, model: str, with_tools: bool) -> None:
    request = {"model": model, "input": QUESTION, "temperature": 0}
    answer = client.responses.create(**request, max_output_tokens=64)
    events = list(client.responses.create(**request, max_output_tokens=64, stream=True))
    text = "".join(event.delta for event in events if event.type == "response.output_text.delta")
    require(text == answer.output_text == events[-1].response.output_text, events)
    print(f"responses: {[item.type for item in answer.output]} {text!r}")
    cut = list(client.responses.create(**request, max_output_tokens=1, stream=True))[-1]
    require(cut.type == "response.incomplete", cut)
    parsed = client.responses.parse(**request, text_format=Tide).output_parsed
    with client.responses.stream(**request, text_format=Tide) as stream:
        require(isinstance(parsed, Tide) and stream.get_final_response().output_parsed == parsed, parsed)
    try:
        require(False, client.responses.create(**request, previous_response_id=answer.id))
    except openai.BadRequestError as error:
        require(error.param == "previous_response_id", error)
    if with_tools:
        request["tools"] = [{"type": "function", "name": "tide", "parameters": PARAMETERS, "strict": True}]
        output = client.responses.create(**request, tool_choice="required").output
        jsonschema.validate(json.loads(output[-1].arguments), PARAMETERS)
        with client.responses.stream(**request, tool_choice={"type": "function", "name": "tide"}) as stream:
            require(stream.get_final_response().output[-1].arguments == output[-1].arguments, output)
        result = {"type": "function_call_output", "call_id": output[-1].call_id, "output": "High tide is at 18:05."}
        reply = client.responses.create(**{**request, "input": [*QUESTION, *output, result]}, max_output_tokens=64)
        print(f"responses: tide({output[-1].arguments!r}), then {reply.output_text!r}")


async def check_agents(client: Any, model: str, with_tools: bool) -> None:
    config = agents.RunConfig(model_provider=agents.OpenAIProvider(openai_client=client))
    ports: list[str] = []

    def tide(port: Literal["Oslo", "Bergen"]) -> str:
        """Returns the time of the next high tide."""
        ports.append(port)
        return "High tide is at 18:05."

    async def run(**options: Any) -> Any:
        agent = agents.Agent(name="pilot", instructions="Be brief.", model=model, **options)
        result = await agents.Runner.run(agent, QUESTION, run_config=config)
        calls = len(ports)
        ports.clear()
        streamed = agents.Runner.run_streamed(agent, QUESTION, run_config=config)
        async for _ in streamed.stream_events():
            pass
        require(type(streamed.final_output) is type(result.final_output), streamed.final_output)
        require(bool(calls) == bool(ports) == ("tools" in options), ports)
        return result.final_output

    print(f"agents: {await run()!r}")
    parsed = await run(output_type=Tide, model_settings=agents.ModelSettings(temperature=0))
    require(isinstance(parsed, Tide), parsed)
    if with_tools:
        settings = agents.ModelSettings(temperature=0, tool_choice="required")
        # A small model repeats its call for as long as it has the tool.
        tool = agents.function_tool(tide, is_enabled=lambda *_: not ports)
        reply = await run(tools=[tool], model_settings=settings)
        print(f"agents: tide({ports[0]!r}), then {reply!r}")


def main() -> None:
    parser = argparse.ArgumentParser(description="Checks a running steel serve with openai and openai-agents.")
    parser.add_argument("url")
    parser.add_argument("--samples", type=int, default=200, help="answers to each schema")
    parser.add_argument("--no-tools", action="store_true")
    arguments = parser.parse_args()
    os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
    agents.set_tracing_disabled(True)
    options: dict[str, Any] = {
        "base_url": arguments.url,
        "api_key": os.environ.get("STEEL_API_KEY", "none"),
        "max_retries": 0,
        "_strict_response_validation": True,
    }
    client = openai.OpenAI(**options)
    model = client.models.retrieve(client.models.list().data[0].id).id
    if not arguments.no_tools:
        check_tools(client, model)
    parsed = client.chat.completions.parse(model=model, messages=QUESTION, response_format=Tide, temperature=0)
    require(isinstance(parsed.choices[0].message.parsed, Tide), parsed)
    print(f"parse: {parsed.choices[0].message.parsed!r}")
    check_responses(client, model, not arguments.no_tools)
    asyncio.run(check_agents(openai.AsyncOpenAI(**options), model, not arguments.no_tools))
    for schema in SCHEMAS if arguments.samples else []:
        check_schema(client, model, schema, arguments.samples)


if __name__ == "__main__":
    main()
