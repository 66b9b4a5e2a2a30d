"""Validates plans as an editor does, and prints a line for each: validate.py SCHEMA PLAN..."""

import json
import sys
from pathlib import Path

from jsonschema import Draft7Validator
from jsonschema.exceptions import best_match
from ruamel.yaml import YAML

schema = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
Draft7Validator.check_schema(schema)
validator = Draft7Validator(schema)
# Its C parser is for YAML 1.1.
yaml = YAML(typ="safe", pure=True)
# YAML 1.2's core schema has no timestamps.
yaml.constructor.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)
for name in sys.argv[2:]:
    error = best_match(validator.iter_errors(yaml.load(Path(name))))
    print("valid" if error is None else f"{error.json_path}: {error.message}")
