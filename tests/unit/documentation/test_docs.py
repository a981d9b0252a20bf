# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the documentation matches the code: shared options, the action group, and the variables of roles.

Sanity tests compare each module's own options with its documentation.
"""

from __future__ import annotations

import ast
import inspect
import os
import re
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.doc_fragments import _connection, _login, _user
from ansible_collections.quorum.etcd.plugins.module_utils._client.options import login_from_environment
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import connection_spec, login_spec

ROOT = Path(__file__).resolve().parents[3]
MODULES = sorted((ROOT / "plugins" / "modules").glob("*.*"))
ROLES = sorted(path.parent for path in ROOT.glob("roles/*/defaults"))
PLAYBOOKS = {path.stem for path in ROOT.glob("playbooks/[!_]*.yml")}
MARKED_UP = [*MODULES, *sorted(ROOT.glob("plugins/doc_fragments/*.py")), *sorted(ROOT.glob("roles/*/meta/*_specs.yml"))]
TOOL = ROOT / "tests" / "tools" / "variables_page.py"
MANUAL = sorted(page for page in ROOT.glob("docs/*/*.md") if page.parent.name != "docsite")
PAGES = [*sorted(ROOT.glob("*.md")), *sorted(ROOT.glob("docs/**/*.md")), *sorted(ROOT.glob("roles/*/README.md"))]

Json = dict[str, t.Any]

TYPES: dict[str, tuple[type, ...]] = {
    "str": (str,),
    "path": (str,),
    "raw": (object,),
    "bool": (bool,),
    "int": (int,),
    "float": (int, float),
    "list": (list,),
    "dict": (dict,),
}


def load(text: str) -> Json:
    loaded = yaml.safe_load(text)
    assert isinstance(loaded, dict)
    return loaded


GALAXY: Json = load((ROOT / "galaxy.yml").read_text()) if (ROOT / "galaxy.yml").exists() else {}


def documentation(path: Path) -> dict[str, str]:
    """Return the documentation blocks of a module without running it, or of an action from its YAML file."""
    if path.suffix == ".yml":
        return {
            name: block if name == "EXAMPLES" else yaml.dump(block) for name, block in load(path.read_text()).items()
        }
    found = {}
    for node in ast.parse(path.read_text()).body:
        if (
            isinstance(node, ast.Assign)
            and isinstance(node.value, ast.Constant)
            and isinstance(node.targets[0], ast.Name)
        ):
            found[node.targets[0].id] = str(node.value.value)
    return found


def by_name(path: Path) -> str:
    return path.stem if path.suffix else path.name


def environment_variables(option: Json) -> set[str]:
    """Return the environment variables that the fallback of an option reads."""
    fallback = option.get("fallback")
    if fallback is None:
        return set()
    _function, names = fallback
    if names[0].startswith("ETCDCTL_"):
        return set(names)
    candidates = re.findall(r'"(ETCDCTL_\w+)"', inspect.getsource(login_from_environment))
    return {variable for variable in candidates if names[0] in login_from_environment({variable: "name:password"})}


SPEC: Json = {**login_spec()["argument_spec"], **connection_spec()["argument_spec"]}
CONNECTION_OPTIONS, *LOGINS = (
    load(fragment.ModuleDocFragment.DOCUMENTATION)["options"] for fragment in (_connection, _login, _user)
)
FRAGMENTS: list[Json] = [{**CONNECTION_OPTIONS, **options} for options in LOGINS]
FRAGMENT: Json = {**FRAGMENTS[0], **FRAGMENTS[1]}


CONNECTION = {"_connection"}


def test_connection_options_are_all_documented() -> None:
    assert [set(fragment) for fragment in FRAGMENTS] == [
        set(spec()["argument_spec"]) for spec in (login_spec, connection_spec)
    ]


@pytest.mark.parametrize("name", SPEC)
@pytest.mark.parametrize("key", ["type", "elements", "default", "choices", "required", "aliases"])
def test_a_connection_option_is_documented_as_it_is_specified(name: str, key: str) -> None:
    assert FRAGMENT[name].get(key) == SPEC[name].get(key)


@pytest.mark.parametrize("name", SPEC)
def test_connection_option_tells_its_environment_variables(name: str) -> None:
    documented = re.findall(r"E\((\w+)\)", str(FRAGMENT[name]["description"]))
    assert set(documented) == environment_variables(SPEC[name])


@pytest.mark.parametrize("core", ["2.16", "2.17"])
def test_old_sanity_tests_ignore_the_actions_that_are_documented_in_yaml(core: str) -> None:
    """Find a missing entry early, because ``make test`` does not run the sanity tests of these versions."""
    entries = (ROOT / f"tests/sanity/ignore-{core}.txt").read_text()
    ignored = re.findall(r"(?m)^plugins/action/(\w+)\.py action-plugin-docs", entries)
    assert set(ignored) == {path.stem for path in ROOT.glob("plugins/modules/*.yml")}


def fragments(path: Path) -> set[str]:
    """Return the documentation fragments that a module extends, in lower case and without the collection's prefix."""
    named = load(documentation(path)["DOCUMENTATION"])["extends_documentation_fragment"]
    return {name.removeprefix("quorum.etcd.").lower() for name in named}


