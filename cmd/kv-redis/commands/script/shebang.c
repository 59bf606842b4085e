/* shebang: see shebang.h */
#include "cmd/kv-redis/commands/script/shebang.h"

/* Removes the prefix, if the text has it. */
static bool skip_prefix(struct wire_text *text, const char *prefix)
{
	size_t len = strlen(prefix);

	if (text->len < len || memcmp(text->p, prefix, len))
		return false;
	text->p += len;
	text->len -= len;
	return true;
}

/* Removes the text up to the next separator, and that separator.  Returns the former. */
static struct wire_text next_word(struct wire_text *text, const char *separators)
{
	struct wire_text word = { text->p, 0 };
	size_t skipped;

	while (word.len < text->len && !memchr(separators, text->p[word.len], strlen(separators)))
		word.len++;
	skipped = word.len + (word.len < text->len);
	text->p += skipped;
	text->len -= skipped;
	return word;
}

static bool refuse(struct buf *out, const char *what, struct wire_text word)
{
	resp_put_error(out, "ERR %s: %.*s", what, resp_excerpt(word), word.p);
	return false;
}

/* These flags concern states of Redis that kv-redis does not have. */
static bool is_ignored_flag(struct wire_text flag)
{
	return wire_text_is(flag, "allow-oom") || wire_text_is(flag, "allow-stale") || wire_text_is(flag, "no-cluster") ||
	       wire_text_is(flag, "allow-cross-slot-keys");
}

static bool parse_option(struct wire_text option, enum program_access *access, struct buf *out)
{
	if (!skip_prefix(&option, "flags="))
		return refuse(out, "Unknown lua shebang option", option);
	while (option.len) {
		struct wire_text flag = next_word(&option, ",");

		if (wire_text_is(flag, "no-writes"))
			*access = PROGRAM_NO_WRITES;
		else if (!is_ignored_flag(flag))
			return refuse(out, "Unexpected flag in script shebang", flag);
	}
	return true;
}

bool shebang_parse(struct wire_text *source, enum program_access *access, struct buf *out)
{
	static const char spaces[] = " \t\r";
	struct wire_text rest = *source, line, engine;

	*access = PROGRAM_UNDECLARED;
	if (!skip_prefix(&rest, "#!"))
		return true;
	rest = *source;
	line = next_word(&rest, "\n");
	if (line.len == source->len) {
		resp_put_error(out, "ERR Invalid script shebang");
		return false;
	}
	source->p += line.len;
	source->len -= line.len;
	engine = next_word(&line, spaces);
	if (!wire_text_is(engine, "#!lua"))
		return refuse(out, "Unexpected engine in script shebang", engine);
	*access = PROGRAM_WRITES;
	while (line.len) {
		struct wire_text option = next_word(&line, spaces);

		if (option.len && !parse_option(option, access, out))
			return false;
	}
	return true;
}
