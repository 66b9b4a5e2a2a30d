"""Finds the files below Tests that a suite's Python code uses, so that a part covers those and no others."""

import ast
import functools
import posixpath
from collections.abc import Iterator

from prove.repository import ROOT, present


def module_files(module: str, folder: str) -> Iterator[str]:
    """The files that importing it from that folder may run: the module, and the packages above it."""
    for name in module.split("."):
        folder += f"/{name}"
        yield from (f"{folder}.py", f"{folder}/__init__.py")


@functools.cache
def uses(path: str, is_entry: bool) -> set[str]:
    """The modules that a file imports, and the modules, scripts and data files that its strings name."""
    try:
        tree = ast.parse((ROOT / path).read_bytes())
    except (OSError, SyntaxError):
        return set()
    folder, name = posixpath.split(path)
    found = set(module_files(folder.removeprefix("Tests/").replace("/", "."), "Tests"))
    for node in ast.walk(tree):
        modules: list[str] = []
        if isinstance(node, ast.Import):
            modules = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            modules = [f"{node.module}.{alias.name}" for alias in node.names]
        # Importing another suite's main.py does not start that suite's scripts.
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and (is_entry or name != "main.py"):
            found |= {node.value, f"{folder}/{node.value}", f"Tests/testbed/{node.value}"}
            modules = [node.value.partition(":")[0]] if node.value.startswith("testbed.") else []
        found.update(file for module in modules for base in ("Tests", folder) for file in module_files(module, base))
    return {file for file in found if file.startswith("Tests/") and file in present()}


def used_by(entries: set[str]) -> set[str]:
    """These files, and all that the Python files among them use, directly or not."""
    found, unread = set(entries), list(entries)
    while unread:
        path = unread.pop()
        if path.startswith("Tests/") and path.endswith(".py"):
            new = uses(path, path in entries) - found
            found |= new
            unread += new
    return found
