# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the layers of the code, and each claim of a file to do no I/O.

A file may import only its own package and the packages before it in ``LAYERS``.
"""

from __future__ import annotations

import ast
import functools
import importlib.util
import re
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.unit.collection.used_names import PLUGINS, find_library_uses

PREFIX = "ansible_collections.quorum.etcd.plugins."

SUBJECTS = tuple(
    f"plugin_utils/{name}" for name in ("_tls", "_backups", "_users", "_proxies", "_ports", "_dns", "_turn")
)
PACKAGES = (
    "module_utils/_core",
    "module_utils/_machine",
    "module_utils/_client",
    "module_utils/_module_support",
    "module_utils/_data_directory",
    "module_utils/_cluster",
    "module_utils/_deployment",
    "module_utils/_unmanaged",
    "module_utils/_backup",
    "module_utils/_dns",
    "module_utils/_instance",
    "module_utils/_discovery",
    "module_utils/_rollout",
    "module_utils/_host_tool",
    "plugin_utils/_desired",
    "plugin_utils/_planner",
    "plugin_utils/_adoption",
    "plugin_utils/_ansible",
    "plugin_utils/_observation",
    "plugin_utils/_controller_state",
    "plugin_utils/_inputs",
    *SUBJECTS,
    "plugin_utils/_run",
    "plugin_utils/_reports",
)
LAYERS = (*PACKAGES, "modules", "action", "filter", "lookup", "inventory", "callback")
# Only these layers may import more than one subject.
COMBINING_LAYERS = LAYERS[LAYERS.index("plugin_utils/_run") :]

# The files and subpackages of the planner. Each may import only the entries before it.
PLANNER_LAYERS = (
    *("member_options", "finding_kinds"),
    *("step_options", "plan", "refusals", "view", "messages", "broken_links", "clients"),
    *("restore_state", "left_behind_members", "pending_restore"),
    *("planned_changes", "differences", "step_changes", "protection", "users", "titles", "text"),
    *("planned_work", "plan_data"),
    *("upgrades", "draft", "hosts", "checks", "changes", "startup", "snapshots", "datacenters", "maintenance"),
    *("finish", "planner", "upgrade_steps"),
)

# Ansible copies the imports of a module to the host, so this code must not need the controller's Python.
ON_HOSTS = ("module_utils", "modules")

# These paths and their imports must not read or change external state.
PURE_PATHS = (
    "module_utils/_core/",
    "plugin_utils/_desired/",
    "plugin_utils/_planner/",
    "plugin_utils/_adoption/",
    "plugin_utils/_turn/module_calls.py",
    "filter/",
)
PURE = {
    "__future__",
    "abc",
    "ansible.module_utils.common.yaml",
    "ansible.module_utils.parsing.convert_bool",
    "base64",
    "binascii",
    "collections",
    "contextlib",
    "copy",
    "dataclasses",
    "datetime",
    "difflib",
    "enum",
    "functools",
    "hashlib",
    "ipaddress",
    "itertools",
    "json",
    "math",
    "operator",
    "pkgutil",
    "posixpath",
    "re",
    "shlex",
    "string",
    "struct",
    "textwrap",
    "types",
    "typing",
    "unicodedata",
    "urllib.parse",
    "yaml",
}
# Filters need these imports to raise Ansible's own error, to keep their results from being templated, and to refuse
# facts that replace variables.
FILTER_IMPORTS = {"ansible.errors", *(f"{PREFIX}plugin_utils._ansible.{name}" for name in ("compat", "injected_facts"))}

# The code of a file that claims to do no I/O may reach these modules and names.
WITHOUT_IO = {
    *PURE,
    *("calendar", "cryptography", "heapq", "os.path.basename", "os.path.join", "sys.intern", "time.strptime"),
    *("warnings.catch_warnings", "warnings.filterwarnings"),
    *("ansible.constants", "ansible.errors", "ansible.parsing.vault"),  # to decrypt the keys of CAs
}
# Decisions get a CA directory as DirectoryContent, which replaces these methods of Directory.
REPLACED_METHODS = {
    f"plugins.plugin_utils._tls.directory.Directory.{method}"
    for method in ("path", "is_kept", "is_writable", "list_names", "read_bytes", "read_consistently", "_locked")
}
# Decisions read the field PlanOptions.remove, which the check cannot tell from this method.
AMBIGUOUS_METHODS = {"plugins.plugin_utils._tls.directory.Directory.remove"}

# The only files that may use undocumented parts of ansible-core.
COMPATIBILITY_FILES = (PLUGINS / "module_utils/_module_support/compat.py", PLUGINS / "plugin_utils/_ansible/compat.py")
# The imports that Ansible's developer guide documents for plugins. All of ansible.module_utils is public, too.
DOCUMENTED_IMPORTS = {
    "ansible.errors": {
        "AnsibleError",
        "AnsibleActionFail",
        "AnsibleConnectionFailure",
        "AnsibleParserError",
        "AnsibleUndefinedVariable",
    },
    "ansible.parsing.dataloader": {"DataLoader"},
    "ansible.plugins.action": {"ActionBase"},
    "ansible.plugins.callback": {"CallbackBase"},
    "ansible.plugins.inventory": {"BaseInventoryPlugin", "Cacheable"},
    "ansible.plugins.lookup": {"LookupBase"},
    "ansible.template": {"Templar"},
    "ansible.utils.display": {"Display"},
}
# The private names that the guide has plugins and modules use.
DOCUMENTED_PRIVATE_NAMES = {
    *("_cache", "_connection", "_diff", "_execute_module", "_loader", "_read_config_data", "_task", "_templar"),
}
# Public names of Python's standard library that begin with an underscore.
PYTHON_NAMES = {"_asdict", "_exit", "_fields", "_make", "_replace"}
# Attributes of Ansible's objects that look public, but are not documented.
UNDOCUMENTED_NAMES = {
    *("CLIARGS", "evaluate_tags", "fetch_file", "get_variable_manager", "no_log_values", "raw_get"),
    *("statically_loaded", "__ENCRYPTED__"),
}


class Import(t.NamedTuple):
    """An imported name and its line number."""

    name: str
    line: int


def layer_of(path: Path) -> str:
    parts = path.relative_to(PLUGINS).with_suffix("").parts
    return "/".join(parts[:2]) if parts[0] in {"module_utils", "plugin_utils"} else parts[0]


@functools.cache
def imports_of(path: Path, source: str) -> list[Import]:
    """Return the imports at any depth, except under ``TYPE_CHECKING``. Relative names become absolute."""
    package = ".".join((PREFIX[:-1], *path.relative_to(PLUGINS).parts[:-1]))
    found: list[Import] = []
    waiting: list[ast.AST] = [ast.parse(source)]
    while waiting:
        node = waiting.pop()
        if isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test):
            waiting.extend(node.orelse)
        elif isinstance(node, ast.Import):
            found += [Import(alias.name, node.lineno) for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            if node.level:
                module = importlib.util.resolve_name("." * node.level + module, package)
            elif module.startswith(PREFIX):
                module = f"absolute {module}"
            names = {f"{module}.{alias.name}" for alias in node.names} if module.startswith(PREFIX) else set()
            files = {name for name in names if file_of(name).exists()}
            found += [Import(name, node.lineno) for name in files or {module}]
        else:
            waiting.extend(ast.iter_child_nodes(node))
    return sorted(set(found), key=lambda one: one.line)


def file_of(name: str) -> Path:
    """Return the file of a module of the collection, given its absolute name."""
    return PLUGINS.joinpath(*name[len(PREFIX) :].split(".")).with_suffix(".py")


@functools.cache
def impure_imports(path: Path) -> frozenset[str]:
    """Return the imports outside ``PURE`` that a file has, directly or through other files of the collection."""
    found: set[str] = set()
    for name, _line in imports_of(path, path.read_text()):
        if name.startswith(PREFIX):
            found |= impure_imports(file_of(name))
        elif name not in PURE and name.split(".")[0] not in PURE:
            found.add(name)
    return frozenset(found)


def problems(path: Path, source: str) -> list[str]:
    """Return a message for each forbidden import in a file."""
    layer, is_pure = layer_of(path), str(path.relative_to(PLUGINS)).startswith(PURE_PATHS)
    if layer == "doc_fragments":
        allowed: tuple[str, ...] = ()
    else:
        assert layer in LAYERS, (
            f"{layer} has no place yet: add it to LAYERS here and to the table in docs/development/architecture.md"
        )
        allowed = LAYERS[: LAYERS.index(layer) + 1]
    found = []
    for name, line in imports_of(path, source):
        problem = ""
        if name.startswith("absolute "):
            problem = "imports of the collection are relative"
        elif name.startswith(PREFIX):
            other = layer_of(file_of(name))
            if layer == "filter" and name in FILTER_IMPORTS:
                continue
            if other not in allowed:
                problem = f"{layer} may not import {other}"
            elif layer.startswith(ON_HOSTS) and not other.startswith(ON_HOSTS):
                problem = "hosts do not have the controller's code"
            elif is_pure and impure_imports(file_of(name)):
                problem = f"{layer} is pure, and this imports {', '.join(sorted(impure_imports(file_of(name))))}"
        elif is_pure and name not in PURE and name.split(".")[0] not in PURE:
            problem = "" if layer == "filter" and name in FILTER_IMPORTS else f"{layer} is pure"
        elif layer.startswith("module_utils") and name.startswith("ansible.module_utils.basic"):
            problem = "AnsibleModule is for modules"
        if problem:
            found.append(f"{path.relative_to(PLUGINS.parent)}:{line}: {name}: {problem}")
    return found


SOURCES = sorted(PLUGINS.rglob("*.py"))


def test_files_import_only_what_is_above_them() -> None:
    assert [problem for path in SOURCES for problem in problems(path, path.read_text())] == []


def test_the_planner_imports_only_its_earlier_layers() -> None:
    planner = PLUGINS / "plugin_utils/_planner"
    ranks = {
        path: PLANNER_LAYERS.index(Path(path.relative_to(planner).parts[0]).stem) for path in planner.rglob("*.py")
    }
    backward_imports = [
        f"{path.name}:{line}: {name}"
        for path, rank in ranks.items()
        for name, line in imports_of(path, path.read_text())
        if name.startswith(PREFIX) and ranks.get(file_of(name), rank) > rank
    ]
    assert backward_imports == []


def list_imported_subjects(layer: str) -> set[str]:
    """Return the other subjects that any file of a layer imports."""
    files = [path for path in SOURCES if layer_of(path) == layer]
    names = {name for path in files for name, _line in imports_of(path, path.read_text()) if name.startswith(PREFIX)}
    return {layer_of(file_of(name)) for name in names}.intersection(SUBJECTS) - {layer}


def test_only_the_run_the_reports_and_the_plugins_combine_subjects() -> None:
    imported = {layer: list_imported_subjects(layer) for layer in LAYERS if layer not in COMBINING_LAYERS}
    assert {layer: subjects for layer, subjects in imported.items() if len(subjects) > 1} == {}
    assert len(list_imported_subjects("plugin_utils/_run")) > 1


def claims_no_io(source: str) -> bool:
    docstring = ast.get_docstring(ast.parse(source)) if "I/O" in source else None
    return bool(re.search(r"(?i)\b(no|without)\s+I/O", docstring or ""))


def find_false_claims(path: Path, source: str) -> list[str]:
    """Return each route from a file that claims to do no I/O to a name outside ``WITHOUT_IO``."""
    uses = find_library_uses(path, source, REPLACED_METHODS | AMBIGUOUS_METHODS) if claims_no_io(source) else {}
    allowed = tuple(f"{name}." for name in WITHOUT_IO)
    return [" -> ".join((*route, name)) for name, route in uses.items() if not f"{name}.".startswith(allowed)]


def test_each_claim_to_do_no_io_is_true() -> None:
    assert claims_no_io((PLUGINS / "plugin_utils/_run/decide.py").read_text())
    assert [route for path in SOURCES for route in find_false_claims(path, path.read_text())] == []


def test_the_content_of_a_ca_directory_replaces_the_skipped_methods() -> None:
    source = (PLUGINS / "plugin_utils/_tls/directory_content.py").read_text()
    assert [name for name in REPLACED_METHODS if f"def {name.rpartition('.')[2]}(self" not in source] == []


@pytest.mark.parametrize("claim", ["Decide. This module does no I/O.", "Decide without\nI/O."])
@pytest.mark.parametrize(
    ("code", "reached"),
    [
        ("def decide(path): return open(path)", "builtins.open"),
        ("import os\nFOUND = os.path.exists('/')", "os.path.exists"),
        ("def decide():\n    from time import sleep\n    sleep(1)", "time.sleep"),
        ("from ...module_utils._machine import files\ndef decide(): files.list_directory('/')", "os.listdir"),
        ("from .write import write\ndef decide(): write()", "os.replace"),
        ("from .._tls.directory import Directory\ndef decide(cas: Directory): cas.apply()", "os.replace"),
    ],
)
def test_a_false_claim_to_do_no_io_is_reported(claim: str, code: str, reached: str) -> None:
    path = PLUGINS / "plugin_utils/_run/example.py"
    assert reached in [route.rpartition(" ")[2] for route in find_false_claims(path, f'"""{claim}"""\n{code}')]
    assert find_false_claims(path, f'"""Decide."""\n{code}') == []


def test_a_claim_allows_a_pure_function_from_a_file_with_io() -> None:
    source = '"""No I/O."""\nfrom .read import is_install_only\ndef decide(): is_install_only({})'
    assert find_false_claims(PLUGINS / "plugin_utils/_run/example.py", source) == []


def find_undocumented_uses(source: str) -> list[str]:
    """Return the imports and attributes in a file that are undocumented parts of ansible-core."""
    nodes = list(ast.walk(ast.parse(source)))
    found = []
    for node in nodes:
        if isinstance(node, ast.Import):
            found += [alias.name for alias in node.names if alias.name.split(".")[0] == "ansible"]
        elif isinstance(node, ast.ImportFrom) and not node.level and (node.module or "").split(".")[0] == "ansible":
            names = [f"{node.module}.{alias.name}" for alias in node.names]
            documented = {f"{node.module}.{name}" for name in DOCUMENTED_IMPORTS.get(node.module or "", ())}
            public = {name for name in names if name.startswith("ansible.module_utils.") and "._" not in name}
            found += [name for name in names if name not in documented | public]
        elif isinstance(node, ast.Attribute) and node.attr in UNDOCUMENTED_NAMES:
            found.append(node.attr)
        elif isinstance(node, ast.Attribute) and re.match("_[^_]", node.attr):
            is_own = ast.unparse(node.value) in ("self", "cls") and node.attr in own_private_names()
            if not is_own and node.attr not in DOCUMENTED_PRIVATE_NAMES | PYTHON_NAMES:
                found.append(node.attr)
    return found


@functools.cache
def own_private_names() -> frozenset[str]:
    """Return the private methods and attributes that the classes of the collection define."""
    definition = re.compile(r"(?m)def (_\w+)|(?:^    |, )(_\w+)(?=[\w, ]*(?::| = ))|self\.(_\w+)(?=[\w., ]*(?::| = ))")
    return frozenset(name for path in SOURCES for names in definition.findall(path.read_text()) for name in names)


def test_only_the_compatibility_modules_use_undocumented_parts_of_ansible() -> None:
    others = [path for path in SOURCES if path not in COMPATIBILITY_FILES]
    assert [f"{path.name}: {use}" for path in others for use in find_undocumented_uses(path.read_text())] == []


@pytest.mark.parametrize(
    "source",
    [
        "from ansible import context",
        "import ansible.constants",
        "from ansible.errors import AnsibleFilterError",
        "from ansible.utils.unsafe_proxy import wrap_var",
        "from ansible.module_utils._internal import x",
        "hostvars.raw_get(host)",
        "module.no_log_values.clear()",
        "basic._load_params()",
        "self._connection._shell",
        "self._low_level_execute_command('id')",
    ],
)
def test_undocumented_uses_are_found(source: str) -> None:
    assert len(find_undocumented_uses(source)) == 1


def test_the_result_of_each_module_passes_the_filter() -> None:
    """Without an action plugin, Ansible would take a module's answer as it is."""
    modules = [path for path in (PLUGINS / "modules").glob("*.py") if not (PLUGINS / "action" / path.name).exists()]
    routes = yaml.safe_load((PLUGINS.parent / "meta" / "runtime.yml").read_text())["plugin_routing"]["modules"]
    assert routes == {path.stem: {"action_plugin": "quorum.etcd.run_module"} for path in modules}
    callers = sorted(path.name for path in SOURCES if "._execute_module(" in path.read_text())
    assert callers == ["action.py", "needed_facts.py"]


