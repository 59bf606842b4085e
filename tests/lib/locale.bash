# shellcheck shell=bash
# locale: selects UTF-8 text, and the C locale for everything else.
# LC_ALL=C.UTF-8 has the same effect, but each program would then open twelve locale files instead of one.

unset "${!LC_@}"
export LANG=C LC_CTYPE=C.UTF-8
