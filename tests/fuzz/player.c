/* tags=tool:spacetime,tier:quick */
/* libFuzzer: any trace becomes a page and an animation, and no text from it becomes a script element. */
#include "cmd/spacetime/player/player.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static void check_output(struct player *player, size_t expected_scripts)
{
	size_t len, scripts = 0;
	char *text;
	FILE *out = open_memstream(&text, &len);

	CHECK(out != nullptr);
	player_write(player, out);
	CHECK(fclose(out) == 0);
	CHECK(strlen(text) == len);
	for (const char *p = strstr(text, "</script"); p; p = strstr(p + 1, "</script"))
		scripts++;
	CHECK(scripts == expected_scripts);
	free(text);
}

static void play(const char *path, enum player_format format, uint64_t from_ns)
{
	struct player *player = player_new(&(struct spacetime_options){ .from_ns = from_ns, .to_ns = UINT64_MAX }, format);
	struct trace_reader *reader = trace_reader_open(path);
	struct player_excess excess;
	struct trace_event event;
	bool can_write = false;

	CHECK(reader != nullptr);
	while (trace_next(reader, &event) > 0) {
		can_write = player_add(player, &event, &excess);
		if (!can_write)
			break;
	}
	if (can_write)
		check_output(player, format == PLAYER_HTML ? 2 : 0);
	trace_reader_free(reader);
	player_free(player);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("trace", MFD_CLOEXEC);
	char path[64];

	CHECK(fd >= 0 && write(fd, data, size) == (ssize_t)size);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	play(path, PLAYER_HTML, 0);
	play(path, PLAYER_SVG, size % 8);
	close(fd);
	return 0;
}