@pytest.mark.parametrize(
    ("module", "unneeded"),
    [
        ("server_info", "_backup/snapshot/restic"),
        ("server", "_backup/snapshot/restic"),
        ("peer_ports", "_client/client"),
    ],
)
def test_frequent_modules_import_no_unused_code(module: str, unneeded: str) -> None:
    """In each run, Ansible parses and compresses everything that a module imports."""
    carried = [PLUGINS / "modules" / f"{module}.py"]
    for path in carried:
        imported = {file_of(name) for name, _line in imports_of(path, path.read_text()) if name.startswith(PREFIX)}
        carried += imported.difference(carried)
    path = PLUGINS / "module_utils" / f"{unneeded}.py"
    assert path.exists()
    assert path not in carried


def test_mitogen_recognizes_each_module() -> None:
    """Mitogen runs a module without this import as a plain script."""
    modules = [path for path in (PLUGINS / "modules").glob("*.py") if "def main(" in path.read_text()]
    assert [path.name for path in modules if "\nfrom ansible.module_utils." not in path.read_text()] == []


def test_no_circular_imports() -> None:
    graph = {
        path: {file_of(name) for name, _line in imports_of(path, path.read_text()) if name.startswith(PREFIX)}
        for path in SOURCES
    }
    while graph:
        free = {path for path, needs in graph.items() if not needs & graph.keys()}
        assert free, f"these import each other: {', '.join(sorted(path.name for path in graph))}"
        graph = {path: needs for path, needs in graph.items() if path not in free}


