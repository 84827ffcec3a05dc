"""Rewards an answer whose JSON is the order as the customer last stated it."""

import json
import sys


def reward(completion: str, answer: str) -> float:
    try:
        return float(json.loads(completion) == json.loads(answer))
    except ValueError:
        return 0.0


for line in sys.stdin:
    row = json.loads(line)
    print(reward(row["completion"], row["answer"]), flush=True)
