# Keeps `make check` quick. `make check-long` and a plain `bats FILE` run everything at full size.

# scaled FULL QUICK [SANITIZED]: prints the count, size or step for this run. `make check` and CI use QUICK. Under sanitizers
# they use SANITIZED, if that is given.
scaled() {
	if ((!CHECK_QUICK)); then
		echo "$1"
	elif [ -z "${SAN:-}" ]; then
		echo "$2"
	else
		echo "${3:-$2}"
	fi
}

# built_fixture BUILD NAME: prints the path of the program tests/NAME, and fails if make has not built it.
built_fixture() {
	[ -x "$1/tests/$2" ] && echo "$1/tests/$2"
}
