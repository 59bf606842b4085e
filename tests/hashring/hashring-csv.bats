#!/usr/bin/env bats
# hashring --csv, and the warning when -d or -k meets a quoted field.
# shellcheck disable=SC2154 # `run` sets stderr, and hashring.bash sets many
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
load hashring

# keys_of TEXT OPTION...: prints the keys that --csv finds, as a JSON array.
keys_of() {
	printf '%b' "$1" | hashring -n a --csv --json "${@:2}" | jq -cs 'map(.key)'
}

@test "one id has one owner, however its row is quoted" {
	printf '%s\n' Ann,17 '"Smith, Bob",17' '"say ""hi"", Cy","17"' $'"two\nlines",17' $'Dee,17\r' $'Eve,"17"\r' >rows
	run --separate-stderr hashring -n "$many" --csv -k 2 --json <rows
	assert_success
	assert_equal "$stderr" ''
	assert_equal "${#lines[@]}" 6
	assert_equal "$(sort -u <<<"$output")" "$(hashring -n "$many" --json 17)"
}

@test "the key is the field's text without quotes, mark and line end" {
	assert_equal "$(keys_of '"a,b",x\n"a""b",x\n"",x\n,x\n5" disk,x\n"a\r\nb"\r\n last' -k 1)" \
		'["a,b","a\"b","","","5\" disk","a\r\nb"," last"]'
	assert_equal "$(keys_of '\xef\xbb\xbf"a\nb",x\n\xef\xbb\xbfc,x\n' -k 1)" '["a\nb","c"]'
	assert_equal "$(keys_of '"a;b";"c,d"\n' -k 2 -d ';')" '["c,d"]'
	assert_equal "$(keys_of 'a\n"b",\n' -k 2 --else z)" '[null,""]'
}

@test "random tables give the keys that Python's csv module wrote, with threads and across blocks" {
	python3 - <<-'END'
		import csv, random
		random.seed(1)
		rows = [["".join(random.choices('ab ,"\n\r', k=random.randrange(12))) for _ in range(3)] for _ in range(30000)]
		with open("table", "w", newline="") as table, open("keys", "w", newline="") as keys:
		    csv.writer(table).writerows(rows)
		    keys.writelines(row[1] + "\0" for row in rows)
	END
	hashring -n "$many" -0 --json <keys | tr '\0' '\n' >expected
	hashring -n "$many" --csv -k 2 --json -j 3 <table >got
	assert_same_file expected got
	dd bs=37 status=none <table | hashring -n "$many" --csv -k 2 --json --bound 1000 -a ring >got
	assert_same_file expected got
	hashring -n a --csv -k 2 --split parts <table
	assert_same_file table parts/a
}

@test "a malformed record is refused with its line and field, after the records before it" {
	while IFS='|' read -r record message; do
		run --separate-stderr hashring -n a --csv -k 1 < <(printf '"x\ny",1\n%b\n' "$record")
		assert_failure 3
		assert_output $'"x\ny",1\ta'
		assert_regex "$stderr" "^hashring: stdin:3: $message"
	done <<-'END'
		a,"b\nc|field 2 has no closing quote
		a,"b\\"c"|field 2 has text after its closing quote
		a, "b,c"|field 2 has a space before its opening quote
		a,1\rb,2|field 2 has a carriage return outside quotes
	END
	run --separate-stderr hashring -n a --csv -k 1 < <(echo '"open' && yes)
	assert_failure 3
	assert_regex "$stderr" 'stdin:1: longer than .*, or a quote is not closed'
}

@test "--csv needs --field and a usable delimiter" {
	run -2 hashring -n a --csv x
	run -2 hashring -n a --csv -k 1 -d '"' x
	run -2 hashring -n a --csv --json-key k x
}

