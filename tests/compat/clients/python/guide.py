"""The Python examples of the guide print what they say. Port 2181 stands for that of the server under test."""

import re
import subprocess
import sys
from pathlib import Path

from harness import check, equal

guide = Path(__file__).parents[4] / "docs" / "guide"
example = re.compile(r"^```python\n(.*?)^```\n\n```text\n(.*?)^```", re.M | re.S)


def runs(code, expected):
    program = code.replace("2181", sys.argv[1])
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=300)
    equal((done.stdout, done.stderr), (expected, ""))


for page in ("develop/python.md", "develop/python.zh-CN.md"):
    for number, found in enumerate(example.finditer((guide / page).read_text()), 1):
        check(f"{page}, example {number}", lambda: runs(*found.groups()))
