# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The examples of docs/api.md fit the API. scripts/record-api-examples.py records them again."""

import json

import jsonschema
import pytest
from api_examples import BLOCKS, PAGE, recorded, renewed
from instances import Instance, ask, find_executables


@pytest.fixture(scope="module")
def openapi(shared_folder):
    with Instance("api", shared_folder, find_executables()).running() as instance:
        return json.loads(ask(instance.port, "GET", "/openapi.json")[2])


def validate(openapi, body, described):
    if "$ref" in described:
        described = openapi["components"]["responses"][described["$ref"].split("/")[-1]]
    schema = described["content"].get("application/json", {}).get("schema", {})
    jsonschema.Draft202012Validator(schema | {"components": openapi["components"]}).validate(body)


def test_the_section_of_every_call_has_an_example_that_succeeds(openapi):
    page, exchanges = PAGE.read_text(), recorded()
    for call in (f"{method.upper()} {path}" for path, methods in openapi["paths"].items() for method in methods):
        assert call in BLOCKS.findall(page.split(f"\n### `{call}`\n")[1].split("\n### ")[0])
        assert exchanges[call]["status"] == 200, call


def test_each_request_and_response_is_valid_for_its_schema(openapi, subtests):
    for name, exchange in recorded().items():
        with subtests.test(name):
            method, path = name.split(",")[0].split()
            operation = openapi["paths"][path][method.lower()]
            assert exchange["target"].split("?")[0] == path
            if exchange["request"] is None:
                assert not operation.get("requestBody", {}).get("required")
            elif exchange["status"] == 400:
                with pytest.raises(jsonschema.ValidationError):
                    validate(openapi, exchange["request"], operation["requestBody"])
            else:
                validate(openapi, exchange["request"], operation["requestBody"])
            validate(openapi, exchange["response"], operation["responses"][str(exchange["status"])])


def test_the_page_shows_what_was_recorded():
    page = PAGE.read_text()
    assert sorted(BLOCKS.findall(page)) == sorted(recorded())
    assert renewed(page) == page, "run scripts/record-api-examples.py --page-only"
