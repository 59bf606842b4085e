/* tags=tool:kv-redis,tier:rest */
/*
 * libFuzzer: kv-redis gives the same replies, and stores the same values, with and without direct rounds.
 *
 * Each line of an input is a command: one byte selects the client, one the command, and spaces separate the arguments.
 * A shorter line executes the commands so far.  A thread serves the requests from a real store.
 */
#include "lib/base/err.h"
#include "cmd/kv-redis/rounds/direct.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "lib/node/keys/kv.h"
#include "tests/fuzz/fuzz.h"

#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

/* The two paths may cut a full round at different commands, which would interleave the clients differently. */
enum { CLIENTS = 2, LINES_MAX = 200 };

static const uint64_t TIMEOUT_NS = 600 * SECOND_NS;

/* --- The store --- */

struct node {
	struct kv *kv;
	uint64_t index;
	int socket;
};

static void put_reply_fields(struct node *n, const struct wire_line *line, struct buf *out)
{
	const char *error = nullptr;
	enum kv_class_kind class;

	if (wire_text_is(line->type, "status")) {
		buf_puts(out, "\"type\":\"status_ok\",\"leader\":\"n1\"");
		return;
	}
	class = kv_classify(line->type.p, line->type.len, line->body.p, line->body.len, &error).kind;
	CHECK(class != KV_UNKNOWN && !error);
	if (class == KV_READ)
		kv_read(n->kv, line->body.p, line->body.len, out);
	else
		kv_apply(n->kv, ++n->index, line->body.p, line->body.len, out);
}

static void *serve(void *node)
{
	struct node *n = node;
	FILE *in = fdopen(n->socket, "r");
	char *text = nullptr;
	size_t room = 0;

	CHECK(in != nullptr);
	for (ssize_t len; (len = getline(&text, &room, in)) > 0;) {
		struct buf fields = {};
		struct wire_line line;

		CHECK(!wire_parse(&line, text, (size_t)len - 1));
		put_reply_fields(n, &line, &fields);
		dprintf(n->socket, "{\"src\":\"n1\",\"dest\":\"%.*s\",\"body\":{%.*s,\"in_reply_to\":%.*s}}\n", (int)line.src.len,
			line.src.p, (int)fields.len, fields.at, (int)line.msg_id.json.len, line.msg_id.json.p);
		buf_release(&fields);
	}
	free(text);
	fclose(in);
	return nullptr;
}

/* --- The clients --- */

/* No reply to these commands depends on the time. */
static const char *command_name(char letter)
{
	switch (letter) {
	case 'b': return "SELECT";
	case 'd': return "DEL";
	case 'e': return "EXEC";
	case 'h': return "HSET";
	case 'i': return "INCR";
	case 'm': return "MULTI";
	case 'p': return "PERSIST";
	case 'v': return "HELLO";
	case 'x': return "SETEX";
	case 's': return "SET";
	case 'S': return "set";
	default: return "GET";
	}
}

/* A command has at most three arguments, which excludes SET's absolute expiry times. */
static void receive_command(struct redis_session *s, char letter, struct wire_text rest)
{
	struct wire_text words[4] = { wire_text_of(command_name(letter)) };
	struct buf array = {};
	size_t count = 1;

	for (size_t at = 0, len; rest.len && at <= rest.len && count < 4; at += len + 1) {
		const char *space = memchr(rest.p + at, ' ', rest.len - at);

		len = space ? (size_t)(space - rest.p) - at : rest.len - at;
		words[count++] = (struct wire_text){ rest.p + at, len };
	}
	buf_printf(&array, "*%zu\r\n", count);
	for (size_t i = 0; i < count; i++)
		resp_put_bulk(&array, words[i]);
	resp_feed(&s->parser, array.at, array.len);
	buf_release(&array);
}

static void execute_pending(struct round *r, struct redis_session *sessions)
{
	for (;;) {
		r->count = 0;
		for (size_t i = 0; i < CLIENTS; i++)
			if (redis_session_pending(&sessions[i]))
				r->members[r->count++].session = &sessions[i];
		if (!r->count)
			return;
		round_execute(r);
	}
}

static void run_clients(struct round *r, struct wire_text input, struct buf *replies)
{
	struct call_statistics statistics = { .topics = &(struct topics){}, .health.valid_until_ns = UINT64_MAX };
	struct redis_session sessions[CLIENTS];

	for (size_t i = 0; i < CLIENTS; i++)
		redis_session_init(&sessions[i], i + 1, &statistics, r->scripts);
	for (size_t at = 0, lines = 0, len; at < input.len && lines < LINES_MAX; at += len + 1, lines++) {
		const char *line = input.p + at, *newline = memchr(line, '\n', input.len - at);

		len = newline ? (size_t)(newline - line) : input.len - at;
		if (len < 2)
			execute_pending(r, sessions);
		else
			receive_command(&sessions[(uint8_t)line[0] % CLIENTS], line[1], (struct wire_text){ line + 2, len - 2 });
	}
	execute_pending(r, sessions);
	for (size_t i = 0; i < CLIENTS; i++) {
		buf_printf(replies, "client %zu:\n", i);
		buf_add(replies, sessions[i].replies.at, sessions[i].replies.len);
		redis_session_release(&sessions[i]);
	}
}

/* --- The comparison --- */

static bool has_direct_rounds;

/* The linker's --wrap redirects the calls of direct_run. */
typeof(direct_run) real_direct_run __asm__("__real_direct_run"), wrap_direct_run __asm__("__wrap_direct_run");

size_t wrap_direct_run(struct round *r, enum backend_outcome *outcome)
{
	return has_direct_rounds ? real_direct_run(r, outcome) : 0;
}

/* Closes the socket. */
static void run_kv_redis(int socket, struct wire_text input, bool is_direct, struct buf *replies)
{
	/* These two have no release function, and keep their memory for the next input. */
	static struct round round;
	static struct scripts scripts;
	struct linked_list watch_sets = {};
	struct backend backend = {};

	client_init(&backend.client, "n1");
	backend.client.patience_ns = TIMEOUT_NS;
	link_init_given(&backend.client.link, socket, socket);
	backend_init(&backend, "n1", TIMEOUT_NS);
	scripts_init(&scripts, true);
	round_init(&round, &backend, &watch_sets, &scripts);
	has_direct_rounds = is_direct;
	run_clients(&round, input, replies);
	CHECK(!backend.has_failed);
	round_init(&round, nullptr, nullptr, nullptr);
	client_release(&backend.client);
	buf_release(&backend.request.members);
	buf_release(&backend.fence.members);
}

/* Returns all replies, followed by the contents of the store. */
static struct buf run(struct wire_text input, bool is_direct)
{
	static const char mark[] = "[\"version\",4,7,0]", list[] = "{\"type\":\"list\"}";
	struct node node = { .kv = kv_new(1) };
	struct buf result = {};
	pthread_t thread;
	int pair[2];

	kv_apply(node.kv, ++node.index, mark, strlen(mark), &result);
	CHECK(!socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
	node.socket = pair[1];
	CHECK(!pthread_create(&thread, nullptr, serve, &node));
	run_kv_redis(pair[0], input, is_direct, &result);
	CHECK(!pthread_join(thread, nullptr));
	kv_read(node.kv, list, strlen(list), &result);
	kv_free(node.kv);
	return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wire_text input = { (const char *)data, size };
	struct buf direct = run(input, true), general = run(input, false);

	CHECK(direct.len == general.len && !memcmp(direct.at, general.at, direct.len));
	buf_release(&direct);
	buf_release(&general);
	return 0;
}
