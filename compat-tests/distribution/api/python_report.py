"""Prints the public API of the sources in a directory.

It quotes the sources and imports nothing, so all versions of Python print the same.
"""

import ast
import re
import sys
from pathlib import Path

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
ASSIGNMENTS = (ast.Assign, ast.AnnAssign)


def is_public(name):
    return not name.startswith("_") or name.endswith("__")


def target_of(node):
    return node.targets[0] if isinstance(node, ast.Assign) else node.target


def name_of(node):
    if isinstance(node, ASSIGNMENTS):
        return getattr(target_of(node), "id", None)
    return getattr(node, "name", None)


class Module:
    def __init__(self, path):
        self.text = path.read_text("utf-8")
        self.tree = ast.parse(self.text)
        self.definitions = [node for node in self.tree.body if name_of(node)]

    def quote(self, node):
        return ast.get_source_segment(self.text, node)

    def header(self, node):
        """The decorators and the signature of a class or a function."""
        first = node.body[0]
        lines = self.text.split("\n")[first_line(node) - 1 : first_line(first)]
        lines[-1] = lines[-1][: first.col_offset]
        without_comments = (re.sub(r"\s+# .*", "", line).rstrip() for line in lines)
        return "\n".join(filter(None, without_comments))

    def attributes(self, constructor):
        for statement in ast.walk(constructor):
            if not isinstance(statement, ASSIGNMENTS):
                continue
            annotation = getattr(statement, "annotation", None)
            suffix = f": {self.quote(annotation)}" if annotation else ""
            for name in re.findall(r"\bself\.([a-z]\w*)", self.quote(target_of(statement))):
                yield f"    {name}{suffix}"

    def declaration(self, node):
        if isinstance(node, ASSIGNMENTS):
            return " " * node.col_offset + self.quote(node)
        if isinstance(node, FUNCTIONS):
            return f"{self.header(node)} ..."
        lines = [self.header(node)]
        for member in node.body:
            name = name_of(member)
            if name in ("__init__", "setUp"):
                lines.extend(sorted(set(self.attributes(member))))
            if name and is_public(name):
                lines.append(self.declaration(member))
        return "\n".join(lines)


def first_line(node):
    return min(part.lineno for part in [node, *getattr(node, "decorator_list", [])])


def package_api(directory):
    """The names in `__all__`, and the types that their declarations mention."""
    modules = [Module(path) for path in sorted(directory.glob("_*.py"))]
    definitions = [(module, node) for module in modules for node in module.definitions]
    found = {}
    wanted = ["__all__"]
    while wanted:
        name = wanted.pop()
        if name in found:
            continue
        texts = [module.declaration(node) for module, node in definitions if name_of(node) == name]
        found[name] = list(dict.fromkeys(texts))
        mentioned = r"\w+" if name == "__all__" else r"\b_?[A-Z]\w+"
        without_private_parameters = re.sub(r"\b_\w+: \w+", "", "\n".join(texts))
        wanted.extend(re.findall(mentioned, without_private_parameters))
    yield from found.pop("__all__")
    for name in sorted(found):
        yield from found[name]


def plugin_api(plugin):
    """The settings, options and fixtures. Hooks are not for users."""
    calls = [node for node in ast.walk(plugin.tree) if isinstance(node, ast.Call)]
    for call in calls:
        if getattr(call.func, "attr", None) in ("addini", "addoption", "addinivalue_line"):
            yield plugin.quote(call)
    for node in plugin.definitions:
        if is_public(name_of(node)) and "@pytest.fixture" in plugin.declaration(node):
            yield plugin.declaration(node)


def report(sources):
    project = (sources.parent / "pyproject.toml").read_text("utf-8")
    yield re.search("^requires-python.*", project, re.MULTILINE)[0]
    yield "## ottla"
    yield from package_api(sources / "ottla")
    for path in sorted(sources.glob("ottla/[!_]*.py")):
        yield f"## ottla.{path.stem}"
        module = Module(path)
        yield from (module.declaration(one) for one in module.definitions if is_public(name_of(one)))
    yield "## The plugin for pytest"
    yield from plugin_api(Module(sources / "pytest_ottla.py"))


print(*report(Path(sys.argv[1])), sep="\n\n")
