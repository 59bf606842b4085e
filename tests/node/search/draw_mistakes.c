/* The mistakes that a seed draws (mistake.h). They have their own pace, beside the faults and the requests. */
#include "tests/node/search/mistake.h"

#include <inttypes.h>

constexpr nodeset ALL_NAMES = (1U << NODES) - 1;

static const char *next_action;         /* the second half of a mistake */

static nodeset one_of(nodeset nodes)
{
	nodeset chosen = 0;

	while (nodes && !chosen)
		chosen = nodes & 1U << draw_below(NODES);
	return chosen;
}

static nodeset some_of(nodeset nodes, unsigned count)
{
	nodeset chosen = 0;

	while (count-- > 0)
		chosen |= one_of(nodes & ~chosen);
	return chosen;
}

/* Mostly one node, but also a bare majority or all of them. */
static nodeset draw_victims(void)
{
	return some_of(members(), (unsigned)DRAW(1, 1, 1, 1, 2, set.first / 2 + 1, NODES));
}

static uint64_t draw_off_ms(void)
{
	return 1 + draw_below(DRAW(10, 10, 100, 400, 2500));
}

static uint64_t draw_file_choice(void)
{
	const uint64_t snapshots = COPY_NEWEST_SNAPSHOT | COPY_OLDER_SNAPSHOTS;

	return DRAW(COPY_NEWEST_SNAPSHOT, COPY_NEWEST_SNAPSHOT, snapshots, COPY_NEWEST_SEGMENT, COPY_OLDEST_SEGMENT, COPY_ALL_SEGMENTS,
		    COPY_MANIFEST, COPY_EVERYTHING, COPY_EVERYTHING, 1 + draw_below(COPY_EVERYTHING));
}

static const char *draw_wrong_files(bool is_foreign)
{
	const char *origin = is_foreign ? "foreign" : "peer";
	nodeset victims = draw_victims();
	const char *names = names_of(victims, "");
	const char *source = names_of(one_of(is_foreign ? other_cluster_nodes() : members() & ~one_of(victims)), "");
	uint64_t off_ms = draw_chance(30) ? 0 : draw_off_ms();

	if (!*source)
		return nullptr;
	if (is_foreign && draw_chance(75))
		source = "0";
	if (draw_chance(70))
		return text_of("copy-%s-files %s %" PRIu64 " %s %" PRIu64, origin, names, off_ms, source, draw_file_choice());
	if (!is_foreign && draw_chance(50))
		return text_of("swap-directories %s %" PRIu64 " %s", names_of(one_of(victims), ""), draw_off_ms(), source);
	return text_of("use-%s-directory %s %" PRIu64 " %s", origin, names, off_ms, source);
}

/* A shorter list, a longer one, one with another name, the present members, or only the victims. */
static nodeset draw_list(nodeset victims)
{
	nodeset dropped = some_of(world.first & ~victims, (unsigned)DRAW(1, 1, 2));
	nodeset added = some_of(ALL_NAMES & ~world.first, (unsigned)DRAW(1, 1, 2));
	nodeset shorter = world.first & ~dropped;

	return victims | (nodeset)DRAW(shorter, shorter, world.first | added, shorter | added, members(), 0);
}

static const char *list_action(nodeset victims, uint64_t off_ms, nodeset list)
{
	return text_of("list-members %s %" PRIu64 " %s", names_of(victims, ""), off_ms, names_of(list, ""));
}

/* Returns the first half of a mistake that needs an empty directory. */
static const char *wipe_before(nodeset victims, const char *action)
{
	const char *verb = draw_chance(20) ? "wipe-and-mark" : with.unmounts && draw_chance(50) ? "unmount" : "wipe";

	next_action = action;
	return text_of("%s %s 10", verb, names_of(victims, ""));
}

static const char *draw_wrong_list(void)
{
	nodeset victims = some_of(world.first, (unsigned)DRAW(1, 1, 1, 2, set.first));
	const char *action = list_action(victims, draw_off_ms(), draw_list(victims));

	return world.now_ns && draw_chance(60) ? wipe_before(victims, action) : action;
}

/* The node has the old list, the new list or only itself. */
static const char *draw_forgotten_join(void)
{
	nodeset victims = some_of(world.all & ~world.first, (unsigned)DRAW(1, 1, NODES));
	nodeset list = (nodeset)DRAW(world.first, members() | victims, world.all, victims);
	const char *action = list_action(victims, draw_off_ms(), list);

	if (!victims)
		return nullptr;
	return world.now_ns && draw_chance(70) ? wipe_before(victims, action) : action;
}

/* In half of the cases the survivors are down while the empty nodes start. */
static const char *draw_unmount(void)
{
	nodeset victims = some_of(world.first, (unsigned)DRAW(1, set.first / 2 + 1, set.first - 1));

	if (victims != world.first && draw_chance(50))
		next_action = text_of("crash %s %" PRIu64, names_of(world.first & ~victims, ""), 1000 + draw_below(3000));
	return victims ? text_of("unmount %s %" PRIu64, names_of(victims, ""), draw_off_ms()) : nullptr;
}

static const char *draw_remedy(nodeset mistaken)
{
	nodeset nodes = draw_chance(50) ? mistaken : one_of(mistaken);

	return text_of("%s %s %" PRIu64, draw_chance(75) ? "undo-mistakes" : "start-afresh", names_of(nodes, ""), draw_off_ms());
}

static const char *draw_new_mistake(void)
{
	const bool *const kinds[] = { &with.foreign_files, &with.peer_files, &with.wrong_lists, &with.forgotten_joins, &with.unmounts };
	const bool *kind;

	do
		kind = kinds[draw_below(sizeof(kinds) / sizeof(*kinds))];
	while (!*kind);
	if (kind == &with.wrong_lists)
		return draw_wrong_list();
	if (kind == &with.forgotten_joins)
		return draw_forgotten_join();
	if (kind == &with.unmounts)
		return draw_unmount();
	return world.now_ns || draw_chance(20) ? draw_wrong_files(kind == &with.foreign_files) : nullptr;
}

static nodeset mistaken_nodes(void)
{
	nodeset nodes = 0;

	EACH_NODE(n, world.all)
		if (mistake_is_pending(n) || is_stranger(n) || mistake_of(n)->directory == DIRECTORY_IS_UNMOUNTED)
			nodes |= n->bit;
	return nodes;
}

uint64_t draw_mistake(struct buf *action)
{
	static uint64_t pace_ms;
	const char *text = next_action;
	nodeset mistaken = mistaken_nodes();

	if (!pace_ms)
		pace_ms = DRAW(200, 400, 400, 1000, 2000);
	next_action = nullptr;
	if (!text && mistaken && draw_chance(history->top ? 55 : 90))
		text = draw_remedy(mistaken);
	else if (!text && !world.now_ns && with.wrong_lists && draw_chance(40))
		text = draw_wrong_list();
	else if (!text && (world.now_ns || draw_chance(50)))
		text = draw_new_mistake();
	if (text)
		buf_puts(action, text);
	return next_action ? 0 : (pace_ms / 2 + draw_below(pace_ms)) * MS;
}
