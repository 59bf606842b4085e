/*
 * scene: a run as a sequence of steps, which the HTML player and the animated SVG both draw.
 *
 * A step is an event of the trace that shows a message or changes a fact.  A fact is one value, such as a node's role or one cell
 * of its log, with the steps in which it holds.  A viewer can therefore open any step without replaying the earlier ones.
 *
 * Invariants: step 0 is the state at the start of the selection.  The steps' times never decrease.  Facts with the same kind,
 * process and key do not overlap.
 */
#ifndef SPACETIME_PLAYER_SCENE_H
#define SPACETIME_PLAYER_SCENE_H

#include "cmd/spacetime/key_labels.h"
#include "lib/base/json/value.h"
#include "lib/core/kit/index.h"

#define SCENE_NEVER UINT32_MAX

enum {
	SCENE_PROCESSES_MAX = 64,
	SCENE_HIDDEN = -1,              /* in place of a process that is not selected */
	SCENE_COLOURS = 6,              /* numbered from 1; 0 is neutral */
	SCENE_LOG_COLUMNS = 8,          /* every view has room for so many cells per row */
	SCENE_TEXT_BYTES_MAX = 256,
};

/* page/scene.js has the same list. */
enum fact_kind {
	FACT_ROLE,                      /* text: role, and term or ballot; colour */
	FACT_STATUS,                    /* text: "crashed", "paused" or the like; number: 1 if the process is down */
	FACT_CELL,                      /* key: index; text: term or ballot, summary, command; colour; is_unproven */
	FACT_COMMIT,                    /* number: index */
	FACT_REGISTER,                  /* key: register; text: promised, accepted, chosen; is_unproven;
					   number: the colour of the promise; colour: that of the acceptance */
	FACT_LINK,                      /* key: destination; text: "cut" or "faulty" */
	/* The next four kinds belong to no process. */
	FACT_FAULTS,                    /* text: the active faults */
	FACT_LAST_COLUMN,               /* number: the last index that a view of the logs should show */
	FACT_ACTIVE_REGISTER,           /* number: register; text: its name */
	FACT_ROLE_VIEW,                 /* number: the register whose roles the nodes show, or 0 for their roles in the log */
	FACT_REGISTER_ROLE,             /* key: register; otherwise as FACT_ROLE */
};

/* The texts come from scene_text, or are constants or nullptr.  All zero means that nothing is known. */
struct fact_value {
	const char *text[3];
	uint64_t number;
	unsigned colour;
	bool is_unproven;               /* the value held earlier, but may have changed */
};

struct fact {
	enum fact_kind kind;
	int process;
	uint64_t key;
	uint32_t from, until;           /* steps; `until` is excluded, or SCENE_NEVER */
	struct fact_value value;
};

/* The importance of a caption.  Playback lingers from WEIGHT_MAJOR on.  The timeline marks the last two. */
enum weight { WEIGHT_NONE, WEIGHT_MESSAGE, WEIGHT_MINOR, WEIGHT_MAJOR, WEIGHT_CANDIDATE, WEIGHT_LEADER };

struct step {
	uint64_t at_ns;
	double play_ms;                 /* see pace.h */
	const char *caption;
	enum weight weight;
};

/* One copy of a message. */
struct transit {
	int src, dest;
	uint32_t sent, ended;           /* steps; `ended` is SCENE_NEVER if the selection ends first */
	const char *label;
	const char *loss;               /* the reason, or nullptr */
	char *json;                     /* owned; the start of the line */
	size_t json_bytes;              /* of the whole line */
	unsigned colour;
	bool is_heartbeat, is_reply;
};

struct process {
	const char *name;
	int order;                      /* its position in --nodes */
	bool is_node;
	double x, y;                    /* see layout.h */
};

/* All zero is an empty scene.  Until scene_start, facts replace each other and captions are ignored. */
struct scene {
	const struct key_labels *key_labels;
	const char *title;
	struct process process[SCENE_PROCESSES_MAX];
	int process_count;
	uint64_t omitted_processes;
	uint64_t last_column;           /* the value of FACT_LAST_COLUMN */
	uint64_t initial_column;        /* the same at step 0 */
	struct step *step;
	struct fact *fact;
	struct transit *transit;
	size_t step_count, step_room, fact_count, fact_room, transit_count, transit_room;
	struct step next;               /* collects the caption of the current event */
	bool has_changed;               /* during the current event */
	struct numbering subjects;      /* of kind, process and key */
	uint32_t *latest_fact;          /* by subject */
	size_t subject_room;
	struct numbering colours;
	void *texts;                    /* a search tree */
	struct memory memory;
};

void scene_release(struct scene *);

/* These return a text that lives as long as the scene.  Equal texts have the same address.  A long text ends with an ellipsis. */
const char *scene_excerpt(struct scene *, struct wire_text, size_t bytes_max);
[[gnu::format(printf, 2, 3)]]
const char *scene_text(struct scene *, const char *format, ...);

/* Returns zeroed memory that lives as long as the scene. */
void *scene_allocate(struct scene *, size_t bytes);
/* Calls numbering_add with the scene's memory. */
uint32_t scene_number(struct scene *, struct numbering *, uint64_t key);
/* Assigns the colours in turn, to the texts in the order of their first appearance. */
unsigned scene_assign_colour(struct scene *, const char *text);

/* Adds step 0. */
void scene_start(struct scene *, uint64_t at_ns);

void scene_begin_event(struct scene *, uint64_t at_ns);
/* The following calls describe the current event.  They ignore SCENE_HIDDEN.  A key is at most 2^53. */
void scene_set(struct scene *, enum fact_kind, int process, uint64_t key, struct fact_value);
/* Scrolls the logs forward to a changed cell.  They scroll back only to a cell that was overwritten. */
void scene_reveal_index(struct scene *, uint64_t index, bool is_overwritten);
/*
 * Each major caption gets its own step.  Without one, the first caption of the greatest weight is kept.  From WEIGHT_MINOR on,
 * a caption alone makes the event a step.
 */
[[gnu::format(printf, 4, 5)]]
void scene_caption(struct scene *, int process, enum weight, const char *format, ...);
/* Returns the transit's number. */
uint32_t scene_add_transit(struct scene *, struct transit);
void scene_end_transit(struct scene *, uint32_t transit, const char *loss);
/* Adds a step if the event has changed the scene. */
void scene_end_event(struct scene *);

static inline bool scene_has_started(const struct scene *s)
{
	return s->step_count > 0;
}

static inline bool facts_overlap(const struct fact *a, const struct fact *b)
{
	return a->from < b->until && b->from < a->until;
}

#endif
