/* fleet_read: see fleet_read.h */
#include "cmd/hashring/layout/fleet_read.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "lib/base/cli/opt.h"
#include "lib/base/text.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/nodes/mistake.h"
#include "cmd/hashring/nodes/relay.h"
#include "cmd/hashring/nodes/source.h"
#include "cmd/hashring/layout/warnings.h"

enum { KEY_BYTES_MIN = 16, KEY_BYTES_MAX = 4096 };

int fleet_fail(struct fleet_fault *f, enum exit_status status, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(f->why, sizeof f->why, fmt, ap);
	va_end(ap);
	f->status = status;
	f->usage = false;
	return -1;
}

void fleet_or_die(int rc, const struct fleet_fault *f)
{
	if (!rc)
		return;
	if (f->usage)
		die_usage("%s", f->why);
	die(f->status, "%s", f->why);
}

/* Returns a descriptor for close_file, or -1. */
static int open_file(const char *path, struct fleet_fault *f)
{
	int fd = strcmp(path, "-") ? open(path, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;

	if (fd < 0)
		fleet_fail(f, errno == ENOENT || errno == EACCES || errno == ENOTDIR ? EXIT_USAGE : EXIT_SYSTEM,
			   "cannot open '%s': %s", path, strerror(errno));
	return fd;
}

static void close_file(int fd)
{
	if (fd != STDIN_FILENO)
		close(fd);
}

void fleet_key(const char *path, uint8_t key[16])
{
	uint8_t text[KEY_BYTES_MAX + 1];
	struct fleet_fault f;
	int fd = open_file(path, &f);
	size_t len = 0;
	ssize_t n = 0;

	fleet_or_die(fd < 0, &f);
	while (len < sizeof text && (n = flow_read(fd, text + len, sizeof text - len)) > 0)
		len += (size_t)n;
	if (n < 0)
		die(EXIT_SYSTEM, "cannot read '%s': %s", path, strerror(errno));
	close_file(fd);
	if (len < KEY_BYTES_MIN || len > KEY_BYTES_MAX)
		die(EXIT_DATA, "%s: the secret must have %d to %d bytes", path, KEY_BYTES_MIN, KEY_BYTES_MAX);
	crypto_generichash(key, 16, text, len, nullptr, 0);
	sodium_memzero(text, len);
}

/* `name` is the file or option that gave the nodes.  A bad file is a data error, and a bad list a usage error. */
static int fail_nodes(struct fleet_fault *f, const char *name, bool file, const struct nodes_fault *nodes)
{
	if (file && nodes->line)
		return fleet_fail(f, EXIT_DATA, "%s:%zu: %s", name, nodes->line, nodes->why);
	return fleet_fail(f, file && !nodes->too_many ? EXIT_DATA : EXIT_USAGE, "%s: %s", name, nodes->why);
}

int fleet_read_list(struct nodes *nodes, const char *given, const char *list, struct fleet_fault *f)
{
	struct nodes_fault fault = {};

	relay_check_syntax(nodes->algo, wire_text_of(list));
	if (nodes_parse_list(nodes, list, &fault) || nodes_end(nodes, &fault))
		return fail_nodes(f, given, false, &fault);
	warnings_check_names(nodes, given);
	if (nodes->n == 1)
		mistake_single_node(given, list);
	return 0;
}

static int read_file(const char *path, const struct nodes *empty, struct buf *text, struct fleet_fault *f)
{
	struct nodes_fault fault = {};
	int fd = open_file(path, f), rc = 0;

	if (fd < 0)
		return -1;
	switch (source_read_nodes(fd, empty, text, &fault)) {
	case SOURCE_OK:
		break;
	case SOURCE_REFUSED:
		rc = fail_nodes(f, path, true, &fault);
		break;
	case SOURCE_UNREADABLE:
		rc = fleet_fail(f, EXIT_SYSTEM, "cannot read '%s': %s", path, strerror(errno));
		break;
	case SOURCE_NOT_COPIED:
		rc = fleet_fail(f, EXIT_SYSTEM, "cannot copy '%s' to a file in '%s': %s", path, flow_temporary_directory(),
				strerror(errno));
		break;
	}
	close_file(fd);
	return rc;
}

int fleet_read_file(struct state *s, const char *path, struct fleet_fault *f)
{
	struct nodes_fault fault = {};
	struct buf raw = {};
	size_t len;
	char *text;
	int rc;

	if (read_file(path, &s->nodes, &raw, f)) {
		buf_release(&raw);
		return -1;
	}
	len = raw.len;
	text = text_whole(raw.at, &len);
	relay_check_syntax(s->nodes.algo, (struct wire_text){ text, len });
	if (state_is(text, len)) {
		s->nodes.live_max = 0;
		rc = state_parse(s, text, len, &fault);
	} else if (s->nodes.like) {
		rc = like_read(&s->like, &s->nodes, text, len, &fault) || nodes_end(&s->nodes, &fault);
	} else {
		rc = nodes_parse_file(&s->nodes, text, len, &fault) || nodes_end(&s->nodes, &fault);
		if (rc)
			mistake_suggest_like(s->nodes.algo, path, &fault);
	}
	if (rc)
		mistake_unread_configuration(&s->nodes, (struct wire_text){ text, len }, &fault);
	free(text);
	warnings_check_names(&s->nodes, path); /* before an error too: the second fence of Markdown is "listed twice" */
	return rc ? fail_nodes(f, path, true, &fault) : 0;
}
