#!/usr/bin/env bats
# netfault --lose-unsynced: what a crash takes back of files, for any program.
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/fixtures/nodes/echo.c

load unsynced.bash

setup_file() {
	network_build
	# keep HOW: keeps what it is asked to write in a file, and says each time what is in the file.
	cat >"$BATS_FILE_TMPDIR/keep.c" <<-'C'
		#include <fcntl.h>
		#include <stdio.h>
		#include <string.h>
		#include <unistd.h>
		static void read_kept(char kept[100])
		{
			FILE *f = fopen("kept", "r");
			kept[f ? fread(kept, 1, 99, f) : 0] = '\0';
			if (f)
				fclose(f);
		}
		static void flush(const char *path)
		{
			int fd = open(path, O_RDONLY);
			fsync(fd);
			close(fd);
		}
		static void keep(const char *how, char value)
		{
			int renames = !strcmp(how, "renames");
			char before[100] = "";
			FILE *f = fopen(renames ? "new" : "kept", renames ? "w" : "a");
			if (renames)
				read_kept(before);
			fprintf(f, "%s%c,", before, value);
			fclose(f);
			if (renames)
				rename("new", "kept");
			else if (strcmp(how, "forgets"))
				flush("kept");
			if (!strcmp(how, "flushes"))
				flush(".");
		}
		int main(int argc, char **argv)
		{
			char line[4096], kept[100];
			while (argc == 2 && fgets(line, sizeof(line), stdin)) {
				char *value = strstr(line, "\"value\":\"");
				if (value)
					keep(argv[1], value[9]);
				read_kept(kept);
				printf("{\"src\":\"n1\",\"dest\":\"w\",\"body\":{\"kept\":\"%s\"}}\n", kept);
				fflush(stdout);
			}
			return 0;
		}
	C
	${CC:-cc} -O1 -o "$BATS_FILE_TMPDIR/bin/keep" "$BATS_FILE_TMPDIR/keep.c"
}

@test "a program that flushes what it writes loses nothing, whatever the seed" {
	crashes "exec keep flushes"
	assert_equal "$(cat kept)" '"kept":"a,b,c,"'
}

@test "one that forgets to loses some of it, and not for every seed" {
	seeds=10 crashes "exec keep forgets"
	grep -qF '"a,b,c,"' kept
	grep -qF '""' kept
}

@test "one that flushes the file and not its directory loses the file" {
	crashes "exec keep file"
	assert_equal "$(cat kept)" $'"kept":""\n"kept":"a,b,c,"'
}

@test "one that renames a file it did not flush is found out" {
	seeds=10 crashes "exec keep renames"
	[ "$(wc -l <kept)" -ge 3 ]
}

@test "a static program is no exception" {
	${CC:-cc} -O1 -static -o still "$BATS_FILE_TMPDIR/keep.c"
	crashes "exec $PWD/still flushes"
	assert_equal "$(cat kept)" '"kept":"a,b,c,"'
	crashes "exec $PWD/still forgets"
	[ "$(wc -l <kept)" -ge 2 ]
}

# bats test_tags=long
@test "a shell with its programs: sync makes the difference" {
	shell() {
		printf '%s' "while read -r l; do case \$l in *write*) echo x >>kept; $1;; esac; echo '{\"src\":\"n1\",\"dest\":\"w\",\"body\":{\"kept\":\"'\$(tr -dc x <kept | wc -c)'\"}}'; done"
	}
	crashes "$(shell sync)"
	assert_equal "$(cat kept)" '"kept":"3"'
	crashes "$(shell :)"
	[ "$(wc -l <kept)" -ge 2 ]
}

@test "the same seed loses the same, and twice is the same to the byte" {
	netfault --virtual --twice --lose-unsynced --seed 3 --until 2s --plan "$PWD/plan" -n 1 -- keep forgets <lines
	crash 2 "exec keep forgets" >one
	crash 2 "exec keep forgets" >two
	diff one two
}

@test "without the option a crash leaves what was written" {
	netfault --virtual --scratch --seed 1 --until 2s --plan "$PWD/plan" -n 1 -- keep forgets <lines >out
	grep -qF '"a,b,c,"' out
}
