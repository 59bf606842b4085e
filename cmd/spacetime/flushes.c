/* flushes: see flushes.h. */
#include "cmd/spacetime/flushes.h"
#include "lib/base/err.h"
#include "lib/base/svg.h"
#include "cmd/spacetime/draw.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

enum {
	FLUSHES_MAX = 1000000,
	FEW_FLUSHES = 60,
	BAR_NEAR_PX = 9, BAR_FAR_PX = 15,       /* from the host's line */
	CROSS_PX = 4, LABEL_PX_MAX = 80,
};

struct flush {
	const struct lane *lane;
	uint64_t start, end;
	enum trace_flush_result result;
	char *file;
};

static const struct look {
	const char *name, *class;
	enum sign sign;
	double length_px_min;
} looks[] = {
	[TRACE_FLUSH_OK] = { "flush", "flush", SIGN_FLUSH, 2 },
	[TRACE_FLUSH_FAILED] = { "failed flush", "flush failed", SIGN_FLUSH_FAILED, 8 },
	[TRACE_FLUSH_INTERRUPTED] = { "interrupted flush", "flush interrupted", SIGN_FLUSH_INTERRUPTED, 8 },
};

const char *flush_name(enum trace_flush_result result)
{
	return looks[result].name;
}

struct wire_text flush_file(const struct trace_event *e)
{
	if (!e->text.len)
		return wire_text_of("all files");
	return (struct wire_text){ e->text.p, MIN(e->text.len, HOVER_BYTES) };
}

/* --- Selection --- */

void flushes_add(struct spacetime *s, const struct trace_event *e)
{
	const struct lane *lane = names_lane(s, e->node);
	struct wire_text file = flush_file(e);
	struct flushes *all = &s->flushes;
	char *copy;

	if (!lane || e->end < s->o.from_ns || e->start > s->o.to_ns || (s->full && e->start > s->full_at))
		return;
	if (all->count == FLUSHES_MAX) {
		all->left_out++;
		return;
	}
	copy = memcpy(must_calloc(file.len + 1, 1), file.p, file.len);
	MUST_RESERVE(all->flush, all->room, all->count + 1);
	all->flush[all->count++] = (struct flush){ lane, e->start, e->end, e->result, copy };
}

uint64_t flushes_recent_start(const struct flushes *all, size_t count)
{
	uint64_t start = UINT64_MAX;

	for (size_t i = all->count - MIN(count, all->count); i < all->count; i++)
		start = MIN(start, all->flush[i].start);
	return start;
}

void flushes_release(struct flushes *all)
{
	for (size_t i = 0; i < all->count; i++)
		free(all->flush[i].file);
	free(all->flush);
}

static bool is_in_gap(const struct spotlight *light, const struct flush *f)
{
	for (size_t i = 0; i < light->gaps; i++)
		if (f->start > light->gap[i].from && f->end < light->gap[i].to)
			return true;
	return false;
}

void flushes_select(struct page *p)
{
	struct flushes *all = &p->s->flushes;
	size_t kept = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct flush *f = &all->flush[i];
		bool is_left_out = f->result == TRACE_FLUSH_OK && is_in_gap(&p->s->light, f);

		all->left_out += is_left_out;
		if (is_left_out || f->start > p->end || f->end < p->from)
			free(f->file);
		else
			all->flush[kept++] = *f;
	}
	all->count = kept;
}

/* Flushes get room on the time axis, unless they far outnumber the messages. */
void flushes_find_moments(const struct page *p, struct moments *m)
{
	const struct flushes *all = &p->s->flushes;

	if (all->count > p->s->messages + FEW_FLUSHES)
		return;
	for (size_t i = 0; i < all->count; i++) {
		moments_add(m, MAX(all->flush[i].start, p->from));
		moments_add(m, MIN(all->flush[i].end, p->end));
	}
}

void flushes_find_signs(struct page *p)
{
	for (size_t i = 0; i < p->s->flushes.count; i++)
		p->sign[looks[p->s->flushes.flush[i].result].sign] = true;
}

/* --- Drawing --- */

static void draw_bar(struct page *p, const struct flush *f)
{
	const struct look *look = &looks[f->result];
	double u0 = f->lane->u - BAR_FAR_PX, u1 = f->lane->u - BAR_NEAR_PX;
	double v1 = timeline_v(&p->time, f->end), v0 = fmin(timeline_v(&p->time, f->start), v1 - look->length_px_min);
	FILE *out = p->sheet.out;

	fprintf(out, "<g><title>%s of ", look->name);
	svg_text(out, f->file, strlen(f->file));
	fprintf(out, ", %s to %s ms</title>", time_text(f->start).s, time_text(f->end).s);
	sheet_rect(&p->sheet, look->class, u0, u1, v0, v1);
	if (f->result == TRACE_FLUSH_FAILED && f->end <= p->end)
		sheet_cross(&p->sheet, "cross", sheet_point(&p->sheet, (u0 + u1) / 2, v1), CROSS_PX);
	fputs("</g>\n", out);
}

void flushes_draw(struct page *p)
{
	for (size_t i = 0; i < p->s->flushes.count; i++)
		draw_bar(p, &p->s->flushes.flush[i]);
}

static void label_bar(struct page *p, const struct flush *f)
{
	const char *slash = strrchr(f->file, '/');
	struct text t = text_of_string(slash && slash[1] ? slash + 1 : f->file, LABEL_SIZE, "file");
	double u = f->lane->u - BAR_FAR_PX - CROSS_PX, v = (timeline_v(&p->time, f->start) + timeline_v(&p->time, f->end)) / 2;

	t.most = fmin(LABEL_PX_MAX, f->lane->width - 2 * BAR_FAR_PX);
	if (p->sheet.across)
		u -= LABEL_SIZE / 2.0;
	else
		t.anchor = ANCHOR_END;
	sheet_text_at(&p->sheet, &t, sheet_point(&p->sheet, u, v));
}

void flushes_label(struct page *p)
{
	for (size_t i = 0; i < p->s->flushes.count; i++)
		label_bar(p, &p->s->flushes.flush[i]);
}
