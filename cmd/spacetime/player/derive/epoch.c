/* epoch: see epoch.h. */
#include "cmd/spacetime/player/derive/epoch.h"

struct epoch epoch_parse(struct scene *s, const struct fieldset *f, const char *name)
{
	struct epoch epoch = { .round = fieldset_number(f, name) };
	struct wire_value round, proposer;
	struct wire_walk walk;

	if (fieldset_walk(f, name, &walk) && wire_walk_next(&walk, &round) && wire_walk_next(&walk, &proposer) &&
	    wire_u64(&round, &epoch.round))
		epoch.proposer = scene_excerpt(s, fieldset_unquote(proposer), WIRE_NAME_BYTES_MAX);
	return epoch;
}

int epoch_compare(struct epoch a, struct epoch b)
{
	if (a.round != b.round)
		return a.round < b.round ? -1 : 1;
	return strcmp(a.proposer ? a.proposer : "", b.proposer ? b.proposer : "");
}

const char *epoch_name(struct scene *s, struct epoch e)
{
	if (!e.proposer)
		return scene_text(s, "%ju", (uintmax_t)e.round);
	return scene_text(s, "%ju.%s", (uintmax_t)e.round, e.proposer);
}

const char *epoch_title(struct scene *s, struct epoch e)
{
	return scene_text(s, "%s %s", e.proposer ? "ballot" : "term", epoch_name(s, e));
}

unsigned epoch_colour(struct scene *s, struct epoch e)
{
	if (e.round == 0)
		return 0;
	if (!e.proposer)
		return (unsigned)((e.round - 1) % SCENE_COLOURS) + 1;
	return scene_assign_colour(s, epoch_name(s, e));
}