def test_each_layer_exists() -> None:
    assert {layer_of(path) for path in SOURCES} - {"doc_fragments"} == set(LAYERS)


def test_no_test_imports_a_test_file() -> None:
    """Shared code belongs in a support module, so that a test file can change or move without breaking others."""
    imported_test = re.compile(r"(?m)^from \S+\.test_\w+ import|^from \S+ import [(\s]*test_")
    files = (PLUGINS.parent / "tests").rglob("*.py")
    assert [path.name for path in files if imported_test.search(path.read_text())] == []


def test_module_utils_are_private() -> None:
    places = (PLUGINS / "module_utils").iterdir()
    assert [path.name for path in places if not path.name.startswith("_")] == []


PLANNER = "plugin_utils/_planner/planner.py"
CLIENT = "module_utils/_client/client.py"


@pytest.mark.parametrize(
    ("name", "source", "expected"),
    [
        (PLANNER, "import os", "planner.py:1: os: plugin_utils/_planner is pure"),
        (PLANNER, "def f():\n    from time import sleep", "planner.py:2: time: plugin_utils/_planner is pure"),
        (PLANNER, "from urllib.request import urlopen", "urllib.request: plugin_utils/_planner is pure"),
        (PLANNER, "from ...module_utils._client.client import x", "is pure, and this imports"),
        (PLANNER, "from ...module_utils._client import client", "is pure, and this imports"),
        ("module_utils/_core/model.py", "from ...plugin_utils._planner import plan", "may not import plugin_utils"),
        (CLIENT, "from .._cluster import health", "may not import module_utils/_cluster"),
        (CLIENT, "from ...modules.server import main", "may not import modules"),
        (CLIENT, "from ansible.module_utils.basic import AnsibleModule", "is for modules"),
        ("modules/server.py", f"from {PREFIX}module_utils._core import model", "are relative"),
        ("modules/server.py", "from ..plugin_utils._planner import plan", "do not have the controller's code"),
        ("doc_fragments/_x.py", "from ..module_utils._core.model import x", "may not import module_utils/_core"),
    ],
)
def test_the_check_reports_a_forbidden_import(name: str, source: str, expected: str) -> None:
    (problem,) = problems(PLUGINS / name, source)
    assert expected in problem


def test_imports_for_the_type_checker_are_allowed() -> None:
    source = "import typing as t\nif t.TYPE_CHECKING:\n    import os\n"
    assert problems(PLUGINS / PLANNER, source) == []
