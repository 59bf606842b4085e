"""The inputs of the suites, and the temporary tree in which a suite sees only its own.

All inputs are copied to a snapshot before the first suite starts. The cache hashes the copies, and each tree has hard
links to them. A cached pass therefore describes the files that were tested, even if you edit or rebuild during the run.

A missing file alone does not fail every suite: the suite might skip, or expect an error. So each file or directory that
the tree omits is replaced by a trap: a symbolic link whose access time shows whether the suite has tried to follow it.
A directory's access time likewise shows whether the suite has listed it.

Paths are relative to the top of the project. `build` stands for the build directory, wherever that is.
"""
import contextlib
import fnmatch
import functools
import os
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path

ALIASES = {
    "all": "Makefile README.md LICENSE .ci .clang-format .clang-tidy cmd lib man tests build/bin build/share",
    "faultline": "build/bin/faultline build/share/faultline/*.bash",
    "faultline-certs": "build/bin/faultline-certs build/share/faultline/tool.sh",
    "faultline-host": "build/bin/faultline-host build/share/faultline/*.sh",
}
# The rest of the build directory is other builds and the output of earlier runs.
BUILT = {"bin", "cmd", "flags", "layers", "lib", "libfaultline.a", "search", "share", "static", "symbols", "tests"}
# No suite sees these, not even as traps: Node.js looks for the last two in every directory above a script.
HIDDEN = {"__pycache__", "node_modules", "package.json"}
# Every tree has these directories. As traps they would miss `find lib`, which does not follow a link.
SKELETON = {"", "build", "build/bin", "cmd", "lib", "man", "tests", "tests/fixtures"}
NOWHERE = "/nonexistent/undeclared-input"
# The trap for a program is a script, which hides an installed copy in PATH. Its access time changes only if it runs,
# and not when `netfault --hosts` examines every program in PATH.
PROGRAM_TRAP = '#!/bin/sh\necho "$0: the suite does not declare this program" >&2\nexit 127\n'


@dataclass
class Inputs:
    files: set = field(default_factory=set)
    missing: list = field(default_factory=list)  # the words that match no file


class Snapshot:
    def __init__(self, work, build):
        self.root = work / "inputs"
        self.build = build
        self.copied = {}  # the stamp of each copy
        self.names_in = functools.cache(self.names_in)
        self.expand = functools.cache(self.expand)
        with contextlib.suppress(OSError):
            (build / "failures").mkdir()

    def original(self, path):
        """Returns the path of a file outside the trees."""
        top, _, rest = path.partition("/")
        if top != "build":
            return path
        if self.build.name == "san" and rest.startswith("tests/fixtures/"):
            return self.unsanitized_fixture(rest) or self.build / rest
        return self.build / rest

    def unsanitized_fixture(self, program):
        """A fixture is not under test, so an up-to-date one without sanitizers saves time."""
        plain, source = self.build.parent / program, Path(program).with_suffix(".c")
        is_current = plain.is_file() and source.is_file() and plain.stat().st_mtime > source.stat().st_mtime
        return plain if is_current else None

    def names_in(self, directory):
        """Returns the sorted names that a directory of the project had when this was first called for it."""
        try:
            names = set(os.listdir(self.original(directory or ".")))
        except OSError:
            return []
        if directory == "build":
            names &= BUILT
        return sorted(names - HIDDEN)

    def files_below(self, path):
        if os.path.isfile(self.original(path)):
            return [path]
        return [file for name in self.names_in(path) for file in self.files_below(f"{path}/{name}")]

    def expand(self, word):
        """Returns the files that a word of an `inputs:` line stands for."""
        if word in ALIASES:
            return [file for part in ALIASES[word].split() for file in self.expand(part)]
        if word == ".git":
            return [word]
        if word in self.names_in("build/bin"):
            return [f"build/bin/{word}"]
        if word.startswith("/") or ".." in word.split("/"):
            return []
        paths = [""]
        for pattern in Path(word).parts:
            paths = [os.path.join(path, name) for path in paths for name in self.matches(path, pattern)]
        files = [file for path in paths if path for file in self.files_below(path)]
        # The source of a fixture stands for its program too.
        for stem in [file[:-2] for file in files if file.startswith("tests/fixtures/") and file.endswith(".c")]:
            files += self.expand(f"build/{stem}") + self.expand(f"build/{stem}.so")
        return files

    def matches(self, directory, pattern):
        if (directory, pattern) == ("", "build"):
            return ["build"]
        return fnmatch.filter(self.names_in(directory), pattern)

    def add(self, words):
        """Copies the files that the words stand for, and returns them as Inputs."""
        inputs = Inputs()
        for word in words.split():
            files = self.expand(word)
            inputs.files.update(files)
            if not files:
                inputs.missing.append(word)
        for file in inputs.files - self.copied.keys():
            self.copy(file)
        return inputs

    def copy(self, file):
        copy = self.root / file
        copy.parent.mkdir(parents=True, exist_ok=True)
        if file == ".git":
            copy.symlink_to(Path(".git").absolute())
        else:
            # The build's links point to other inputs. Any other link may leave the project, so its target is copied.
            shutil.copy2(self.original(file), copy, follow_symlinks=not file.startswith("build/"))
        self.copied[file] = self.stamp(file)

    def stamp(self, file):
        status = (self.root / file).lstat()
        return status.st_mtime_ns, status.st_mode

    def modified(self, files):
        """Returns the files that a suite has changed through its hard links."""
        return sorted(file for file in files if self.stamp(file) != self.copied[file])


