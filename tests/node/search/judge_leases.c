/* No lease ends before the time that its holder was promised, and `keep` tells the truth. */
#include "tests/node/search/judge.h"

#include <inttypes.h>

static void judge_times(uint64_t began)
{
	const struct entry *e = &history->entry[began];

	if (e->expired_ns && e->expired_ns < e->promised_ns)
		found("a lease ends early", "that of entry %" PRIu64 " %s, by %" PRIu64 " us", began, shown(e->command),
		      (e->promised_ns - e->expired_ns) / 1000);
}

void lease_promise(uint64_t began, uint64_t sent_ns, uint64_t ttl_ms)
{
	struct entry *e = &history->entry[began];
	uint64_t until_ns = sent_ns + ttl_ms * MS * (set.fast ? 9 : 10) / 10;

	if (until_ns > e->promised_ns)
		e->promised_ns = until_ns;
	judge_times(began);
}

void lease_expired(uint64_t began)
{
	history->entry[began].expired_ns = world.now_ns;
	judge_times(began);
}

/* What became of a lease between a request and its reply. */
struct course {
	const struct lease *lease;      /* the last one of that name and id */
	bool was_missing, was_replaced, had_token;
};

static struct course course_of(const struct call *c, const char *name, uint64_t id)
{
	struct course course = {};

	for (uint64_t at = c->low; at <= history->top; at++) {
		const struct state *state = history->entry[at].state;
		const struct lease *lease = model_lease(state, name);
		const json_t *token = lease ? model_token(state, lease) : nullptr;

		if (!lease || (id && lease->id != id)) {
			course.was_missing = true;
			continue;
		}
		course.was_replaced |= course.lease && course.lease->id != lease->id;
		course.had_token |= token ? json_equal(token, field(c->reply, "token")) : !field(c->reply, "token");
		course.lease = lease;
	}
	return course;
}

static void judge_kept(const struct call *c, struct course course)
{
	if (!course.lease)
		found("a lease that has ended is kept", "%s gets %s", shown(c->request), shown(c->reply));
	else if (!course.was_replaced)
		lease_promise(course.lease->began, c->sent_ns, course.lease->ttl_ms);
}

static bool is_listed(const json_t *list, const json_t *item)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (json_equal(json_array_get(list, i), item))
			return true;
	return false;
}

static bool always_lacks(const struct call *c)
{
	for (uint64_t at = c->low; at <= history->top; at++)
		if (!model_lacks(history->entry[at].state, c->request))
			return false;
	return true;
}

void judge_keep(const struct call *c)
{
	const json_t *names = field(c->request, "leases"), *ids = field(c->request, "lease_ids");
	struct course course = course_of(c, string_of(field(c->request, "lease")), number_in(c->request, "lease_id"));
	bool kept = has_type(c->reply, "keep_ok");

	if (kept && always_lacks(c))
		found("keep ignores what it needs", "%s", shown(c->request));
	if (!names && kept)
		judge_kept(c, course);
	if (!names && (kept ? course.lease && !course.had_token : code_of(c->reply) == MISSING && !course.was_missing))
		found("wrong answer to keep", "%s gets %s", shown(c->request), shown(c->reply));
	for (size_t i = 0; kept && i < json_array_size(names); i++)
		if (!is_listed(field(c->reply, "ended"), json_array_get(names, i)))
			judge_kept(c, course_of(c, string_of(json_array_get(names, i)),
						(uint64_t)json_integer_value(json_array_get(ids, i))));
}
