/* echo: the echo workload. Each reply must repeat the request's text. */
#include "cmd/netfault/maelstrom/inside.h"

#include <stdio.h>

static void generate(struct maelstrom *m, struct op *op)
{
	op->f = "echo";
	op->value = (int64_t)maelstrom_random(m, 1000);
	buf_printf(&op->invoke, "\"value\":\"Please echo %jd\"", (intmax_t)op->value);
	buf_printf(&m->request, ",\"echo\":%.*s", WHOLE(invoke_value(op)));
}

static const char *handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line,
				struct buf *completion)
{
	struct wire_value echo = maelstrom_result(op, line, "echo");
	char sent[64];

	if (echo.kind == WIRE_ABSENT)
		return "the echo field is missing";
	snprintf(sent, sizeof(sent), "Please echo %jd", (intmax_t)op->value);
	if (!wire_is(&echo, sent))
		maelstrom_violation(m, "wrong echo", LINES(op->line), "%s replied %s to \"%s\"", node_of(m, op),
				    SHOWN(echo.json), sent);
	buf_printf(completion, "\"value\":%.*s", WHOLE(echo.json));
	return nullptr;
}

/* Maelstrom requires every echo to succeed, but none of its faults can hit a client's request. */
static void check(struct maelstrom *m, struct buf *why)
{
	uint64_t missing = m->count.failed + m->count.unknown;

	if (missing && (m->options.faultless || m->kind->trouble == TROUBLE_INVALID))
		maelstrom_unserved(m, m->kind, "%ju of %ju requests got no echo", (uintmax_t)missing,
				   (uintmax_t)m->count.ops);
	buf_printf(why, "%ju replies match their requests", (uintmax_t)m->count.ok);
}

const struct maelstrom_workload maelstrom_echo = {
	.name = "echo", .generate = generate, .handle_reply = handle_reply, .check = check,
};