def reset_access_time(path):
    os.utime(path, (0, 0), follow_symlinks=False)


def was_accessed(path):
    """A path that has been removed counts as accessed."""
    return not os.path.lexists(path) or os.lstat(path).st_atime != 0


def traps_work_in(directory):
    """Returns false if the file system records no access times."""
    probe = directory / "probe"
    probe.symlink_to(NOWHERE)
    reset_access_time(probe)
    probe.exists()
    return was_accessed(probe)


def is_python(file):
    if file.is_symlink():
        return False
    with file.open("rb") as contents:
        return file.suffix == ".py" or re.match(rb"#!.*python", contents.read(80)) is not None


class Tree:
    """The directory in which one suite runs once."""

    def __init__(self, parent, snapshot, files):
        parent.mkdir()
        reset_access_time(parent)
        self.root = root = parent / "tree"
        self.files = files
        parents = {str(parent) for file in files for parent in Path(file).parents} - {"."}
        directories = parents | SKELETON
        for directory in sorted(directories):
            (root / directory).mkdir()
        for file in files:
            os.link(snapshot.root / file, root / file, follow_symlinks=False)
        # Suites save the evidence of a failure here.
        (root / "build/failures").symlink_to(snapshot.build / "failures")

        neighbours = {os.path.join(path, name) for path in directories for name in snapshot.names_in(path)}
        self.traps = neighbours - directories - files
        for trap in self.traps:
            if trap.startswith("build/bin/"):
                (root / trap).write_text(PROGRAM_TRAP)
                (root / trap).chmod(0o755)
            else:
                (root / trap).symlink_to(NOWHERE)
        self.incomplete = {os.path.dirname(trap) for trap in self.traps} - {"build/bin"}
        for path in self.traps | self.incomplete:
            reset_access_time(root / path)

    def may_list(self, directory):
        """make lists the top and the build directory, and Python lists the directory of its script."""
        if directory.partition("/")[0] in ("", "build") and "Makefile" in self.files:
            return True
        return any(is_python(self.root / file) for file in self.files if os.path.dirname(file) == directory)

    def undeclared(self):
        """Returns the traps that the suite has followed, and the directories with traps that it has listed."""
        followed = [trap for trap in self.traps if was_accessed(self.root / trap)]
        listed = [path for path in self.incomplete if was_accessed(self.root / path) and not self.may_list(path)]
        # No suite lists the parent. A program such as updatedb has done that, and has then listed the tree too.
        if was_accessed(self.root.parent):
            listed = []
        return sorted(followed + [f"{path or '.'}/" for path in listed])

    def remove(self):
        shutil.rmtree(self.root.parent, ignore_errors=True)
