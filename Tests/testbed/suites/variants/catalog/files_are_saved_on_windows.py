"""Notepad ends lines its own way, and may put a mark before the first."""

from testbed.clusters.namespace import Company


def outline(company: Company) -> None:
    company.editor = lambda text: "\ufeff" + text.replace("\n", "\r\n")
