# stored: unpacks the files that earlier releases have written.  tests/fixtures/releases/record describes the parts.
# shellcheck disable=SC2034,SC2154 # the suites use stored_releases, and set top

stored_releases=(0.1.0 0.2.0 0.3.0 0.4.0 0.5.0 0.6.0)

# unpack RELEASE PROGRAM PART: puts the part into the current directory, and replaces any directories n1 to n3.
unpack() {
	rm -rf n[123] "$3"
	tar -xmJf "$top/tests/fixtures/releases/$1.tar.xz" --no-same-owner --strip-components 1 "$2/$3"
	[ ! -d "$3/n1" ] || { mv "$3"/n? . && rmdir "$3"; }
}
