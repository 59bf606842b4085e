/* delimiter: see delimiter.h */
#include "cmd/hashring/input/delimiter.h"

#include <ctype.h>
#include <string.h>

#include "lib/base/mark.h"

enum { UNIT_BYTES_MAX = 8 };    /* of a sign, currency or unit beside a number, with its space */

#define USE_BLANKS "the lines have no tab, so each is a single field; to split at blanks, use --blanks"

/* A log has other delimiters in its text, and a table has blanks.  The byte that comes first is the likelier delimiter. */
enum blanks { NO_BLANKS, BLANKS_FIRST, BLANKS_LATER };
#define CONTAINS(what, remedy) "the line is a single field, but contains " what "; " remedy
#define SINGLE_FIELD(what, remedy) {                                                    \
	[NO_BLANKS] = CONTAINS(what, remedy),                                           \
	[BLANKS_FIRST] = USE_BLANKS "; " remedy,                                        \
	[BLANKS_LATER] = CONTAINS(what, remedy) "; to split at blanks, use --blanks",   \
}

static const struct { char delimiter; const char *single_field[3], *inner_commas; } others[] = {
	{ '\t', SINGLE_FIELD("a tab", "to split at tabs, use -d '\\t'"),
	  "lines are split at commas, but their fields seem to be separated by tabs; use -d '\\t'" },
	{ ';', SINGLE_FIELD("a semicolon", "to split at semicolons, use -d ';'"),
	  "lines are split at commas, but their fields seem to be separated by semicolons; use -d ';'" },
	{ ',', SINGLE_FIELD("a comma", "to split at commas, use --csv without -d"), nullptr },
	{ '|', SINGLE_FIELD("a vertical bar", "to split at bars, use -d '|'"),
	  "lines are split at commas, but their fields seem to be separated by vertical bars; use -d '|'" },
};

/* Returns the first `byte` outside quotes, or `end`. */
static const uint8_t *find_unquoted(const uint8_t *at, const uint8_t *end, char byte)
{
	for (bool quoted = false; at < end && (quoted || *at != (uint8_t)byte); at++)
		quoted ^= *at == '"';
	return at;
}

static size_t count_unquoted(struct ring_key line, char byte)
{
	const uint8_t *end = line.p + line.len;
	size_t n = 0;

	for (const uint8_t *at = line.p; (at = find_unquoted(at, end, byte)) < end; at++)
		n++;
	return n;
}

static bool is_unit(const uint8_t *at, const uint8_t *end)
{
	for (const uint8_t *p = at; p < end; p++)
		if (isdigit(*p) || *p == ',')
			return false;
	return end - at <= UNIT_BYTES_MAX;
}

/* True for a digit, or for what separates the digits of a number or a timestamp, such as a no-break space. */
static bool is_in_number(const uint8_t *field, const uint8_t *at)
{
	if (*at == 'T')
		return at > field && isdigit(at[-1]);
	return isdigit(*at) || *at >= 0x80 || (*at && strchr(".:-/' ", *at));
}

/* True for a field such as 12,50, -1.234,5 EUR, 1,5E-03 or 10:15:00,250. */
static bool is_decimal(const uint8_t *field, const uint8_t *comma, const uint8_t *end)
{
	const uint8_t *first = comma, *last = comma + 1;

	if (first == field || last == end || !isdigit(first[-1]) || !isdigit(*last))
		return false;
	while (first > field && is_in_number(field, first - 1))
		first--;
	while (last < end && isdigit(*last))
		last++;
	if (end - last > 2 && tolower(*last) == 'e' && (last[1] == '+' || last[1] == '-'))
		for (last += 2; last < end && isdigit(*last); )
			last++;
	if (first > field && isalpha(first[-1]) && isdigit(*first))     /* a name such as user7 */
		return false;
	return is_unit(field, first) && is_unit(last, end);
}

/* True if a space follows each comma, as in "Smith, John". */
static bool is_prose(const uint8_t *at, const uint8_t *end)
{
	for (; (at = find_unquoted(at, end, ',')) < end; at++)
		if (at + 1 == end || at[1] != ' ')
			return false;
	return true;
}

/* True if `delimiter` splits the line into fields that explain all its commas. */
static bool explains_commas(struct ring_key line, char delimiter)
{
	const uint8_t *end = line.p + line.len;

	for (const uint8_t *field = line.p, *stop; field < end; field = stop + 1) {
		const uint8_t *comma;

		stop = find_unquoted(field, end, delimiter);
		comma = find_unquoted(field, stop, ',');
		if (comma < stop && !is_decimal(field, comma, stop) && (field == line.p || !is_prose(comma, stop)))
			return false;
	}
	return true;
}

/* A delimiter occurs equally often in the lines of a table.  A few lines, such as a total, may differ. */
static bool is_table(const struct ring_key *record, size_t n, struct ring_key typical, char delimiter)
{
	const size_t delimiters = count_unquoted(typical, delimiter);
	size_t lines = 0, alike = 0;

	if (!delimiters || !explains_commas(typical, delimiter))
		return false;
	for (size_t i = 0; i < n; i++) {
		lines += record[i].len > 1;
		alike += count_unquoted(record[i], delimiter) == delimiters && explains_commas(record[i], delimiter);
	}
	return 3 * alike >= 2 * lines;
}

/* True if a table with commas follows a heading or a title, and the heading is not that of ordinary CSV. */
static bool has_later_table(const struct ring_key *record, size_t n, char delimiter)
{
	const struct ring_key typical = record[n / 2];
	const size_t commas = count_unquoted(typical, ',');

	if (!commas || (count_unquoted(record[0], ',') == commas && !count_unquoted(record[0], delimiter)))
		return false;
	return is_table(record, n, typical, delimiter);
}

static bool contains(const struct keys_conf *conf, struct ring_key line, char byte)
{
	if (conf->csv && line.len && *line.p == '"')
		return count_unquoted(line, byte) > 0;
	return memchr(line.p, byte, line.len) != nullptr;
}

/* True if fields are split at tabs, but the records have only spaces.  With --else, only field 1 is then a whole line. */
static bool needs_blanks(const struct keys_conf *conf, const struct ring_key *record, size_t n)
{
	bool spaces = false;

	if (conf->separator != '\t' || conf->csv || (conf->optional && conf->field > 1))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (contains(conf, record[i], '\t'))
			return false;
		spaces |= contains(conf, record[i], ' ');
	}
	return spaces;
}

static enum blanks order_of_blanks(struct ring_key line, char delimiter)
{
	const uint8_t *end = line.p + line.len;

	return find_unquoted(line.p, end, ' ') < find_unquoted(line.p, end, delimiter) ? BLANKS_FIRST : BLANKS_LATER;
}

const char *delimiter_warning(const struct keys_conf *conf, const struct ring_key *record, size_t n)
{
	const size_t mark = mark_utf8(record->p, record->len);
	const struct ring_key line = { record->p + mark, record->len - mark };
	const bool single_field = !contains(conf, line, conf->separator) && !(conf->blanks && contains(conf, line, '\t'));
	const bool blanks = needs_blanks(conf, record, n);

	for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
		const char other = others[i].delimiter;

		if (single_field && !conf->optional && contains(conf, line, other))
			return others[i].single_field[blanks ? order_of_blanks(line, other) : NO_BLANKS];
		if (conf->separator == ',' && other != ',' &&
		    (is_table(record, n, line, other) || has_later_table(record, n, other)))
			return others[i].inner_commas;
	}
	return blanks ? USE_BLANKS : nullptr;
}
