/* echo: the echo workload. Each reply must repeat the request's text. */
#include "lib/netfault/maelstrom/inside.h"

#include <stdio.h>

static void draw(struct maelstrom *m, struct op *op)
{
	op->f = "echo";
	op->value = (int64_t)maelstrom_draw(m, 1000);
	buf_printf(&op->asked, "\"value\":\"Please echo %jd\"", (intmax_t)op->value);
}

static void ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	buf_printf(body, "\"type\":\"echo\",\"echo\":\"Please echo %jd\"", (intmax_t)op->value);
}

static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct wire_value echo = maelstrom_member(line, "echo");
	char said[64];

	(void)m;
	snprintf(said, sizeof(said), "Please echo %jd", (intmax_t)op->value);
	if (!wire_is(&echo, said))
		return "echo has to be what was said";
	buf_add(answered, op->asked.at, op->asked.len);
	return NULL;
}

static enum maelstrom_verdict judge(struct maelstrom *m, struct buf *why)
{
	buf_printf(why, "%ju echoes are what was said", (uintmax_t)m->count.ok);
	return MAELSTROM_YES;
}

const struct maelstrom_workload maelstrom_echo = { .name = "echo", .draw = draw, .ask = ask, .take = take, .judge = judge };
