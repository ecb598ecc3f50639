"""Runs each line of the input as SQL in an embedded ClickHouse, and prints the result as one line of JSON."""

import json
import sys

from chdb.session import Session

directory, config = sys.argv[1:]
session = Session(f"{directory}?config-file={config}")
for line in sys.stdin:
    try:
        result = {"rows": session.query(line, "TSV").bytes().decode().strip()}
    except Exception as error:  # the test decides which errors it expects
        result = {"error": str(error)}
    print("result", json.dumps(result), flush=True)
session.close()
