"""The broker's messages use the names and units of Node.js. This replaces them with Python's.

Each pattern needs a space or punctuation that the name of a topic cannot have. The broker quotes
keys and values, and quoted text stays as it is.
"""

from __future__ import annotations

import json
import re
from typing import Callable

_HELPERS = (
    "waitFor(?:Messages|Group|Idle|Requests)|expectMessages|createTopics|registerSchema"
    "|removeFaults|checkGuarantee|moveLeader|moveCoordinator|advanceTime"
)
# The broker truncates a long value, so a quotation also ends with its line.
_QUOTED = "|".join(rf"(?<!\w){mark}(?:\\.|[^{mark}\\\n])*{mark}?" for mark in "'\"`")
_FLAT_JSON = r'\{(?:"\w+":(?:"(?:\\.|[^"\\])*"|[\w.+-]+),?)+\}'


def _snake_case(text: str) -> str:
    return re.sub("(?<=[a-z])[A-Z]", lambda letter: f"_{letter[0].lower()}", text)


def _field_name(path: str) -> str:
    return _snake_case(path.partition(".")[2])


def _fault_arguments(text: str) -> str:
    arguments = (
        f"{_snake_case(name)}={value / 1000 if name in ('latency', 'throttle') else value!r}"
        for name, value in json.loads(text).items()
        if name != "hold"
    )
    return f"({', '.join(arguments)})"


def _translate_groups_line(line: str) -> str:
    argument = line.replace(": ", "=", 1)
    names = ",".join(literal[1:-1] for literal in re.findall(_QUOTED, line))
    return f"{argument}  # or in pytest.ini: ottla_groups = {names}" if names else argument


_RULES: list[tuple[str, Callable[[str], str]]] = [
    (_QUOTED, lambda text: text),
    (r"(?<=\n  )groups: \[.*\]", _translate_groups_line),
    (rf"\b(?:{_HELPERS})\(|^(?:{_HELPERS}): ", _snake_case),
    (r"(?:(?<=the option )|(?<=: )options\.)from\b", lambda _: "from_offsets"),
    (r"\b[Tt]he options? \w+(?:(?:, | or | and )\w+)*", _snake_case),
    (r"(?<=: )(?:options|fault|filter)\.\w+(?= must be )", _field_name),
    (r"\{ members: \d+ \}(?=\) timed out)", lambda text: text[2:-2].replace(": ", "=")),
    (rf"(?:(?<=he fault )|(?<=he hold )){_FLAT_JSON}", _fault_arguments),
    (r"(?:(?<= after )|(?<= within )|(?<= for ))\d+ ms\b", lambda ms: f"{int(ms[:-3]) / 1000:g} s"),
]
_ANY_RULE = "|".join(f"({pattern})" for pattern, _ in _RULES)


def in_python(message: str) -> str:
    def replace(match: re.Match[str]) -> str:
        _, convert = _RULES[match.groups().index(match[0])]
        return convert(match[0])

    return re.sub(_ANY_RULE, replace, message)
