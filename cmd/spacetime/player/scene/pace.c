/* pace: see pace.h. */
#include "cmd/spacetime/player/scene/pace.h"
#include "lib/base/err.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
	SLOWDOWN = 20,                  /* of idle time */
	IDLE_MS_MAX = 400,
	MESSAGE_MS = 1000,
	HEARTBEAT_MS = 250,
};

static double earliest_end_ms(const struct scene *s, const struct transit *t)
{
	return s->step[t->sent].play_ms + (t->is_heartbeat ? HEARTBEAT_MS : MESSAGE_MS);
}

/* player.js has the same rule. */
static double reading_ms(const char *caption)
{
	bool has_two_sentences = strstr(caption, ". ") != nullptr;

	return has_two_sentences ? 2 * PACE_CAPTION_MS : PACE_CAPTION_MS;
}

void pace_steps(struct scene *s)
{
	const struct transit **ending = must_calloc(s->step_count, sizeof *ending);
	double caption_read_ms = IDLE_MS_MAX;

	for (size_t i = 0; i < s->transit_count; i++)
		if (s->transit[i].ended != SCENE_NEVER)
			ending[s->transit[i].ended] = &s->transit[i];
	for (size_t i = 1; i < s->step_count; i++) {
		const struct step *previous = &s->step[i - 1];
		struct step *step = &s->step[i];
		double idle_ms = (double)(step->at_ns - previous->at_ns) / 1e6;

		step->play_ms = previous->play_ms + fmin(ceil(idle_ms * SLOWDOWN), IDLE_MS_MAX);
		if (ending[i])
			step->play_ms = fmax(step->play_ms, earliest_end_ms(s, ending[i]));
		if (step->weight >= WEIGHT_MAJOR) {
			step->play_ms = fmax(step->play_ms, caption_read_ms);
			caption_read_ms = step->play_ms + reading_ms(step->caption);
		}
	}
	free(ending);
}
