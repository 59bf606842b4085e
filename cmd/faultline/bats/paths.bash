# shellcheck shell=bash
# paths: lets a cluster, which runs in another directory, find the suite's files without changing them.  Loaded by faultline.bash.
#
# Each word of a command has a role, which decides what happens if the word names a file in the current directory:
#
#     program, script   The word becomes the file's absolute path, because the file is only executed.
#     output            The command creates or removes a file of that name.  The name stays, everywhere in the command.
#     transfer          An operand of cp, mv or ln.  The last one is an output, and the others are inputs.
#     input             Any other word.  The cluster gets a copy of the file (copies.bash).
#
# A function that rewrites one word or one shell command sets `_whole`.  Nothing is evaluated.  `_dir` is the directory
# that the suite has chosen for the cluster, if any.  `_is_empty` is set if all nodes start in one new directory.
#
# `_outputs` has a slash and the name of each output, with the value 1.  The value is empty for an input whose name the command may
# also create, as in `cp conf .` or `sed ... conf >conf`.
# shellcheck disable=SC2154 # the callers declare _words, _options, _dir and _is_empty

# faultline_whole_paths COUNT: rewrites the nodes' command in `_words`, and the options of netfault or kvload in `_options`.
faultline_whole_paths() {
	local - _whole _ids _is_survey=1
	local -A _outputs=()
	set +T
	mapfile -t _ids < <(command seq -f n%.0f "$1")
	faultline_update_copies
	# The first pass only collects the outputs and the nodes' names.
	for _is_survey in 1 ''; do
		faultline_whole_words
		faultline_whole_options
	done
}

faultline_whole_words() {
	local _i _role=program _before='' _earlier='' _inputs=''
	for _i in "${!_words[@]}"; do
		_whole=${_words[_i]}
		[[ $_i == 0 && $_whole != */* ]] || faultline_whole_word "$_earlier" "$_before" "$_whole"
		faultline_next_role "${_words[_i]}"
		_earlier=$_before _before=${_words[_i]} _words[_i]=$_whole
	done
}

faultline_whole_options() {
	local _i _before=''
	for _i in "${!_options[@]}"; do
		case ${_options[_i]} in
		--*=*)
			faultline_whole_option "${_options[_i]%%=*}" "${_options[_i]#*=}"
			_whole=${_options[_i]%%=*}=$_whole ;;
		-n?*)
			faultline_whole_option -n "${_options[_i]#-n}"
			_whole=-n$_whole ;;
		*) faultline_whole_option "$_before" "${_options[_i]}" ;;
		esac
		_before=${_options[_i]} _options[_i]=$_whole
	done
}

# faultline_whole_option OPTION VALUE
faultline_whole_option() {
	_whole=$2
	case $1 in
	--plan | --replay) [[ $2 == /* || ! -e $2 ]] || _whole=$PWD/$2 ;;
	--pl | --pla | --rep | --repl | --repla | --ri | --rig | --righ | --right | --rights) faultline_whole_original "$2" ;;
	--rea | --read | --ready | --ju | --jud | --judg | --judge | --ex | --exe | --exec) faultline_whole_command "$2" ;;
	-n | --nod | --node | --client)
		[[ $2 == *=* ]] || return 0
		[ -z "$_is_survey" ] || _ids+=("${2%%=*}")
		faultline_whole_command "${2#*=}"
		_whole=${2%%=*}=$_whole ;;
	esac
	return 0
}

# faultline_next_role WORD: advances `_role` from this word to the next.
faultline_next_role() {
	local _prefix='^(exec|env|command|nice|nohup|setsid|stdbuf|time|timeout|if|then|elif|else|while|until|do|[{!]|-.*|[0-9.]+[smh]?|[^/]+=.*)$'
	local _interpreter='^((.*/bin/)?((ba|da|k|z)?sh|python[0-9.]*|perl|ruby|php|lua[0-9.]*|java)|(/.*/bin/)?node|\.|source)$'
	if [ "$_role" = script ]; then
		[[ $1 =~ ^-[-A-Za-z]+$ ]] || _role=input
	elif [[ $_role != program || $1 =~ $_prefix ]]; then
		return 0
	elif [[ $1 =~ $_interpreter ]]; then
		_role=script
	elif [[ $1 =~ ^(rm|touch|tee|mkdir|mkfifo)$ ]]; then
		_role=output
	elif [[ $1 =~ ^(cp|mv|ln|install)$ ]]; then
		_role=transfer
	else
		_role=input
	fi
}

