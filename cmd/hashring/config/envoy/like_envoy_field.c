/* like_envoy_field: reads fields as Envoy does, by the JSON mapping of Protocol Buffers; see like_envoy.h. */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char true_words[] = "true True TRUE yes Yes YES y Y on On ON";
static const char false_words[] = "false False FALSE no No NO n N off Off OFF";

void envoy_fail(struct envoy_reader *r, size_t line, const char *fmt, ...)
{
	va_list ap;

	if (r->failed)
		return;
	r->failed = true;
	r->fault->line = line;
	va_start(ap, fmt);
	vsnprintf(r->fault->why, sizeof r->fault->why, fmt, ap);
	va_end(ap);
}

/* A field has its name in snake_case or in lowerCamelCase. */
bool envoy_field_is(const struct yaml_value *key, const char *name)
{
	const char *at = key->text;

	for (; *name; name++, at++) {
		if (*at == *name)
			continue;
		if (*name != '_' || *at != toupper((unsigned char)name[1]))
			return false;
		name++;
	}
	return !*at;
}

const struct yaml_value *envoy_field(const struct yaml_value *message, const char *name)
{
	return yaml_find(message, name, envoy_field_is);
}

const char *envoy_string(const struct yaml_value *message, const char *name)
{
	return yaml_text(envoy_field(message, name)).p;
}

const struct yaml_value *envoy_message(struct envoy_reader *r, const struct yaml_value *message, const char *name)
{
	const struct yaml_value *v = envoy_field(message, name);

	if (!v || v->kind == YAML_MAPPING)
		return v;
	envoy_fail(r, v->line, "%s must be a mapping of fields: check its indentation", name);
	return nullptr;
}

/* Without quotes, YAML also has hexadecimal and octal integers. */
static bool parse_number(const struct yaml_value *v, double *number)
{
	char *end;

	if (v->kind != YAML_SCALAR || !v->len || !strchr("0123456789+-.", *v->text))
		return false;
	*number = (double)strtoll(v->text, &end, v->plain ? 0 : 10);
	if (*end)
		*number = strtod(v->text, &end);
	return !*end && isfinite(*number);
}

/* A wrapper type may be written as a message with the field `value`. */
static const struct yaml_value *scalar_field(const struct yaml_value *message, const char *name)
{
	const struct yaml_value *v = envoy_field(message, name), *wrapped = envoy_field(v, "value");

	return wrapped ? wrapped : v;
}

uint32_t envoy_number(struct envoy_reader *r, const struct yaml_value *message, const char *name, struct envoy_range range)
{
	const struct yaml_value *v = scalar_field(message, name);
	double number;

	if (!v)
		return range.absent;
	if (parse_number(v, &number) && number >= range.least && number <= range.most && number == floor(number))
		return (uint32_t)number;
	envoy_fail(r, v->line, "%s is '%.60s', but must be a whole number from %u to %u", name, v->text, range.least, range.most);
	return range.absent;
}

bool envoy_boolean(struct envoy_reader *r, const struct yaml_value *message, const char *name)
{
	const struct yaml_value *v = scalar_field(message, name);
	struct wire_text text = yaml_text(v);

	if (word_among(&text, true_words))
		return true;
	if (v && !word_among(&text, false_words))
		envoy_fail(r, v->line, "%s is '%.60s', but must be true or false", name, v->text);
	return false;
}

unsigned envoy_enum(struct envoy_reader *r, const struct yaml_value *message, const char *name, const char *const *values)
{
	const struct yaml_value *v = envoy_field(message, name);
	char known[200] = "";
	double number;

	if (!v)
		return 0;
	if (!parse_number(v, &number))
		number = -1;
	for (unsigned i = 0; values[i]; i++)
		if (!strcasecmp(v->text, values[i]) || number == i)
			return i;
	for (size_t i = 0, len = 0; values[i]; i++, len = strlen(known))
		snprintf(known + len, sizeof known - len, "%s%s", i ? ", " : "", values[i]);
	envoy_fail(r, v->line, "%s is '%.60s', but must be one of %s", name, v->text, known);
	return 0;
}

/*
 * In YAML, Envoy keeps a fraction as text, and prints an integer beyond 32 bits in decimal.  In JSON, which is recognized
 * by the quotes around the field's name, only a quoted value is a string.
 */
const char *envoy_struct_string(struct envoy_reader *r, const struct yaml_value *v)
{
	const struct yaml_value *name = v - 1;
	struct wire_text text = yaml_text(v);
	char decimal[sizeof "-9223372036854775808"], *end;
	long long number;

	if (v->kind != YAML_SCALAR)
		return nullptr;
	if (!v->plain)
		return v->text;
	if (word_among(&text, true_words) || word_among(&text, false_words))
		return nullptr;
	if (!name->plain && parse_number(v, &(double){ 0 }))
		return nullptr;
	errno = 0;
	number = strtoll(v->text, &end, 0);
	if (*end || errno)
		return v->text;
	if (number >= INT32_MIN && number <= INT32_MAX)
		return nullptr;
	return nodes_keep(r->nodes, decimal, (size_t)snprintf(decimal, sizeof decimal, "%lld", number));
}

bool envoy_has_type(const struct yaml_value *message, const char *suffix)
{
	struct wire_text type = yaml_text(envoy_field(message, "@type"));
	size_t len = strlen(suffix);

	return type.len >= len && !strcmp(type.p + type.len - len, suffix);
}
