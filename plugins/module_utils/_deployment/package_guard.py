# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What keeps the scripts of a distribution's package from a server that has the package's names.

Debian's package stops ``etcd.service`` when it is removed, restarts it when it is updated, and deletes the user
``etcd`` and ``/var/lib/etcd`` when it is purged, whoever runs a server there. The guard is a program that dpkg runs
before and after its own work.

Scripts of rpm's packages stop it, too, and disable it when the package is installed. They find a ``systemctl`` that
leaves ``etcd.service`` alone, since the guard changes the PATH on which they run.

needrestart restarts services after an update of their libraries, or of the container engine's client that runs them, on
all hosts at about the same time. Where there is one, a file excepts the server, whatever its name.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._machine.files import read_text

PROGRAM, SCRIPTED = "package-guard", "package-scripts"
_PACKAGES = ("etcd-server", "etcd")

# dpkg stops where a hook fails, so these never do.
_HOOKS = """\
# Written by quorum.etcd, whose server has the names of Debian's package: see the program.
pre-invoke=[ ! -x {0} ] || {0} before || :
post-invoke=[ ! -x {0} ] || {0} after || :
"""

_PROGRAM = r"""#!/bin/sh
# Written by quorum.etcd; dpkg runs it before and after its work. Keeps the scripts of Debian's package from the server.
policy=/usr/sbin/policy-rc.d
kept=/usr/bin/.etcd.quorum
case $1 in
before)
    # The package's scripts end at once while there is a guard.
    for script in /var/lib/dpkg/info/etcd.p*[mt] /var/lib/dpkg/info/etcd-server.p*[mt]; do
        if [ -e "$script" ] && ! grep -q quorum "$script"; then
            sed -i '1a ls /etc/dpkg/dpkg.cfg.d/quorum-* >/dev/null 2>\&1 \&\& exit' "$script"
        fi
    done
    # "dpkg --install" runs scripts that are not here yet. They ask for the policy of this machine.
    if [ "$DPKG_HOOK_ACTION" = install ] && [ ! -e $policy ]; then
        printf '#!/bin/sh\n# quorum.etcd\n[ "$1" != etcd.service ] || exit 101\n' >$policy
        chmod +x $policy
    fi
    # A server that runs the package's program keeps it.
    if [ CONFIG_DIR/release -ef /usr/bin ]; then
        ln -f /usr/bin/etcd $kept
    fi
    ;;
after)
    if grep -q '^# quorum.etcd$' $policy; then
        rm $policy
    fi
    if [ ! -e /usr/bin/etcd ]; then
        mv $kept /usr/bin/etcd
    fi
    rm -f $kept
    ;;
esac 2>/dev/null
"""

_MACROS = """\
# Written by quorum.etcd: scripts of packages find the systemctl in this directory first.
%_install_script_path {}:/sbin:/bin:/usr/sbin:/usr/bin:/usr/X11R6/bin
"""

_SYSTEMCTL = """\
#!/bin/sh
# Written by quorum.etcd, which manages etcd.service: no script of a package may stop, restart or disable it.
case " $* " in
*" etcd "* | *" etcd.service "*) ;;
*) exec /usr/bin/systemctl "$@" ;;
esac
"""


_EXCEPTION = """\
# Written by quorum.etcd: members restart one at a time. needrestart still says so if this one should.
$nrconf{{override_rc}}{{'^{}\\.service$'}} = 0;
"""


class PackageGuard:
    """The guard of one instance. ``root`` is for tests.

    ``has_names``: the instance has the service or the data directory of a distribution's package.
    """

    def __init__(self, service: str, config_dir: str, *, has_names: bool = True, root: str = "/") -> None:
        self._root = root
        self._has_names = has_names
        self._release = os.path.join(config_dir, "release")
        # dpkg ignores files with other characters in their names.
        name = f"quorum-{re.sub('[^A-Za-z0-9_-]', '-', service)}"
        self._scripts: dict[str, tuple[str, int]] = {}
        # The program first: package managers do without it, but not with half a guard.
        if has_names and self._has("etc/dpkg/dpkg.cfg.d"):
            program = os.path.join(config_dir, PROGRAM)
            self._scripts[program] = (_PROGRAM.replace("CONFIG_DIR", config_dir), 0o755)
            self._scripts[os.path.join(root, "etc/dpkg/dpkg.cfg.d", name)] = (_HOOKS.format(program), 0o644)
        if has_names and self._has("etc/rpm") and not self._has("etc/zypp"):  # SUSE's scripts do not use the PATH
            directory = os.path.join(config_dir, SCRIPTED)
            self._scripts[os.path.join(directory, "systemctl")] = (_SYSTEMCTL, 0o755)
            self._scripts[os.path.join(root, f"etc/rpm/macros.{name}")] = (_MACROS.format(directory), 0o644)
        self.files = dict(self._scripts)
        if self._has("etc/needrestart/conf.d"):
            exception = os.path.join(root, "etc/needrestart/conf.d", f"{name}.conf")
            self.files[exception] = (_EXCEPTION.format(re.escape(service)), 0o644)

    def missing(self) -> bool:
        """Whether the machine has programs that need a guard, but not this one."""
        return _differ(self.files)

    def threat(self) -> str:
        """The package that could harm the server; empty if there is none.

        One of dpkg that was removed, but not purged, has its scripts, too. rpm has no guard for the package's program.
        """
        if not self._has_names:
            return ""
        if self._has("etc/dpkg/dpkg.cfg.d"):
            places = {f"var/lib/dpkg/info/{name}.postrm": name for name in _PACKAGES} if _differ(self._scripts) else {}
        else:
            is_kept = self._scripts and not _differ(self._scripts) and os.path.realpath(self._release) != "/usr/bin"
            places = {} if is_kept else {"usr/lib/systemd/system/etcd.service": "etcd"}
        return next((name for path, name in places.items() if self._has(path)), "")

    def _has(self, path: str) -> bool:
        return os.path.exists(os.path.join(self._root, path))


def _differ(files: t.Mapping[str, tuple[str, int]]) -> bool:
    return any(read_text(path) != text for path, (text, _mode) in files.items())