@pytest.mark.parametrize("path", MODULES, ids=by_name)
def test_module_is_documented(path: Path) -> None:
    blocks = documentation(path)
    documented = load(blocks["DOCUMENTATION"])
    assert documented["module"] == path.stem
    attributes = {"check_mode", "diff_mode", "idempotent"}
    assert "_info_module" in fragments(path) or attributes <= set(documented["attributes"])
    assert load(blocks["RETURN"])
    assert path.suffix != ".py" or "remedy" in load(blocks["RETURN"])
    assert path.suffix != ".py" or "_python" in fragments(path)
    examples = yaml.safe_load(blocks["EXAMPLES"])
    is_called_by_name = path.stem != "run_module"
    assert any(f"quorum.etcd.{path.stem}" in task for task in examples) == is_called_by_name
    assert all(task["name"] for task in examples)


def test_modules_with_connection_options_are_in_the_action_group() -> None:
    group = load((ROOT / "meta" / "runtime.yml").read_text())["action_groups"]["etcd"]
    assert group == [path.stem for path in MODULES if fragments(path) & CONNECTION]


@pytest.mark.parametrize("path", MODULES, ids=by_name)
def test_action_group_is_documented(path: Path) -> None:
    assert ("_action_group" in fragments(path)) == bool(fragments(path) & CONNECTION)


@pytest.mark.parametrize("path", MARKED_UP, ids=lambda path: str(path.relative_to(ROOT)))
def test_documentation_uses_only_markup_that_ansible_knows(path: Path) -> None:
    """Ansible would print unknown markup literally."""
    assert set(re.findall(r"\b([A-Z]{1,2})\(", path.read_text())) <= set("BCEILMOPRUV") | {"RV"}


def test_facts_are_named_without_a_deprecation() -> None:
    """Since 2.20, ansible-core warns about facts as variables of their own. By default, 2.24 has none."""
    fact = re.compile(r"\bansible_(?:default_ipv[46]|eth\d|fqdn|hostname|distribution|os_family)\b")
    texts = [*MARKED_UP, *PAGES, *ROOT.glob("changelogs/fragments/*.yml"), *ROOT.glob("examples/**/*.yml")]
    assert [str(path) for path in texts if fact.search(path.read_text())] == []


