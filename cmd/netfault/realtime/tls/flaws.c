/* flaws: see flaws.h */
#include "cmd/netfault/realtime/tls/flaws.h"
#include "lib/base/err.h"

#include <stdarg.h>
#include <stdio.h>
#include <time.h>

struct flaw *flaws_add(struct flaws *all, enum flaw_kind kind, const char *format, ...)
{
	struct flaw flaw = { .kind = kind, .from = INT64_MIN, .until = INT64_MAX };
	va_list arguments;

	va_start(arguments, format);
	if (vasprintf(&flaw.text, format, arguments) < 0)
		die_of_memory(strlen(format));
	va_end(arguments);
	MUST_RESERVE(all->at, all->room, all->count + 1);
	all->at[all->count] = flaw;
	return &all->at[all->count++];
}

void flaws_release(struct flaws *all)
{
	for (size_t i = 0; i < all->count; i++)
		free(all->at[i].text);
	free(all->at);
}

static bool applies(const struct flaw *f)
{
	const time_t now = time(nullptr);

	return f->from <= now && now < f->until;
}

static bool has_text(const struct flaws *all, const char *text)
{
	for (size_t i = 0; i < all->count; i++)
		if (applies(&all->at[i]) && !strcmp(all->at[i].text, text))
			return true;
	return false;
}

const struct flaw *flaws_first(const struct flaws *all, enum flaw_kind least, const struct flaws *known)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->at[i].kind >= least && applies(&all->at[i]) && !(known && (all->at[i].is_revocation || has_text(known, all->at[i].text))))
			return &all->at[i];
	return nullptr;
}

bool flaws_include(const struct flaws *all, enum flaw_kind kind)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->at[i].kind == kind && applies(&all->at[i]))
			return true;
	return false;
}

const char *flaws_obstacle(const struct flaws *all)
{
	if (flaws_include(all, FLAW_DATES))
		return "its certificate has expired or is not valid yet";
	return flaws_include(all, FLAW_PURPOSE) ? "its certificate is not valid for a server" : nullptr;
}

static bool is_logged(const struct buf *logged, const char *text)
{
	for (const char *line = nullptr; (line = buf_next_string(logged, line));)
		if (!strcmp(line, text))
			return true;
	return false;
}

void flaws_log(const struct flaws *all, struct buf *logged)
{
	struct buf current = {};

	for (const struct flaw *f = all->at; f && f < all->at + all->count; f++) {
		if (!applies(f) || is_logged(&current, f->text))
			continue;
		if (!is_logged(logged, f->text))
			warn("%s", f->text);
		buf_add(&current, f->text, strlen(f->text) + 1);
	}
	buf_release(logged);
	*logged = current;
}
