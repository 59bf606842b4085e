/*
 * etcd_put PORT SECONDS CONNECTIONS: keeps 1000 writes in flight at the etcd on a loopback port, and prints the writes per second.
 *
 * This gRPC client needs far less processor time than etcd's Go client, which leaves more for etcd.  It writes values of 64 bytes
 * to the keys of etcdload, and fails at the first write that etcd refuses.
 */
#include "tests/bench/now.h"
#include "tests/lib/xorshift.h"

#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { IN_FLIGHT = 1000, CONNECTIONS_MAX = 64, KEYS = 10000, KEY_BYTES = 16, VALUE_BYTES = 64 };
enum { BUFFER_BYTES = 1 << 16, PATIENCE_MS = 60000, FAILURE = 4 };

static const double warmup_seconds = 0.3;

/* A gRPC message that holds a PutRequest.  In protobuf, a string is the tag of its field, its length, and its bytes. */
struct put {
	uint8_t compressed, length[4];
	uint8_t key_tag, key_length, key[KEY_BYTES];
	uint8_t value_tag, value_length, value[VALUE_BYTES];
};

struct connection {
	nghttp2_session *session;
	FILE *out;
};

static uint64_t random_state = 1, acknowledged, closed;

static void check(ssize_t result)
{
	if (result < 0)
		errx(FAILURE, "HTTP/2: %s", nghttp2_strerror((int)result));
}

static ssize_t provide_put(nghttp2_session *, int32_t, uint8_t *to, size_t room, uint32_t *flags, nghttp2_data_source *, void *)
{
	struct put put = { .length[3] = sizeof(put) - offsetof(struct put, key_tag),
			   .key_tag = 1 << 3 | 2, .key_length = KEY_BYTES, .value_tag = 2 << 3 | 2, .value_length = VALUE_BYTES };
	char key[KEY_BYTES + 1];

	/* A message must fit into the flow-control window. The next send tries again. */
	if (room < sizeof(put))
		return NGHTTP2_ERR_PAUSE;
	snprintf(key, sizeof(key), "key%013u", xorshift_below(&random_state, KEYS));
	memcpy(put.key, key, KEY_BYTES);
	memset(put.value, 'v', VALUE_BYTES);
	memcpy(to, &put, sizeof(put));
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	return sizeof(put);
}

#define HEADER(name, value) { (uint8_t[]){ name }, (uint8_t[]){ value }, sizeof(name) - 1, sizeof(value) - 1, NGHTTP2_NV_FLAG_NONE }

static void submit_put(nghttp2_session *session)
{
	const nghttp2_nv headers[] = {
		HEADER(":method", "POST"),
		HEADER(":scheme", "http"),
		HEADER(":path", "/etcdserverpb.KV/Put"),
		HEADER(":authority", "etcd"),
		HEADER("content-type", "application/grpc"),
		HEADER("te", "trailers"),
	};

	check(nghttp2_submit_request(session, nullptr, headers, sizeof(headers) / sizeof(*headers),
				     &(nghttp2_data_provider){ .read_callback = provide_put }, nullptr));
}

static int on_header(nghttp2_session *, const nghttp2_frame *, const uint8_t *name, size_t, const uint8_t *value, size_t, uint8_t,
		     void *)
{
	if (strcmp((const char *)name, "grpc-status") != 0)
		return 0;
	if (strcmp((const char *)value, "0") != 0)
		errx(FAILURE, "a write failed with the gRPC status %s", value);
	acknowledged++;
	return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t, uint32_t error, void *)
{
	if (++closed > acknowledged)
		errx(FAILURE, "a write ended without a status: %s", nghttp2_http2_strerror(error));
	submit_put(session);
	return 0;
}

static struct connection connection_open(uint16_t port)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct connection c = { .out = fdopen(fd, "w") };
	nghttp2_session_callbacks *callbacks;

	if (!c.out || connect(fd, (struct sockaddr *)&address, sizeof(address)) ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int)))
		err(FAILURE, "cannot connect to port %u", port);
	check(nghttp2_session_callbacks_new(&callbacks));
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
	check(nghttp2_session_client_new(&c.session, callbacks, nullptr));
	nghttp2_session_callbacks_del(callbacks);
	check(nghttp2_submit_settings(c.session, NGHTTP2_FLAG_NONE, nullptr, 0));
	check(nghttp2_session_set_local_window_size(c.session, NGHTTP2_FLAG_NONE, 0, NGHTTP2_MAX_WINDOW_SIZE));
	return c;
}

static void connection_send(const struct connection *c)
{
	const uint8_t *bytes;
	ssize_t len;

	while ((len = nghttp2_session_mem_send(c->session, &bytes)) > 0)
		fwrite(bytes, 1, (size_t)len, c->out);
	check(len);
	if (fflush(c->out))
		err(FAILURE, "cannot send");
}

static void connection_receive(const struct connection *c)
{
	uint8_t bytes[BUFFER_BYTES];
	ssize_t len = read(fileno(c->out), bytes, sizeof(bytes));

	if (len <= 0)
		errx(FAILURE, "etcd closed a connection");
	check(nghttp2_session_mem_recv(c->session, bytes, (size_t)len));
}

/* Returns the writes per second. */
static double run(const struct connection *connections, size_t count, double seconds)
{
	struct pollfd polled[CONNECTIONS_MAX];
	uint64_t before = acknowledged;
	double start = now();

	while (now() < start + seconds) {
		for (size_t i = 0; i < count; i++) {
			connection_send(&connections[i]);
			polled[i] = (struct pollfd){ .fd = fileno(connections[i].out), .events = POLLIN };
		}
		if (poll(polled, count, PATIENCE_MS) <= 0)
			errx(FAILURE, "etcd does not reply");
		for (size_t i = 0; i < count; i++)
			if (polled[i].revents)
				connection_receive(&connections[i]);
	}
	return (double)(acknowledged - before) / (now() - start);
}

int main(int argc, char **argv)
{
	static struct connection connections[CONNECTIONS_MAX];
	size_t count = argc == 4 ? strtoul(argv[3], nullptr, 10) : 0;

	if (count < 1 || count > CONNECTIONS_MAX)
		errx(2, "usage: etcd_put PORT SECONDS CONNECTIONS, with at most %d connections", CONNECTIONS_MAX);
	for (size_t i = 0; i < count; i++)
		connections[i] = connection_open((uint16_t)strtoul(argv[1], nullptr, 10));
	for (size_t i = 0; i < IN_FLIGHT; i++)
		submit_put(connections[i % count].session);
	run(connections, count, warmup_seconds);
	printf("%.0f\n", run(connections, count, strtod(argv[2], nullptr)));
	return 0;
}
