"""Rewards a finished episode whose last answer has the room as its only number."""

import json
import re
import sys

for line in sys.stdin:
    row = json.loads(line)
    numbers = set(re.findall("[0-9]+", row["completion"]))
    print(float(numbers == {str(row["answer"])} and not row["cut_off"]), flush=True)
