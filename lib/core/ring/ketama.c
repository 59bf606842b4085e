/* ketama: labels and points of the family; see ketama.h */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/ketama.h"

#include <assert.h>
#include <string.h>

enum { PORT_LEN = 6, LABEL_BYTES_MAX = 1 + RING_NAME_BYTES_MAX + PORT_LEN + 1 + DECIMAL_BYTES_MAX };

/*
 * Every variable is rounded to its type as the program rounds it, and converting
 * to an integer is floor, as none is negative.
 */
uint32_t ketama_labels(const struct ketama *row, uint32_t weight, uint64_t total, uint32_t servers)
{
	const float share = (float)weight / (float)total;
	float f;

	switch (row->count) {
	case COUNT_40:
		return KETAMA_LABELS;
	case COUNT_100:
		return 100;
	case COUNT_160_A_WEIGHT:
		return KETAMA_POINTS * weight;
	case COUNT_INTEGER:
		return (uint32_t)((uint64_t)KETAMA_LABELS * servers * weight / total);
	case COUNT_DOUBLE:
		return (uint32_t)((double)weight / (double)total * KETAMA_LABELS * servers);
	case COUNT_DOUBLE_160:
		return (uint32_t)((double)((uint64_t)servers * KETAMA_POINTS * weight) / (double)total);
	case COUNT_FLOAT_DOUBLE:
		f = (float)(share * (double)KETAMA_LABELS * (float)servers);
		return (uint32_t)f;
	case COUNT_FLOAT:
		f = share * KETAMA_POINTS / KETAMA_WORDS * (float)servers + 1e-10F;
		return (uint32_t)f;
	default:
		assert(row->count == COUNT_FLOAT_EPSILON);
		f = share * KETAMA_POINTS / KETAMA_WORDS * (float)servers;
		f = (float)(f + 1e-10);
		return (uint32_t)f;
	}
}

static const struct ketama *row_of(const struct ring *r)
{
	return ketama_row(r->algo, r->weight > r->live || r->set->weighed);
}

static uint32_t label_count(const struct ring *r, const struct ketama *row, uint32_t node)
{
	uint32_t weight = r->nodes[node].weight;

	return weight ? ketama_labels(row, weight, r->weight, r->set->zeros_count ? r->n : r->live) : 0;
}

/* The name as the label has it; returns its length. */
static size_t label_name(char *to, const struct ketama *row, const struct ring *r, uint32_t i)
{
	const struct ring_node *node = &r->nodes[i];
	const char *name = node->name, *behind = "";
	size_t len = node->name_len, host = host_len(node), at = 0;

	if (row->label == LABEL_SLASH_PORT)
		to[at++] = '/';
	if (row->socket && *name == '/' && !(r->set->named && r->set->named[i])) {
		behind = row->socket;
	} else if (row->label == LABEL_SHORT) {
		if (len - host == PORT_LEN && !memcmp(name + host, row->port, PORT_LEN) && !(r->set->named && r->set->named[i]))
			len = host;
	} else if (row->label != LABEL_AS_IS && host == len) {
		behind = row->port;
	}
	if (row->label == LABEL_STRIPPED_PORT && *name == '/') {
		name++;
		len--;
	}
	memcpy(to + at, name, len);
	if (row->bare && *name == '[' && host > 2 && name[host - 1] == ']') {
		memmove(to + at, to + at + 1, host - 2);
		memmove(to + at + host - 2, to + at + host, len - host);
		len -= 2;
	}
	at += len;
	memcpy(to + at, behind, strlen(behind));
	return at + strlen(behind);
}

static int ketama_points(const struct ring *r, struct points_sink *sink)
{
	const struct ketama *row = row_of(r);

	for (uint32_t i = 0; i < r->n; i++) {
		char label[LABEL_BYTES_MAX];
		size_t len = label_name(label, row, r, i);
		uint32_t labels = label_count(r, row, i);

		label[len++] = row->between ? row->between : '-';
		for (uint32_t k = 0; k < labels; k++) {
			uint64_t point[KETAMA_WORDS];

			row->digest(label, len + put_decimal(label + len, k), point);
			for (uint32_t w = 0; w < row->points; w++)
				points_add(sink, point[w], i);
		}
	}
	return RING_OK;
}

bool ketama_shorter(const struct ketama *row, const struct ring *r, uint32_t a, uint32_t b)
{
	char x[LABEL_BYTES_MAX], y[LABEL_BYTES_MAX];
	size_t x_len = label_name(x, row, r, a), y_len = label_name(y, row, r, b);

	return x_len < y_len || (x_len == y_len && memcmp(x, y, x_len) < 0);
}

/* Hands n equal points to whom the program gives them. */
static uint32_t ketama_tie(const struct ring *r, struct point *at, uint32_t n)
{
	const struct ketama *row = row_of(r);

	for (uint32_t i = 0; i < n && row->tie == TIE_LAST; i++)
		at[i].node = at[n - 1].node;
	for (uint32_t i = 1; i < n && row->tie == TIE_SHORTEST; i++) {
		struct point p = at[i];
		uint32_t j = i;

		for (; j && ketama_shorter(row, r, p.node, at[j - 1].node); j--)
			at[j] = at[j - 1];
		at[j] = p;
	}
	return n;
}

int ketama_build(struct ring *r)
{
	const struct ketama *row = row_of(r);
	uint64_t labels = 0;

	if (row->weight_max && r->weight > row->weight_max)
		return RING_ENODES;
	for (uint32_t i = 0; i < r->n; i++)
		labels += label_count(r, row, i);
	return points_build(&r->points, r, ketama_points, labels * row->points, row->tie == TIE_FIRST ? NULL : ketama_tie);
}
