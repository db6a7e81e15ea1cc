# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Render the Helm chart in packaging/helm without helm, which Debian does not have.

This supports only the parts of Go templates that the chart uses, and refuses others. It is stricter than helm: a
missing value is an error, and so is printing a number with seven or more digits, because helm writes it as 1e+06.
"""

import hashlib
import json
import operator
import pathlib
import re
import secrets
import textwrap

import yaml

CHART = pathlib.Path(__file__).resolve().parent.parent / "packaging/helm/renclave"
TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[$.\w]+|\S')


class ChartError(Exception):
    """An invalid or unsupported template, or YAML that it should not have made."""


class Reader(yaml.CSafeLoader):
    """Refuses what YAML versions read differently: repeated keys, and values like on, 0444 and 12:30."""

    def construct_mapping(self, node, deep=False):
        mapping = super().construct_mapping(node, deep)
        if len(mapping) < len(node.value):
            raise ChartError(f"a key occurs twice:{node.start_mark}")
        return mapping

    def construct_scalar(self, node):
        if not node.style and node.tag != self.DEFAULT_SCALAR_TAG:
            try:
                json.loads(node.value)
            except ValueError:
                raise ChartError(f"{node.value} needs quotation marks:{node.start_mark}") from None
        return super().construct_scalar(node)


def read(file):
    return yaml.load((CHART / file).read_text(), Reader)


def documents(text):
    return [one for one in yaml.load_all(text, Reader) if one]


def merged(base, over):
    """Merge values as helm does: mappings by member, everything else as a whole."""
    if not isinstance(base, dict) or not isinstance(over, dict):
        return over
    return base | {name: merged(base.get(name), value) for name, value in over.items()}


def sources():
    return {path.name: path.read_text() for path in (CHART / "templates").iterdir()}


def objects(values, name="tee", namespace="vault", files=None, secret=None):
    """The objects of a release. Missing values have their defaults. An upgrade finds `secret`, which may be empty."""
    chart = read("Chart.yaml")
    root = {
        "Values": merged(read("values.yaml"), values),
        "Chart": {"Name": chart["name"], "Version": chart["version"], "AppVersion": chart["appVersion"]},
        "Release": {"Name": name, "Namespace": namespace, "Service": "Helm", "IsInstall": secret is None},
    }
    found = []
    for file, text in Templates(files or sources(), secret).rendered(root).items():
        if file.endswith(".yaml"):
            found += documents(text)
    return found


class Templates:
    """Parsed templates. A node is a text, or an action: its first word, the others, and what it encloses."""

    def __init__(self, files, secret):
        self.defined = {}
        self.functions = FUNCTIONS | {"include": lambda name, dot: self.text(self.defined[name], dot, dot),
                                      "lookup": lambda _version, _kind, _namespace, _name: secret}
        self.files = {file: self.parse(source) for file, source in files.items()}

    def rendered(self, root):
        return {file: self.text(nodes, root, root) for file, nodes in self.files.items()}

    def parse(self, source):
        source = re.sub(r" -\}\}\s*", " }}", re.sub(r"\s*\{\{- ", "{{ ", source))
        texts, actions = (re.split(r"\{\{(.*?)\}\}", source, flags=re.DOTALL)[start::2] for start in (0, 1))
        pieces = zip(texts, [*actions, "end"])
        nodes, _ = self.block(pieces)
        if any(pieces) or re.search(r"\{\{|\}\}", "".join(texts)):
            raise ChartError(f"unbalanced braces, or an end too many: {source[:200]}")
        return nodes

    def block(self, pieces):
        """The nodes up to the next else or end, and the words of that action."""
        nodes = []
        for text, action in pieces:
            nodes.append(text)
            words = TOKEN.findall(action)
            if words[0] in ("else", "end"):
                return nodes, words
            if words[0] == "define":
                self.defined[json.loads(words[1])], _ = self.block(pieces)
            elif words[0] in ("if", "with", "range"):
                nodes.append(self.branches(words, pieces))
            elif words[0] != "/":  # a comment
                nodes.append(("print", words, [], []))
        raise ChartError("an end is missing")

    def branches(self, words, pieces):
        body, last = self.block(pieces)
        otherwise = []
        if last == ["else"]:
            otherwise, _ = self.block(pieces)
        elif last[0] == "else":
            otherwise = [self.branches(last[1:], pieces)]
        return words[0], words[1:], body, otherwise

    def text(self, nodes, dot, root):
        """Fill in the nodes: `dot` is what a single dot means, and `root` what $ means."""
        return "".join(node if isinstance(node, str) else self.filled(*node, dot, root) for node in nodes)

    def filled(self, action, words, body, otherwise, dot, root):
        if action == "range":  # always over a mapping, with two variables
            key, _, item, _, _, *words = words
        rest = [*words, ")"]
        try:
            value = self.value(rest, dot, root)
        except (KeyError, TypeError, ValueError, IndexError) as error:
            raise ChartError(f"{action} {' '.join(words)}: {error!r}") from error
        if rest:
            raise ChartError(f"a closing bracket too many: {' '.join(words)}")
        if action == "print":
            return printed(value)
        if action == "range":  # variables become members of the root, so that value() finds them
            return "".join(self.text(body, member, root | {key[1:]: name, item[1:]: member})
                           for name, member in sorted(value.items()))
        return self.text(body if value else otherwise, value if value and action == "with" else dot, root)

    def value(self, words, dot, root):
        """The value of a pipeline. Removes its words, up to a closing bracket."""
        piped, command = [], []
        while True:
            word = words.pop(0)
            if word in ("|", ")"):
                function, *arguments = command + piped
                piped = [function(*arguments) if arguments or callable(function) else function]
                command = []
                if word == ")":
                    return piped[0]
            elif word == "(":
                command.append(self.value(words, dot, root))
            elif word[0] == '"' or word.isdigit():
                command.append(json.loads(word))
            elif word[0] in ".$":
                value = root if word[0] == "$" else dot
                for name in filter(None, word.strip("$").split(".")):
                    value = value[name]
                command.append(value)
            else:
                command.append(self.functions[word])


def printed(value):
    if isinstance(value, str) or type(value) is int and abs(value) < 10 ** 6:
        return str(value)
    raise ChartError(f"cannot print {value!r:.60}")


FUNCTIONS = {
    "add": operator.add,
    "and": lambda one, other: one and other,
    "contains": lambda part, text: part in text,
    "default": lambda fallback, value: value or fallback,
    "eq": operator.eq,
    "int": int,
    "lt": operator.lt,
    "mul": operator.mul,
    "ne": operator.ne,
    "nindent": lambda count, text: "\n" + textwrap.indent(text, " " * count),
    "not": operator.not_,
    "or": lambda one, other: one or other,
    "printf": lambda form, *values: form % values,
    "quote": lambda value: json.dumps(printed(value), ensure_ascii=False),
    "randAlphaNum": lambda count: secrets.token_hex(count // 2),
    "sha256sum": lambda text: hashlib.sha256(text.encode()).hexdigest(),
    "substr": lambda start, end, text: text[start:end],
    "toYaml": lambda value: yaml.safe_dump(value).rstrip("\n"),
    "trimSuffix": lambda suffix, text: text.removesuffix(suffix),
    "trunc": lambda count, text: text[:count],
}
