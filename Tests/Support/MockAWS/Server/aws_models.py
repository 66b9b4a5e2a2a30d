"""Reads a request as AWS does, by the service models that come with botocore, and refuses what they do not allow.

Names, places, required parameters, allowed values, lengths and patterns count. Route 53 and CloudFront also mind the order of elements.
"""
import json
import re
from dataclasses import dataclass
from functools import cache
from typing import Any
from urllib.parse import parse_qsl, unquote
from xml.etree import ElementTree

import botocore.session

#: Where signatures call a service differently.
MODELS = {"monitoring": "cloudwatch"}
SIGNATURE = {"x-amz-date", "x-amz-content-sha256", "x-amz-security-token"}
SESSION = botocore.session.get_session()


class Invalid(Exception):
    pass


@dataclass(frozen=True)
class Sent:
    method: str
    path: str
    query: dict[str, str]
    #: With names in small letters.
    headers: dict[str, str]
    body: bytes


@dataclass(frozen=True)
class Request:
    service: str
    region: str
    operation: str
    parameters: dict[str, Any]


@cache
def model(service: str) -> Any:
    return SESSION.get_service_model(service)


def read(signed_for: str, region: str, sent: Sent) -> Request:
    service = model(MODELS.get(signed_for, signed_for))
    protocols = service.metadata.get("protocols") or [service.protocol]
    if "query" in protocols:
        operation, parameters = of_form(service, sent.query | dict(parse_qsl(sent.body.decode(), keep_blank_values=True)))
    elif "json" in protocols:
        prefix, _, name = sent.headers.get("x-amz-target", "").partition(".")
        require(prefix == service.metadata["targetPrefix"], f"{prefix} is not the target of {service.service_name}")
        operation, parameters = named(service, name), json.loads(sent.body)
    else:
        operation, parameters = of_rest(service, sent)
    if operation.input_shape:
        check(operation.input_shape, parameters, operation.name)
    return Request(service.service_name, region, operation.name, parameters)


def require(holds: Any, complaint: str) -> None:
    if not holds:
        raise Invalid(complaint)


def named(service: Any, name: str) -> Any:
    require(name in service.operation_names, f"{service.service_name} has no operation {name}")
    return service.operation_model(name)


def name_of(shape: Any, usual: str) -> str:
    return str(shape.serialization.get("name", usual))


def check(shape: Any, value: Any, place: str) -> None:
    limits, size = shape.metadata, None
    if shape.type_name == "structure":
        require(isinstance(value, dict), f"{place} is no structure")
        for name in shape.required_members:
            require(name in value, f"{place} lacks {name}")
        for name, member in value.items():
            require(name in shape.members, f"{place} has no member {name}")
            check(shape.members[name], member, f"{place}.{name}")
    elif shape.type_name == "list":
        size = len(value)
        for item in value:
            check(shape.member, item, place)
    elif shape.type_name == "map":
        for key, item in value.items():
            check(shape.key, key, place)
            check(shape.value, item, f"{place}.{key}")
    elif shape.type_name == "string":
        require(isinstance(value, str), f"{place} is no string")
        require(not shape.enum or value in shape.enum, f"{place} cannot be {value}")
        require(matches(limits.get("pattern", ""), value), f"{place} does not match {limits.get('pattern')}: {value}")
        size = len(value)
    elif shape.type_name in ("integer", "long", "double", "float"):
        require(re.fullmatch(r"-?\d+" if shape.type_name in ("integer", "long") else r"-?[\d.e+-]+", str(value)), f"{place} is no number")
        size = float(value)
    elif shape.type_name == "boolean":
        require(str(value).lower() in ("true", "false"), f"{place} is no boolean")
    if size is not None:
        require(limits.get("min", size) <= size <= limits.get("max", size), f"{place} is beyond its limits")


def matches(pattern: str, value: str) -> bool:
    try:
        return bool(re.search(pattern, value))
    except re.error:
        # Some are for Java only.
        return True


def of_form(service: Any, form: dict[str, str]) -> tuple[Any, dict[str, Any]]:
    operation = named(service, form.pop("Action", ""))
    require(form.pop("Version", "") == service.api_version, f"the version is not {service.api_version}")

    def take(shape: Any, key: str) -> Any:
        if key and not any(each == key or each.startswith(f"{key}.") for each in form):
            return None
        if shape.type_name == "structure":
            members = {name: take(member, f"{key}.{name_of(member, name)}".lstrip(".")) for name, member in shape.members.items()}
            return {name: value for name, value in members.items() if value is not None}
        if shape.type_name == "list":
            items: list[Any] = []
            while (item := take(shape.member, f"{key}.{name_of(shape.member, 'member')}.{len(items) + 1}")) is not None:
                items.append(item)
            return items
        return form.pop(key, None)

    parameters = take(operation.input_shape, "") if operation.input_shape else {}
    require(not form, f"{operation.name} has no parameter {', '.join(form)}")
    return operation, parameters


