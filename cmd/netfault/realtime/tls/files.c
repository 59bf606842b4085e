/* files: see files.h */
#include "cmd/netfault/realtime/tls/files.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/path.h"
#include "cmd/netfault/realtime/tls/revocations.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

enum { FILE_BYTES_MAX = 64 << 20, READ_BYTES = 4096 };
enum {
	LARGE_FILE_BYTES = 256 << 10,
	COPIES_TO_READ = 2,
	COPIES_TO_PARSE = 10,           /* for OpenSSL's objects of a revocation list with short serial numbers and reasons */
};

unsigned tls_files_watched(const struct net_tls *o)
{
	unsigned set = o->path[NET_TLS_KEY] ? 1U << NET_TLS_CERTIFICATE : 0;

	for (enum net_tls_file f = NET_TLS_KEY; f < NET_TLS_FILES; f++)
		set |= o->path[f] ? 1U << f : 0;
	return set;
}

static char *choose_path(const struct net_tls *o, enum net_tls_file f)
{
	const char *certificate = o->path[NET_TLS_CERTIFICATE];
	struct buf path = {};

	if (o->path[f] || f == NET_TLS_KEY)
		buf_puts(&path, o->path[f] ? o->path[f] : certificate);
	else
		buf_printf(&path, "%.*s%s", (int)(path_name(certificate) - certificate), certificate,
			   f == NET_TLS_HOSTS ? "hosts.pem" : "clients.pem");
	buf_putc(&path, '\0');
	return path.at;
}

static uint64_t size_of(const char *path)
{
	struct stat s;

	return stat(path, &s) ? 0 : (uint64_t)s.st_size;
}

/* Loading is brief, so it may use all that is free in the cgroup, including the margins of base/os/headroom.h. */
static bool has_room(const char *path, uint64_t file_bytes, uint64_t copies, struct buf *why)
{
	struct memory_gauge gauge;
	bool fits;

	if (file_bytes < LARGE_FILE_BYTES || !memory_gauge_open(&gauge, ""))
		return true;
	fits = memory_gauge_read(&gauge).bytes + file_bytes * copies <= gauge.limit;
	memory_gauge_close(&gauge);
	if (!fits)
		buf_printf(why, "no room to load '%s': it needs %ju MiB, which would exceed the memory limit of the cgroup; remove "
			   "expired certificates from its revocation lists, or raise the limit", path,
			   (uintmax_t)(file_bytes * (1 + COPIES_TO_PARSE) >> 20));
	return fits;
}

/* Returns nullptr, or the cause of a failure. */
static const char *read_file(struct tls_file *file)
{
	FILE *in = fopen(file->path, "re");
	const char *fault = nullptr;

	if (!in)
		return strerror(errno);
	while (!fault && !feof(in)) {
		file->text.len += fread(buf_room(&file->text, READ_BYTES), 1, READ_BYTES, in);
		if (ferror(in))
			fault = strerror(errno);
		else if (file->text.len > FILE_BYTES_MAX)
			fault = "the limit for such a file is 64 MiB";
	}
	fclose(in);
	return fault;
}

bool tls_files_read(struct tls_file file[NET_TLS_FILES], const struct net_tls *o, unsigned set, const struct tls_file *former,
		    struct buf *why)
{
	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++) {
		const char *fault = nullptr;

		file[f].path = choose_path(o, f);
		if (!has_room(file[f].path, set & 1U << f ? size_of(file[f].path) : former[f].text.len, COPIES_TO_READ, why))
			return false;
		if (set & 1U << f)
			fault = read_file(&file[f]);
		else
			buf_add(&file[f].text, former[f].text.at, former[f].text.len);
		if (fault) {
			buf_printf(why, "cannot read '%s': %s", file[f].path, fault);
			return false;
		}
		*buf_room(&file[f].text, 1) = '\0';
	}
	return true;
}

bool tls_files_can_parse(const struct tls_file file[NET_TLS_FILES], struct buf *why)
{
	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++)
		if (!has_room(file[f].path, file[f].text.len, COPIES_TO_PARSE, why))
			return false;
	return true;
}

void tls_files_release(struct tls_file file[NET_TLS_FILES])
{
	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++) {
		free(file[f].path);
		buf_release(&file[f].text);
	}
}

bool tls_files_equal(const struct tls_file a[NET_TLS_FILES], const struct tls_file b[NET_TLS_FILES])
{
	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++)
		if (a[f].text.len != b[f].text.len || memcmp(a[f].text.at, b[f].text.at, a[f].text.len) != 0)
			return false;
	return true;
}

uint64_t tls_files_stamp(const struct net_tls *o, unsigned set)
{
	uint64_t stamp = set;

	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++) {
		char *path = choose_path(o, f);
		struct stat s;

		if (set & 1U << f && !stat(path, &s)) {
			const uint64_t fields[] = { s.st_ino, (uint64_t)s.st_size, (uint64_t)s.st_ctim.tv_sec, (uint64_t)s.st_ctim.tv_nsec };

			stamp = tls_tag(stamp, fields, sizeof(fields));
		}
		free(path);
	}
	return stamp;
}
