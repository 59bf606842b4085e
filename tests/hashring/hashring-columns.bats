#!/usr/bin/env bats
# hashring --header and --blanks: tables with named columns, and fields as in awk.
# shellcheck disable=SC2154,SC2016 # `run` sets stderr; $1 is awk's
# bats file_tags=tool:hashring,tier:quick,sanitized-only
# inputs: hashring

load ../lib/setup

write_table() {
	seq -f 'someone,%.0f' 600 >rows
	{ echo name,id; cat rows; } >table
	printf '%s\n' a b c >nodes
}

@test "the header precedes every output of whole lines, and changes no owner" {
	write_table
	for mode in '-f nodes '{,-r2,-j2,--reload,--only=a,--bound=1.01} '--diff a,b a,b,c '{--lines,--only=c,--only-old=a}; do
		read -ra options <<<"$mode"
		{ echo name,id; hashring "${options[@]}" --csv -k 2 <rows; } >expected
		hashring "${options[@]}" --csv -k id --header <table | cmp - expected
		hashring "${options[@]}" --header -d , -k 2 < <(cat table) | cmp - expected
	done
}

@test "reports, JSON and lists of keys neither print nor count the header" {
	write_table
	for mode in '-f nodes '{--json,--stats,'--stats --top 3','--stats --bound 1'} '--diff a,b a,b,c '{,--summary,'--only c --json'}; do
		read -ra options <<<"$mode"
		hashring "${options[@]}" --csv -k 2 <rows >expected
		hashring "${options[@]}" --csv -k id --header <table | cmp - expected
	done
}

@test "every file of a split starts with the header, also one without lines" {
	write_table
	for mode in '-n a,b,c=0 --split' '--diff a,b a,b,c --split' '--diff a,b,c a,b --split-old'; do
		read -ra options <<<"$mode"
		hashring "${options[@]}" plain --csv -k 2 <rows
		run -0 hashring "${options[@]}" headed --csv -k id --header <table
		assert_output ''
		for node in a b c; do
			cat <(echo name,id) plain/$node | cmp - headed/$node
		done
	done
}

@test "a name is found behind a byte order mark, in quotes and before a carriage return" {
	printf '\xef\xbb\xbf"a,""b""\nc",,last\r\n1,2,3\r\n' >table
	for name in $'a,"b"\nc' '' last; do
		hashring -n a --csv --header -k "$name" --json <table | jq -j .key
	done >keys
	assert_equal "$(<keys)" 123
	hashring -n a --csv --header -k last --only a <table >output
	cmp output table
	printf '%s\0' $'x\tid' $'1\t7' | hashring -n a -0 --header -k id | cmp - <(printf '%s\0' $'x\tid' $'1\t7\ta')
	printf '%s\0' $'x\tid' $'1\t7' | hashring -n a -0 --header -k id --json | cmp - <(printf '%s\0' '{"key":"7","node":"a"}')
}

@test "a name gets a warning if the header is split into more fields than the first line" {
	run -0 hashring -n a -d , --header -k id < <(printf '%s\n' '"name, full",id,city' Bob,7,Rome)
	assert_line --partial 'stdin:2: the line has fewer fields than the header'
	run -0 hashring -n a --blanks --header -k IMAGE < <(printf '%s\n' 'CONTAINER ID  IMAGE  NAME' 'abc  nginx  web')
	assert_line --partial 'stdin:2: the line has fewer fields than the header'
	run -0 hashring -n a -d ' ' --header -k IMAGE < <(printf '%s\n' 'CONTAINER ID IMAGE NAME' 'abc nginx web')
	assert_line --partial 'stdin:2: the line has fewer fields than the header'
	run -0 hashring -n a --blanks --header -k CMD < <(printf '%s\n' 'PID CMD' '1 sh -c true')
	refute_output --partial hashring:
	run -0 hashring -n a --blanks --header -k Disk < <(printf '%s\n' 'Disk Mounted on' 'sda /')
	refute_output --partial hashring:
	run -0 hashring -n a -d , --header -k name < <(printf '%s\n' id,name,note 1,Bob)
	refute_output --partial hashring:
}

@test "empty input, a header alone and a header without a line end" {
	run -0 hashring -n a --header -k id </dev/null
	assert_output ''
	printf id | hashring -n a --header -k id | cmp - <(echo id)
	printf '\nkey\n' | hashring -n a --header | cmp - <(printf '\nkey\ta\n')
}

