# shellcheck shell=bash
# paths: makes the names of the test's files absolute, because the cluster runs in another directory.  Loaded by faultline.bash.
#
# A function that rewrites one word or one shell command sets `_whole`.  Nothing is evaluated.  `_dir` is the directory
# that the suite has chosen for the cluster, if any.
# shellcheck disable=SC2154 # the callers declare _words, _options and _dir

# Rewrites the nodes' command in `_words`, and netfault's options in `_options`.
faultline_whole_paths() {
	local - _i _whole _before='' _earlier=''
	set +T
	for _i in "${!_words[@]}"; do
		_whole=${_words[_i]}
		[[ $_i == 0 && $_whole != */* ]] || faultline_whole_word "$_earlier" "$_before" "$_whole"
		_earlier=$_before _before=${_words[_i]} _words[_i]=$_whole
	done
	faultline_whole_options
}

# Rewrites the options of netfault or kvload in `_options`.
faultline_whole_options() {
	local _i _whole _before=''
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
	--pl | --pla | --rep | --repl | --repla | --ri | --rig | --righ | --right | --rights) faultline_whole_file "$2" ;;
	--rea | --read | --ready | --ju | --jud | --judg | --judge | --ex | --exe | --exec) faultline_whole_command "$2" ;;
	-n | --nod | --node | --client)
		[[ $2 == *=* ]] || return 0
		faultline_whole_command "${2#*=}"
		_whole=${2%%=*}=$_whole ;;
	esac
	return 0
}

# faultline_whole_word EARLIER BEFORE WORD: WORD is an argument, and follows the two other words.
faultline_whole_word() {
	local _takes_command='^--(ma|mac|mach|machi|machin|machine|exec)$'
	if [[ $2 =~ $_takes_command || ${1##*/} =~ ^(ba|da)?sh$ && $2 =~ ^-[a-z]*c$ ]]; then
		faultline_whole_command "$3"
	elif [[ $3 == --*=* ]]; then
		if [[ ${3%%=*} =~ $_takes_command ]]; then faultline_whole_command "${3#*=}"; else faultline_whole_file "${3#*=}"; fi
		_whole=${3%%=*}=$_whole
	elif [[ -z ${_in_command:-} && $3 != /* && -f $3 ]]; then
		_whole=$PWD/$3
	else
		faultline_whole_file "$3"
	fi
}

# faultline_whole_file NAME: a name with {id} stands for the file of n1.  The cluster's own directory takes precedence.
faultline_whole_file() {
	local _file=${1//\{id\}/n1}
	_whole=$1
	[[ $1 == /* || ! -f $_file || -n ${_dir:-} && -e $_dir/$_file ]] || _whole=$PWD/$1
}

# faultline_whole_command COMMAND: a command for sh.  The target of an output redirection stays, as does all after a `cd`.
faultline_whole_command() {
	local _rest=$1 _done='' _word _literal _before='' _earlier='' _is_program=1 _in_command=1
	# shellcheck disable=SC1003 # the backslash is a member of the set
	local _word_pattern='^([^[:space:];&|<>()`"\'\'']|\\.|'\''[^'\'']*'\''|"([^"\]|\\.)*")+'
	# The whole command may be the name of a file, even with spaces.
	faultline_whole_file "$1"
	[ "$_whole" = "$1" ] || { _whole=$(faultline_quoted "$_whole") && return 0; }
	while [ -n "$_rest" ]; do
		if [[ ! $_rest =~ $_word_pattern ]]; then
			[[ ${_rest:0:1} != [\"\'] ]] || break
			[[ ${_rest:0:1} != [$';&|(`\n'] ]] || _is_program=1
			_done+=${_rest:0:1} _rest=${_rest:1}
			continue
		fi
		_word=${BASH_REMATCH[0]}
		[[ -z $_is_program || $_word != cd ]] || break
		_rest=${_rest:${#_word}}
		if faultline_unquote "$_word" && [[ ! $_done =~ \>[\|\&]?[[:space:]]*$ && (-z $_is_program || $_literal == */*) ]]; then
			faultline_whole_word "$_earlier" "$_before" "$_literal"
			[ "$_whole" = "$_literal" ] || _word=$(faultline_quoted "$_whole")
		fi
		[[ $_word =~ ^(exec|env|if|then|else|while|until|do|\{|[A-Za-z_][A-Za-z0-9_]*=.*)$ ]] || _is_program=
		_done+=$_word _earlier=$_before _before=$_literal
	done
	_whole=$_done$_rest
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
