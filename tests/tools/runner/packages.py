"""The installed packages, for the keys of the cache."""
import re
import subprocess

FIELDS = "db:Status-Status Package binary:Package Version Essential Provides Pre-Depends Depends".split()


def output_of(command):
    return subprocess.run(command, shell=True, capture_output=True, text=True, errors="replace").stdout


def names_in(relations):
    """Returns a, b and c for `a (>= 1), b:any | c`."""
    return re.findall(r"(?:^|[,|])\s*([^\s:,|(]+)", relations)


def installed_by_dpkg():
    layout = "\\t".join(f"${{{field}}}" for field in FIELDS)
    rows = [dict(zip(FIELDS, line.split("\t"))) for line in output_of(f"dpkg-query -W -f '{layout}\\n'").splitlines()]
    return [row for row in rows if row["db:Status-Status"] == "installed"]


def with_dependencies(names, installed):
    """Returns the packages that have or provide one of the names, and all that they depend on."""
    providers = {}
    for package in installed:
        for name in [package["Package"], *names_in(package["Provides"])]:
            providers.setdefault(name, []).append(package)
    found, pending = [], list(names)
    while pending:
        for package in providers.pop(pending.pop(), []):
            found.append(package)
            pending += names_in(package["Pre-Depends"]) + names_in(package["Depends"])
    return found


def versions(packages):
    return sorted({(package["binary:Package"], package["Version"]) for package in packages})


def used_and_all():
    """Returns the versions of the packages that the tests use, and of all packages. Only dpkg can tell them apart."""
    installed = installed_by_dpkg()
    if not installed:
        everything = output_of("rpm -qa | sort; pacman -Q")
        return everything, everything
    names = output_of("MAKEFLAGS= make -s BUILD=/nonexistent list-packages").split()
    names += [package["Package"] for package in installed if package["Essential"] == "yes"]
    return versions(with_dependencies(names, installed)), versions(installed)