@test "errors count the lines of the header" {
	run -3 hashring -n a --csv --header -k id < <(printf '"two\nlines",id\n1,2\n3\n')
	assert_line --regexp '^hashring: stdin:4: no field 2'
}

@test "an unknown or repeated name is an error that empties no file" {
	mkdir shards
	echo kept >shards/a
	run -2 hashring -n a --csv --header -k ID --split shards <<<'name, id'
	assert_output "hashring: --field 'ID': the header, which is the first line, has no such column, only 'name', ' id'"
	run -2 hashring -n a --csv --header -k id --split shards <<<'id,name,id'
	assert_output --partial 'columns 1 and 3 of the header have that name'
	assert_equal "$(<shards/a)" kept
	run -2 hashring -n a --csv --header -k id <<<'name;id'
	assert_output --partial "use -d ';'"
	run -2 hashring -n a --header -k id <<<'name id'
	assert_output --partial 'use --blanks'
	run -2 hashring -n a -d , --header -k id <<<'"name","id"'
	assert_output --partial 'use --csv'
	run -2 hashring -n a --csv --header -k id < <(seq -s , 100000)
	assert_output --regexp "'20', \.\.\.$"
}

@test "a header that would swallow the records is an error" {
	run -3 hashring -n a --header < <(printf 'id\r1\r2\r')
	assert_output --partial 'stdin:1: the header has a carriage return'
	run -3 hashring -n a --header --csv -k 1 < <(printf '"id\n1\n2\n')
	assert_output 'hashring: stdin:1: field 1 has no closing quote'
	run -3 hashring -n a --header --line-max 1K </dev/zero
	assert_output --partial 'stdin:1: the header is longer than 1024 bytes'
	run -3 hashring -n a --header < <(printf '\xff\xfei\0d\0\n\0')
	assert_output --partial 'stdin:1: the input is UTF-16'
}

@test "--blanks finds the fields that awk finds" {
	printf '%s\n' 'a b c' '  a   b' $'\ta \t b\t' ' ' '' 'a' $'é\xc2\xa0x "y z"' $'a\vb c,d' >lines
	for field in 1 2 3; do
		awk -v n=$field '{ print (n > NF ? "null" : $n) }' lines >expected
		hashring -n a --blanks -k $field --else z --json <lines 2>warnings | jq -r .key | cmp - expected
		assert [ ! -s warnings ]
	done
	run -3 hashring -n a --blanks -k 3 <lines
	assert_line 'hashring: stdin:2: no field 3; use --else NODE for such lines'
	run -0 hashring -n a --blanks --header -k CMD --json < <(printf '%5s\t%s \n' PID CMD 17 sh)
	assert_output '{"key":"sh","node":"a"}'
}

@test "-k 1 on lines with spaces and no tab hashes whole lines, and warns once" {
	seq -f 'client - "GET /%.0f" 200' 100000 >plain
	seq -f 'client - "GET /%.0f" "Mozilla (X11; Linux, 64)"' 3 >punctuated
	printf '%s\n' title 'a b' >titled
	for log in plain punctuated titled; do
		for more in -j2 --else=z; do
			hashring -n a,b,c -k 1 $more <$log 2>warnings | cmp - <(hashring -n a,b,c <$log)
			assert_equal "$(wc -l <warnings) $(grep -c 'use --blanks' warnings)" '1 1'
		done
	done
	run -0 hashring -n a -k 1 <punctuated
	assert_line --regexp 'use --blanks; .* semicolons'
	run -0 hashring -n a -k 1 <<<'1,Bob Smith'
	assert_line --regexp 'use --csv .* use --blanks'
	for lines in $'a b\tc' $'a title\nkey\tvalue' key; do
		run -0 --separate-stderr hashring -n a -k 1 <<<"$lines"
		assert_equal "$stderr" ''
	done
}

@test "options that contradict --header or --blanks are usage errors" {
	for mode in '-k id' --blanks '--blanks -k1 '{--csv,-d:} '--header '{key,--requests,--draw,--explain=k,--identify,-k0}; do
		read -ra options <<<"$mode"
		run -2 hashring -n a "${options[@]}" </dev/null
	done
}