# faultline_whole_word EARLIER BEFORE WORD: WORD follows the two other words.
faultline_whole_word() {
	local _takes_command='^--(ma|mac|mach|machi|machin|machine|exec)$' _end=$'^[ \t]*($|[;&|)\n]|[0-9]?>)'
	_whole=$3
	if [[ $2 =~ $_takes_command || ${1##*/} =~ ^(ba|da)?sh$ && $2 =~ ^-[a-z]*c$ ]]; then
		faultline_whole_command "$3"
	elif [[ $3 == --*=* ]]; then
		if [[ ${3%%=*} =~ $_takes_command ]]; then faultline_whole_command "${3#*=}"; else faultline_whole_input "${3#*=}"; fi
		_whole=${3%%=*}=$_whole
	elif [ -z "${_in_command:-}" ]; then
		faultline_whole_argument "$3"
	elif [[ $_role == output && "$1 $2" != 'touch -r' || $_role == transfer && $_done != *' -t '* && $_rest =~ $_end ]]; then
		_outputs[/${3#./}]=1
	elif [ "$_role" = transfer ]; then
		_outputs[/${3#./}]+=
		faultline_whole_input "$3"
	elif faultline_is_executed "$3"; then
		faultline_whole_original "$3"
	else
		faultline_whole_input "$3"
	fi
}

faultline_is_executed() {
	[[ $_role == script || $_role == program && -x ${1//\{id\}/n1} ]]
}

# faultline_names_file NAME: a name with {id} stands for the file of n1.  The cluster's own directory takes precedence.
faultline_names_file() {
	local _file=${1//\{id\}/n1}
	[[ -z $_is_survey && $1 != /* && -f $_file && -z ${_outputs[/${1#./}]:-} ]] && [[ -z $_dir || ! -e $_dir/$_file ]]
}

# faultline_whole_original NAME
faultline_whole_original() {
	_whole=$1
	! faultline_names_file "$1" || _whole=$PWD/$1
}

# faultline_whole_copy NAME
faultline_whole_copy() {
	local _id _copy
	for _id in "${_ids[@]}"; do
		[[ $1 != *'{id}'* ]] || faultline_add_copy "${1//\{id\}/$_id}"
	done
	faultline_add_copy "$1"
	_whole=$_copy
}

# faultline_whole_argument WORD: an argument of the nodes' command.  A test's scratch file may be meant for the nodes to write.
faultline_whole_argument() {
	local _dir=$_dir
	local -A _outputs=()
	[[ ! -f $1 || $_dir/$1 -ef $1 ]] || _dir=
	if ! faultline_names_file "$1"; then
		_whole=$1
	elif faultline_is_executed "$1" || [[ $(command realpath -- "$1") == "$(command realpath -- "$BATS_TEST_TMPDIR")"/* ]]; then
		_whole=$PWD/$1
	else
		faultline_whole_copy "$1"
	fi
}

# faultline_whole_input WORD: a word in a shell command or after --option=.  It may also be an output of an unknown program, or
# mere text.  So the cluster's directory gets a link to the copy, and a word that does not look like a path stays as it is.
faultline_whole_input() {
	local _name=${1#./}
	_whole=$1 _inputs+=/$_name/
	faultline_names_file "$1" || return 0
	faultline_whole_copy "$1"
	[[ -n $_is_empty && $_name != *[/\{]* && ${_outputs[/$_name]-unset} == unset ]] || return 0
	command ln -sfT "$_whole" "$faultline_nodes_dir/$_name"
	[[ $1 == *.* || -x $1 ]] || _whole=$1
}

# faultline_note_redirection NAME: a pipeline such as `sed ... conf >conf` still reads the suite's file.
faultline_note_redirection() {
	if [[ $_inputs == */"${1#./}"/* ]]; then _outputs[/${1#./}]+=; else _outputs[/${1#./}]=1; fi
}

# faultline_whole_command COMMAND: a command for sh.  All words after a `cd` stay.
faultline_whole_command() {
	local _rest=$1 _done='' _word _literal _before='' _earlier='' _is_program=1 _in_command=1 _role=program _inputs=''
	# shellcheck disable=SC1003 # the backslash is a member of the set
	local _word_pattern='^([^[:space:];&|<>()`"\'\'']|\\.|'\''[^'\'']*'\''|"([^"\]|\\.)*")+'
	# The whole command may be the name of a file, even with spaces.
	faultline_whole_original "$1"
	[ "$_whole" = "$1" ] || { _whole=$(faultline_quoted "$_whole") && return 0; }
	while [ -n "$_rest" ]; do
		if [[ ! $_rest =~ $_word_pattern ]]; then
			[[ ${_rest:0:1} != [\"\'] ]] || break
			[[ ${_rest:0:1} != [$';&|(`\n'] ]] || _is_program=1 _role=program
			[[ ${_rest:0:1} != [$';&\n'] && $_rest != '||'* ]] || _inputs=
			_done+=${_rest:0:1} _rest=${_rest:1}
			continue
		fi
		_word=${BASH_REMATCH[0]}
		[[ -z $_is_program || $_word != cd ]] || break
		_rest=${_rest:${#_word}}
		! faultline_unquote "$_word" || faultline_whole_shell_word
		[[ $_word =~ ^(exec|env|if|then|else|while|until|do|\{|[A-Za-z_][A-Za-z0-9_]*=.*)$ ]] || _is_program=
		faultline_next_role "$_literal"
		_done+=$_word _earlier=$_before _before=$_literal
	done
	_whole=$_done$_rest
}

# Rewrites `_word`, whose value is `_literal`, and which follows the text `_done`.
faultline_whole_shell_word() {
	_whole=$_literal
	if [[ $_done =~ \>[\|\&]?[[:space:]]*$ ]]; then
		faultline_note_redirection "$_literal"
	elif [[ $_done =~ \<[[:space:]]*$ ]]; then
		faultline_whole_input "$_literal"
	elif [[ -z $_is_program || $_literal == */* ]]; then
		faultline_whole_word "$_earlier" "$_before" "$_literal"
	fi
	[ "$_whole" = "$_literal" ] || _word=$(faultline_quoted "$_whole")
}

# faultline_unquote WORD: sets `_literal` to the word as sh passes it on.  Fails if sh would expand a part of it.
faultline_unquote() {
	local _rest=$1 _quote='' _character
	_literal=
	while [ -n "$_rest" ]; do
		_character=${_rest:0:1} _rest=${_rest:1}
		case $_quote$_character in
		\'\' | \"\") _quote= ;;
		\' | \") _quote=$_character ;;
		[\$\`*?~] | \"[\$\`]) return 1 ;;
		\\ | \"\\)
			[[ -z $_quote || $_rest == [\$\`\"\\]* ]] || _literal+=\\
			_literal+=${_rest:0:1} _rest=${_rest:1} ;;
		*) _literal+=$_character ;;
		esac
	done
}
