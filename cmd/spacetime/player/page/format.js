// format: converts times and JSON to and from the text that a user reads.
/* exported parseTime, formatTime, indentJson */
'use strict';

const UNITS_NS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9, m: 6e10, h: 3.6e12 };
const INDENT_LEVELS_MAX = 16;

// Parses a time such as '250ms' into nanoseconds.  Returns null for anything else.
function parseTime(text) {
	const match = /^(\d+(?:\.\d+)?)(ns|us|ms|s|m|h)$/.exec(text);
	return match && Math.round(Number(match[1]) * UNITS_NS[match[2]]);
}

function formatTime(ns) {
	return `${(ns / 1e6).toFixed(3)} ms`;
}

// Works on the text, because JSON.parse would round large numbers and refuse a message that was cut.
function indentJson(text) {
	let depth = 0;
	const newLine = () => '\n' + '  '.repeat(Math.max(0, Math.min(depth, INDENT_LEVELS_MAX)));
	if (!text.startsWith('{')) {
		return text;
	}
	return text.replace(/"(?:[^"\\]|\\.)*"?|\{\}|[{}:]|,(?=\s*"[^"]*"\s*:)|\s+/g, token => {
		switch (token) {
		case '{':
			depth++;
			return token + newLine();
		case '}':
			depth--;
			return newLine() + token;
		case ',':
			return token + newLine();
		case ':':
			return ': ';
		default:
			return token.trim();
		}
	});
}