@pytest.mark.parametrize("role", ROLES, ids=by_name)
def test_role_variables_are_all_described(role: Path) -> None:
    """Every default is an option of an entry point, with the same default, and the other way round."""
    defaults = load((role / "defaults" / "main.yml").read_text())
    specs = load((role / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    options = {name: option for spec in specs.values() for name, option in spec["options"].items()}
    assert {name for name, option in options.items() if not option.get("required")} == set(defaults)
    for name, value in defaults.items():
        option = options[name]
        assert option["description"], name
        templated = isinstance(value, str) and "{{" in value
        if not templated and value is not None:
            assert isinstance(value, TYPES[option.get("type", "str")]), f"{name}: {value!r}"
            assert option.get("default", value) == value, name


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_page_of_variables_matches_the_roles() -> None:
    from ansible_collections.quorum.etcd.tests.tools.variables_page import page

    assert (ROOT / "docs" / "reference" / "variables.md").read_text() == page(), f"Run {TOOL.relative_to(ROOT)}"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
@pytest.mark.parametrize(
    ("variable", "expected"),
    [
        ("etcd_fencing", "`etcd_datacenter`"),
        ("etcd_version", "newest release"),
        ("etcd_address", "default route"),
        ("etcd_tls", "A new cluster uses TLS"),
        ("etcd_auth", "stays"),
        ("etcd_backup_fetch_dir", "`.etcd/backups/CLUSTER`"),
    ],
)
def test_the_page_of_variables_has_the_effective_default(variable: str, expected: str) -> None:
    page = (ROOT / "docs" / "reference" / "variables.md").read_text()
    (default,) = re.findall(rf"(?m)^\| `{variable}` \|[^|]*\|([^|]*)\|", page)
    assert expected in default


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_page_of_playbooks_matches_the_role() -> None:
    from ansible_collections.quorum.etcd.tests.tools.playbooks_page import PAGE, page

    assert PAGE.read_text() == page(), "Run python -m tests.tools.playbooks_page"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_page_of_playbooks_is_complete() -> None:
    page = (ROOT / "docs" / "reference" / "playbooks.md").read_text()
    variables_page = (ROOT / "docs" / "reference" / "variables.md").read_text()
    for_one_run = variables_page.split("### For one run")[1].partition("\n#")[0]
    variable = re.compile(r"(?m)^\| `(etcd_\w+)`")
    advice = "Update tests/tools/playbooks_page.yml"
    assert set(re.findall(r"(?m)^## (\w+)$", page)) == PLAYBOOKS, advice
    assert set(variable.findall(for_one_run)) <= set(variable.findall(page)), advice


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_commands_name_playbooks_and_their_variables() -> None:
    specs = load((ROOT / "roles" / "etcd" / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    text = "\n".join(page.read_text() for page in PAGES).replace("\\\n", "")
    commands = re.findall(r"ansible-playbook [^`\n]*?quorum\.etcd\.([a-z]+)([^`\n]*)", text)
    assert {playbook for playbook, _options in commands} == PLAYBOOKS
    for playbook, options in commands:
        variables = set(re.findall(r"-e (etcd_\w+)=", options)) - {"etcd_inventory_group", "etcd_dns_group"}
        assert variables <= set(specs["main" if playbook == "site" else playbook]["options"]), playbook + options


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_every_page_is_in_the_index() -> None:
    index = ROOT / "docs" / "README.md"
    assert set(MANUAL) <= {index.parent / link for link in links(index.read_text())}


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_page_of_refusals_has_their_texts() -> None:
    from ansible_collections.quorum.etcd.tests.tools.refusals_page import page

    assert (ROOT / "docs" / "reference" / "refusals.md").read_text() == page(), "Run tests/tools/refusals_page.py"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_page_of_findings_has_their_texts() -> None:
    from ansible_collections.quorum.etcd.tests.tools.findings_page import page

    assert (ROOT / "docs" / "reference" / "findings.md").read_text() == page(), "Run tests/tools/findings_page.py"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_manual_lists_the_codes_of_all_changes() -> None:
    from ansible_collections.quorum.etcd.tests.tools.change_codes_table import HEADER, page

    assert HEADER in page()
    assert (ROOT / "docs" / "reference" / "changes.md").read_text() == page(), "Run tests/tools/change_codes_table.py"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_table_of_alerts_matches_the_rules() -> None:
    from ansible_collections.quorum.etcd.tests.tools.alerts_table import PAGE, page

    assert PAGE.read_text() == page(), "Run tests/tools/alerts_table.py"


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_manual_names_the_tested_versions() -> None:
    from ansible_collections.quorum.etcd.tests.tools.stages import RELEASES

    files = [ROOT / "requirements.txt", *ROOT.glob("tests/requirements/*.txt")]
    pins = "".join(path.read_text() for path in files)
    versions = [*re.findall(r"ansible-core==(\d+\.\d+)", pins), *(release.rpartition(".")[0] for release in RELEASES)]
    page = (ROOT / "docs" / "development" / "testing.md").read_text()
    assert [version for version in versions if version not in page] == []


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_every_page_is_in_the_navigation_of_the_site() -> None:
    pages = {path.stem for path in MANUAL}
    assert len(pages) == len(MANUAL), "The site needs a unique name for each page"
    assert pages <= set((ROOT / "docs" / "docsite" / "navigation.md").read_text().split())


@pytest.mark.skipif(not TOOL.exists(), reason="needs a checkout")
def test_the_picture_of_a_run_shows_the_sample_of_an_upgrade() -> None:
    from ansible_collections.quorum.etcd.tests.tools.picture import PICTURE, draw_upgrade

    assert PICTURE.read_text() == draw_upgrade(), "Run python3 -m tests.tools.picture"


@pytest.mark.parametrize("role", ROLES, ids=by_name)
def test_role_has_a_readme(role: Path) -> None:
    assert (role / "README.md").read_text().startswith("# ")


def headings(page: Path) -> set[str]:
    """Return the anchors that GitHub generates for the headings of a page."""
    text = re.sub(r"(?ms)^```.*?^```$", "", page.read_text())
    found = re.findall(r"(?m)^#+ (.+)$", text)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in found}


def links(text: str) -> list[str]:
    return re.findall(r"(?m)(?:\]\(|^\[.+\]: )([^)\s]+)", re.sub(r"(?ms)^ *```.*?^ *```$", "", text))


@pytest.mark.skipif(not GALAXY, reason="needs a checkout")
@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_are_valid(page: Path) -> None:
    for link in links(page.read_text()):
        path, anchor = [*link.split("#"), ""][:2]
        if re.match(r"https?:", path):
            assert not re.match(r"https?://([^/]+\.)?example\.(com|net|org)\b", path), f"{link} is a placeholder"
            assert not re.search("/main/(docs|examples|roles)/", path), f"{link}: use a relative link"
            continue
        target = page.parent / path if path else page
        assert target.exists(), link
        assert not anchor or anchor in headings(target), link


@pytest.mark.skipif(not GALAXY, reason="needs a checkout")
def test_pages_that_the_collection_names_exist() -> None:
    """Check the paths in messages, comments and examples, which are not Markdown links."""
    folders = ("changelogs", "examples", "extensions", "molecule", "playbooks", "plugins", "roles")
    files = [path for folder in folders for path in (ROOT / folder).rglob("*.*") if path.suffix != ".pyc"]
    mentions = [
        (path, page, anchor)
        for path in filter(Path.is_file, [*files, *PAGES])
        for page, anchor in re.findall(r"(?<![\w/])(docs/[\w/-]+\.md)(?:#([\w-]+))?", path.read_text(errors="replace"))
    ]
    assert mentions
    for path, page, anchor in mentions:
        assert (ROOT / page).is_file(), f"{path} names {page}"
        assert not anchor or anchor in headings(ROOT / page), f"{path} names {page}#{anchor}"


@pytest.mark.skipif(not GALAXY, reason="needs a checkout")
def test_links_of_the_archive_lead_to_the_repository() -> None:
    """Relative links do not work on Ansible Galaxy, so the archive for Galaxy needs absolute links."""
    from ansible_collections.quorum.etcd.tests.tools.pages import repository_url, with_links

    repository = "https://git.example.com/etcd"
    for page in (ROOT / "README.md", *ROOT.glob("roles/*/README.md")):
        archived = links(with_links(page, lambda path: repository_url(path, repository)))
        assert [link for link in archived if not link.startswith("https://")] == []
        assert any(link.startswith(f"{repository}/blob/main/docs/") for link in archived)
        assert not any(link.endswith(".svg") and "/raw/main/" not in link for link in archived)


@pytest.mark.skipif(not GALAXY, reason="needs a checkout")
def test_links_become_paths_without_a_repository() -> None:
    from ansible_collections.quorum.etcd.tests.tools.pages import repository_url, with_links

    text = with_links(ROOT / "docs" / "guides" / "dns.md", lambda path: repository_url(path, ""))
    assert "the DNS example (`examples/dns/inventory.yml`)" in text


@pytest.mark.skipif(not GALAXY, reason="needs a checkout")
def test_the_readme_names_the_archive_of_this_version() -> None:
    assert re.findall(r"quorum-etcd-(\S+)\.tar\.gz", (ROOT / "README.md").read_text()) == [GALAXY["version"]]


@pytest.mark.long
@pytest.mark.skipif(
    not (shutil.which("ansible-galaxy", path=Path(sys.executable).parent) and (ROOT / "galaxy.yml").exists()),
    reason="needs ansible-galaxy and a checkout",
)
def test_the_readme_installs_the_collection_where_plays_find_it(tmp_path: Path) -> None:
    """The command must also work after the demo, which links the collection into the checkout."""
    found = re.search(r"^\$ (ansible-galaxy .* \.) ", (ROOT / "README.md").read_text(), re.MULTILINE)
    assert found is not None
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    done = subprocess.run(
        found[1],
        shell=True,
        cwd=ROOT,
        env={**inherited, "HOME": str(tmp_path), "PATH": path},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    installed = tmp_path / ".ansible/collections/ansible_collections/quorum/etcd"
    assert (installed / "playbooks/site.yml").is_file(), done.stdout
    # The collection contains what users and Ansible Galaxy need, and no development tools.
    assert {path.name for path in installed.iterdir()} == {
        *("CHANGELOG.md", "CODE_OF_CONDUCT.md", "CONTRIBUTING.md", "COPYING", "README.md", "SECURITY.md"),
        *("FILES.json", "LICENSES", "MANIFEST.json", "REUSE.toml", "changelogs"),
        *("docs", "examples", "extensions", "meta", "playbooks", "plugins", "roles"),
    }