@cache
def routes(service: str) -> list[tuple[Any, re.Pattern[str], dict[str, str], set[str]]]:
    """For each operation: its path, its fixed query, and the queries and headers without which a request is another one."""
    found = []
    for operation in map(model(service).operation_model, model(service).operation_names):
        path, _, query = operation.http["requestUri"].partition("?")
        pattern = re.sub(r"\{(\w+)\}", r"(?P<\1>[^/]+)", re.sub(r"\{(\w+)\+\}", r"(?P<\1>.+)", path.rstrip("/")))
        shape = operation.input_shape
        needed = [(name, shape.members[name]) for name in shape.required_members] if shape else []
        marks = {name_of(one, name).lower() for name, one in needed if one.serialization.get("location") in ("querystring", "header")}
        found.append((operation, re.compile(f"{pattern}/?", re.DOTALL), dict(parse_qsl(query, keep_blank_values=True)), marks))
    return found


def of_rest(service: Any, sent: Sent) -> tuple[Any, dict[str, Any]]:
    given = {name.lower() for name in (*sent.query, *sent.headers)}
    fitting = [(len(fixed) + len(marks), operation, match, fixed) for operation, path, fixed, marks in routes(service.service_name)
               if operation.http["method"] == sent.method and (match := path.fullmatch(sent.path))
               and fixed.items() <= sent.query.items() and marks <= given and not operation.deprecated]
    require(fitting, f"{service.service_name} has no operation {sent.method} {sent.path}")
    _, operation, match, fixed = max(fitting, key=lambda one: one[0])
    places = {
        "uri": {name: unquote(value) for name, value in match.groupdict().items()},
        "querystring": {name: value for name, value in sent.query.items() if name not in fixed},
        "header": dict(sent.headers),
    }
    shape, parameters = operation.input_shape, {}
    for name, member in shape.members.items():
        location, key = member.serialization.get("location"), name_of(member, name)
        key = key.lower() if location in ("header", "headers") else key
        if location == "headers":
            own = [header for header in places["header"] if header.startswith(key)]
            parameters[name] = {header.removeprefix(key): places["header"].pop(header) for header in own}
        elif key in places.get(location, {}):
            parameters[name] = places[location].pop(key)
    unknown = [*places["querystring"], *(name for name in places["header"] if name.startswith("x-amz-") and name not in SIGNATURE)]
    require(not unknown, f"{operation.name} has no {', '.join(unknown)}")
    return operation, parameters | of_body(service, shape, sent.body)


def of_body(service: Any, shape: Any, body: bytes) -> dict[str, Any]:
    payload = shape.serialization.get("payload")
    if not body or payload and shape.members[payload].type_name == "blob":
        return {}
    if service.protocol == "rest-json":
        return dict(json.loads(body))
    root, content = ElementTree.fromstring(body), shape.members[payload] if payload else shape
    require(tag(root) == name_of(content, content.name), f"the document is no {name_of(content, content.name)}")
    value = of_xml(content, root, is_ordered=service.service_name != "s3")
    return {payload: value} if payload else dict(value)


def tag(node: ElementTree.Element) -> str:
    return node.tag.rpartition("}")[2]


def of_xml(shape: Any, node: ElementTree.Element, is_ordered: bool) -> Any:
    if shape.type_name == "list":
        name = name_of(shape.member, "member")
        require(all(tag(item) == name for item in node), f"{tag(node)} has other items than {name}")
        return [of_xml(shape.member, item, is_ordered) for item in node]
    if shape.type_name != "structure":
        return node.text or ""
    names, value = {name_of(member, name): name for name, member in shape.members.items()}, {}
    for child in node:
        require(tag(child) in names, f"{tag(node)} has no element {tag(child)}")
        member = shape.members[name := names[tag(child)]]
        if member.serialization.get("flattened"):
            value.setdefault(name, []).append(of_xml(member.member, child, is_ordered))
        else:
            value[name] = of_xml(member, child, is_ordered)
    require(not is_ordered or list(value) == [name for name in shape.members if name in value], f"{tag(node)} is out of order")
    return value