@test "without --csv, the first quoted field that can change a key gets one warning" {
	{ yes Ann,17 | head -n 100000 && yes '"Smith, Bob",17' | head -n 100000; } >rows
	run --separate-stderr hashring -n a,b -d , -k 2 -j 2 --stats <rows
	assert_success
	assert_regex "$stderr" $'^hashring: stdin:100001: a field is quoted[^\n]*use --csv[^\n]*$'
	for record in 'x,"17"' 'x,17,"two'; do
		run --separate-stderr hashring -n a -d , -k 2 "$record"
		assert_regex "$stderr" $'^hashring: operand:1: [^\n]*use --csv[^\n]*$'
	done
}

@test "quotes after the key, inside a field or in a log with spaces get no warning" {
	run --separate-stderr hashring -n a -d , -k 2 'x,17,"a, b"' '5" disk,17'
	assert_equal "$stderr" ''
	run --separate-stderr hashring -n a -d ' ' -k 3 '::1 "GET /index HTTP/1.1"'
	assert_equal "$stderr" ''
	run --separate-stderr hashring -n a -d '"' -k 2 '"GET /index" 200'
	assert_equal "$stderr" ''
}

@test "a quoted field after a space gets the warning, and after a tab is refused by --csv" {
	run --separate-stderr hashring -n a -d , -k 3 'x, "Smith, Bob", 17'
	assert_regex "$stderr" 'a field is quoted'
	run -3 hashring -n a --csv -k 3 $'x,\t"Smith, Bob",17'
}

@test "a first line with another delimiter gets a warning that names the option" {
	run -0 --separate-stderr hashring -n a --csv -k 1 '17;Ann'
	assert_regex "$stderr" "^hashring: operand:1: .* use -d ';'$"
	run -3 --separate-stderr hashring -n a --csv -k 2 <<<$'Ann\t17'
	assert_regex "$stderr" '^hashring: stdin:1: .* to split at tabs'
	run -0 --separate-stderr hashring -n a -k 1 <<<17,Ann
	assert_regex "$stderr" 'use --csv'
	for record in 'a;b,c' '"a;b"' ab ''; do
		run -0 --separate-stderr hashring -n a --csv -k 1 "$record"
		assert_equal "$stderr" ''
	done
}

@test "decimal commas between semicolons, tabs or bars cause a warning that names the delimiter" {
	for line in '1001;Oslo;12,50' '1,5;2,5' '"1001";"Oslo";-1.234,50 EUR' $'7;Smith, John;1,5E-03\r' '7;"a,b";10:15:00,250'; do
		for delimiter in ';' '|' $'\t'; do
			printf '%s\n' "${line//;/$delimiter}"{,,} Total >rows
			run hashring -n a --csv -k 1 <rows
			assert_output --partial "use -d '${delimiter/$'\t'/\\t}'"
			hashring -n a --csv -k 1 -d "$delimiter" <rows 2>err >out
			assert_equal "$(<err)" ''
		done
	done
}

@test "semicolons, tabs and bars inside the fields of ordinary CSV cause no warning" {
	for rows in '1001,a;b;c,5' '1,2,3;4' 'user7,5;6' '"a;b",12,50' '1, a;b;c' '7,2024-01-01|x' $'1,2\tx,3' '"a;b"' \
		$'1,5;6\n2,7\n3,8;9;10' $'id,tags\n1,5;6\n2,7;8'; do
		hashring -n a --csv -k 1 <<<"$rows" 2>err >out
		assert_equal "$rows $(<err)" "$rows "
	done
}

@test "decimal commas cause the warning after a heading with a comma, and with any separator of digits" {
	for rows in $'Name, first name;Price\na;1,5\nb;2,5' $'# export 2024\na;1,5\nb;2,5' $'\na;1,5\nb;2,5' \
		$'a;1\xc2\xa0234,56' $'a;1\xe2\x80\xaf234\xe2\x80\xaf567,8' 'a;12,5 kg/m²' '2024-01-01T10:00:00,123;a'; do
		run hashring -n a --csv -k 1 <<<"$rows"
		assert_output --partial "use -d ';'"
	done
}
