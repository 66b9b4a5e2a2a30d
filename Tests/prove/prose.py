"""Recognises edits that change only what people read."""

import ast
import functools
import re

from prove.repository import ROOT, UsageError, git

#: What suites take from a page: code blocks, the headings by which they find them, and inline code.
CODE: re.Pattern[str] = re.compile(r"(^ *```.*?^ *```|^#[^\n]*)|(`[^`]+`)", re.MULTILINE | re.DOTALL)


def code_of_page(text: str) -> list[str]:
    return [block or " ".join(inline.split()) for block, inline in CODE.findall(text)]


def code_of_module(text: str) -> list[str]:
    """Without comments and docstrings."""
    tree = ast.parse(text)
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef) and ast.get_docstring(node) is not None:
            del node.body[0]
    return [ast.dump(tree)]


@functools.cache
def is_only_change(path: str, revision: str) -> bool:
    """Whether the file differs from that commit in nothing but prose. Markdown elsewhere, such as golden output, is data."""
    if re.fullmatch(r"README\.md|deploy/guide/.*\.md", path):
        code = code_of_page
    elif re.fullmatch(r"Tests/.*\.py", path):
        code = code_of_module
    else:
        return False
    try:
        return code((ROOT / path).read_text()) == code(git("show", f"{revision}:{path}"))
    except (OSError, SyntaxError, ValueError, UsageError):
        return False
