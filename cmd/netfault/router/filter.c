/* filter: see filter.h */
#include "cmd/netfault/router/filter.h"
#include "cmd/netfault/router/paths.h"

static struct traffic_link *link_of(struct filter *f, struct traffic *traffic, const char *line, size_t len)
{
	struct wire_text src = {}, dest = {};
	struct wire_line parsed;

	if (len && *line == '{' && !path_scan_names(line, len, &src, &dest) && !wire_parse(&parsed, line, len)) {
		src = parsed.src;
		dest = parsed.dest;
	}
	if (src.len && dest.len)
		return traffic_link(traffic, src, dest);
	if (!f->unnamed)
		f->unnamed = traffic_link(traffic, wire_text_of("in"), wire_text_of("out"));
	return f->unnamed;
}

void filter_lines(struct filter *f, struct delivery *d, const char *lines, const char *end)
{
	struct traffic *traffic = d->ends->network->traffic;

	if (traffic_idle(traffic)) {
		d->losses->count[f->end->ops->put(f->end, f->end, lines, (size_t)(end - lines))]++;
		return;
	}
	while (lines < end) {
		size_t len = (size_t)((const char *)memchr(lines, '\n', (size_t)(end - lines)) - lines);
		struct traffic_link *link = link_of(f, traffic, lines, len);

		if (traffic_send(traffic, d->ends->run->now_ns, link, lines, len))
			(void)deliver_line(d, link, f->end, nullptr, lines, len);
		lines += len + 1;
	}
}
