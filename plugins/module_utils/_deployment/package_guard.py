# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Protect a server from the scripts of a distribution's etcd package, which uses the same service name and paths.

Debian's package stops ``etcd.service`` when it is removed and restarts the service when it is updated. When it is
purged, it deletes the user ``etcd`` and ``/var/lib/etcd``. It does all this even if it did not set up the server. The
guard is a hook script that dpkg runs before and after each operation.

The scripts of RPM packages also stop the service, and disable it when the package is installed. The guard changes the
PATH of these scripts, so that they find a ``systemctl`` wrapper that ignores ``etcd.service``.

needrestart restarts a service after an update of its libraries or of its container engine's client, on all hosts at
about the same time. If needrestart is installed, a configuration file excludes the server, regardless of its name.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._machine.files import read_text

HOOK_SCRIPT_NAME, RPM_SCRIPTS_DIRECTORY = "package-guard", "package-scripts"
_PACKAGES = ("etcd-server", "etcd")

# dpkg aborts if a hook fails, so these hooks always succeed.
_DPKG_HOOKS = """\
# Written by quorum.etcd, whose server has the names of Debian's package: see the program.
pre-invoke=[ ! -x {0} ] || {0} before || :
post-invoke=[ ! -x {0} ] || {0} after || :
"""

_DPKG_HOOK_SCRIPT = r"""#!/bin/sh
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

_RPM_MACROS = """\
# Written by quorum.etcd: scripts of packages find the systemctl in this directory first.
%_install_script_path {}:/sbin:/bin:/usr/sbin:/usr/bin:/usr/X11R6/bin
"""

_SYSTEMCTL_WRAPPER = """\
#!/bin/sh
# Written by quorum.etcd, which manages etcd.service: no script of a package may stop, restart or disable it.
case " $* " in
*" etcd "* | *" etcd.service "*) ;;
*) exec /usr/bin/systemctl "$@" ;;
esac
"""


_NEEDRESTART_EXCLUSION = """\
# Written by quorum.etcd: members restart one at a time. needrestart still says so if this one should.
$nrconf{{override_rc}}{{'^{}\\.service$'}} = 0;
"""


class PackageGuard:
    """The package guard of one instance.

    ``has_names`` is true if the instance uses the service name or the data directory of a distribution's package. The
    attribute ``files`` maps the path of each file that this machine needs to its content and mode. ``root`` is for
    tests.
    """

    def __init__(self, service: str, config_dir: str, *, has_names: bool = True, root: str = "/") -> None:
        """Determine the guard files that this machine needs, without writing them."""
        self._root = root
        self._has_names = has_names
        self._release = os.path.join(config_dir, "release")
        # dpkg ignores files with other characters in their names.
        name = f"quorum-{re.sub('[^A-Za-z0-9_-]', '-', service)}"
        self._scripts: dict[str, tuple[str, int]] = {}
        # Each script is listed, and so written, before the file that activates it. A script alone does no harm.
        if has_names and self._has("etc/dpkg/dpkg.cfg.d"):
            program = os.path.join(config_dir, HOOK_SCRIPT_NAME)
            self._scripts[program] = (_DPKG_HOOK_SCRIPT.replace("CONFIG_DIR", config_dir), 0o755)
            self._scripts[os.path.join(root, "etc/dpkg/dpkg.cfg.d", name)] = (_DPKG_HOOKS.format(program), 0o644)
        if has_names and self._has("etc/rpm") and not self._has("etc/zypp"):  # SUSE's scripts do not use the PATH
            directory = os.path.join(config_dir, RPM_SCRIPTS_DIRECTORY)
            self._scripts[os.path.join(directory, "systemctl")] = (_SYSTEMCTL_WRAPPER, 0o755)
            self._scripts[os.path.join(root, f"etc/rpm/macros.{name}")] = (_RPM_MACROS.format(directory), 0o644)
        self.files = dict(self._scripts)
        if self._has("etc/needrestart/conf.d"):
            exception = os.path.join(root, "etc/needrestart/conf.d", f"{name}.conf")
            self.files[exception] = (_NEEDRESTART_EXCLUSION.format(re.escape(service)), 0o644)

    def is_outdated(self) -> bool:
        """Return whether any guard file that this machine needs is missing or has different content."""
        return _any_file_differs(self.files)

    def find_harmful_package(self) -> str:
        """Return the name of an installed package whose scripts could harm the server, or an empty string.

        A Debian package that was removed but not purged still has its ``postrm`` script. Without dpkg, the guard cannot
        protect a server that runs the package's own binary in ``/usr/bin``.
        """
        if not self._has_names:
            return ""
        if self._has("etc/dpkg/dpkg.cfg.d"):
            places = (
                {f"var/lib/dpkg/info/{name}.postrm": name for name in _PACKAGES}
                if _any_file_differs(self._scripts)
                else {}
            )
        else:
            is_kept = (
                self._scripts and not _any_file_differs(self._scripts) and os.path.realpath(self._release) != "/usr/bin"
            )
            places = {} if is_kept else {"usr/lib/systemd/system/etcd.service": "etcd"}
        return next((name for path, name in places.items() if self._has(path)), "")

    def _has(self, path: str) -> bool:
        """Return whether a path exists, given relative to the root directory."""
        return os.path.exists(os.path.join(self._root, path))


def _any_file_differs(files: t.Mapping[str, tuple[str, int]]) -> bool:
    """Return whether any file in ``{path: (content, mode)}`` is missing or has other content. Modes are ignored."""
    return any(read_text(path) != text for path, (text, _mode) in files.items())
