# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines exchanges with v2 discovery services, which are recorded from real services and replayed in unit tests."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.tokens import (
    ObservedToken,
    ensure_unused_token,
    observe,
    remove,
)
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.v2 import (
    Http,
    PublicDiscoveryService,
    V2DiscoveryService,
)

RECORDED = Path(__file__).resolve().parents[1] / "fixtures" / "discovery"
REGISTRY = "http://registry.example:2379"
SERVICE = "http://service.example"
TOKEN = "tok"
IDS = ("9948adbefc5965ef", "1148adbefc5965ef", "48adbefc5965ef")

Exchange = t.Dict[str, t.Any]


class Replay:
    """An ``Http`` function that expects the recorded requests in order, and returns the recorded responses."""

    def __init__(self, name: str) -> None:
        self.left: list[Exchange] = json.loads((RECORDED / f"{name}.json").read_text())

    def __call__(self, method: str, url: str, form: t.Mapping[str, str] | None = None) -> tuple[int, str]:
        exchange = self.left.pop(0)
        assert (method, url, form) == (exchange["method"], exchange["url"], exchange["form"])
        return exchange["status"], exchange["body"]


class Stored:
    """An in-memory v2 API for URLs that begin with ``served``, and a public service that creates tokens."""

    def __init__(self, served: str) -> None:
        self.served = served
        self.values: dict[str, str] = {}
        self.refusal: tuple[int, str] | None = None  # if set, the response to the next request
        self.tokens = 0

    def __call__(self, method: str, url: str, form: t.Mapping[str, str] | None = None) -> tuple[int, str]:
        refusal, self.refusal = self.refusal, None
        path = url.partition("?")[0]
        if refusal is not None or not path.startswith(self.served):
            return refusal or (404, "404 page not found")
        if path == f"{SERVICE}/new":
            self.tokens += 1
            self.values[f"{SERVICE}/{self.tokens:032}/_config/size"] = url.rpartition("=")[2]
            return 200, f"{SERVICE}/{self.tokens:032}"
        if method == "PUT":
            self.values[path] = (form or {})["value"]
        if path in self.values:
            return 200, json.dumps({"node": {"key": path, "value": self.values[path]}})
        below = {key: value for key, value in self.values.items() if key.startswith(f"{path}/")}
        nodes = [{"key": key, "value": value} for key, value in below.items() if "/_config/" not in key]
        return (200, json.dumps({"node": {"dir": True, "nodes": nodes}})) if below else (404, '{"errorCode":100}')


class Talk(t.NamedTuple):
    """The results of an exchange, in order: observed tokens, changed flags, and each error's class and message."""

    observed: list[ObservedToken]
    changed: list[bool]
    errors: list[str]


def _error(what: t.Callable[[], t.Any]) -> str:
    try:
        what()
    except QuorumError as error:
        return f"{type(error).__name__}: {error}"
    return "none"


def register(http: Http, url: str, number: int, name: str) -> None:
    """Register a member under a discovery token, as etcd does."""
    form = {"value": f"{name}=http://192.0.2.{number}:2380,{name}=http://198.51.100.{number}:2380"}
    status = http("PUT", f"{url}/{IDS[number]}?prevExist=false", form)[0]
    assert status == 201


def talk_v2(http: Http) -> Talk:
    """Create, use, resize and remove a token on a self-hosted service, with valid and invalid requests."""
    registry = V2DiscoveryService([REGISTRY], http)
    observed = [observe(registry, TOKEN)]
    made = [ensure_unused_token(registry, TOKEN, size) for size in (3, 3, 2)]
    url = registry.observe(TOKEN).url
    previous = observe(registry, TOKEN)
    register(http, url, 0, "c2")
    observed.append(observe(registry, TOKEN))
    register(http, url, 1, "c1")
    observed.append(observe(registry, TOKEN))
    errors = [_error(lambda: ensure_unused_token(registry, TOKEN, 2))]
    register(http, url, 2, "c1")
    observed.append(observe(registry, TOKEN))
    for value in ("many", ""):
        http("PUT", f"{url}/_config/size", {"value": value})
        observed.append(observe(registry, TOKEN))
    changed = [one.changed for one in made]
    changed += [registry.resize(previous, 5), registry.resize(ObservedToken(TOKEN, REGISTRY), 5)]
    http("DELETE", f"{url}/_config/size")
    observed.append(observe(registry, TOKEN))
    changed += [remove(registry, TOKEN).changed, remove(registry, TOKEN).changed]
    errors.append(_error(lambda: observe(registry, f"{REGISTRY}/v3/{TOKEN}")))
    http("PUT", f"{url}", {"value": "a key"})
    errors.append(_error(lambda: observe(registry, TOKEN)))
    return Talk(observed, changed, errors)


def talk_public(http: Http) -> Talk:
    """Create and use a token on a public service, and request tokens that do not exist."""
    registry = PublicDiscoveryService([SERVICE], http)
    made = ensure_unused_token(registry, "", 2)
    assert made.after is not None
    observed = [made.after]
    kept = ensure_unused_token(registry, made.after.token, 2)
    register(http, made.after.url, 0, "c1")
    observed.append(observe(registry, made.after.token.rpartition("/")[2]))
    errors = [_error(lambda: ensure_unused_token(registry, observed[0].token, 2))]
    observed.append(observe(registry, "0" * 32))
    errors += [
        _error(lambda: ensure_unused_token(registry, "0" * 32, 2)),
        _error(lambda: observe(registry, "short")),
        _error(lambda: remove(registry, observed[0].token)),
    ]
    return Talk(observed, [made.changed, kept.changed], errors)
