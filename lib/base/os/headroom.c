/* headroom: see headroom.h */
#include "lib/base/os/headroom.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/address.h"
#include "lib/base/os/allocator.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	MARGIN_DIVISOR = 64, DATA_MARGINS = 4,  /* each further use leaves one more step, which is a 64th of the limit */
	MARGIN_STEP_BYTES_MAX = 4 << 20,        /* what the margins cover does not grow with the limit */
	ASSURED_BYTES = 12 << 20,
	STEP_BYTES_MIN = 256 << 10, STEPS_PER_HEADROOM = 32,    /* the growth between two measurements */
	FRESH_NS = 10000000,
	TRIM_BYTES = 1 << 20,
	NARROW_SOCKET_BYTES = 4 << 10, HEADROOM_PER_UNEXPLAINED_BYTE = 4,
	PIECES_BELOW_BYTES = 8 << 20,           /* of headroom */
	PIECE_BYTES = 640,                      /* with the kernel's trailer, it fits a block of 1 KiB */
	CLAIM_PER_KEPT_BYTE = 4,                /* a burst of traffic may use the rest of the claim */
	ASSURED_DESCRIPTORS = 512,
	SHED_BYTES = 16 << 10,                  /* what one read or write may add, as by an incomplete TLS record */
	WARN_EVERY_SECONDS = 60,
};

/* The contents of the file. */
struct shared_claim { _Atomic uint64_t needed_bytes, held_bytes; };

static struct {
	struct shared_claim *claim;     /* nullptr: the headroom is unlimited */
	struct memory_gauge gauge;
	int statm;                      /* of the node */
	int64_t bytes;                  /* at the last measurement, without any margin */
	bool is_exhausted;
	bool may_omit_buffers;          /* so much is unexplained that large buffers of sockets would matter */
	uint64_t measured_ns;
	size_t admitted_bytes;          /* since then */
	size_t freed_bytes;             /* since the last trim */
	uint64_t warn_ns;
} headroom;

/* --- Opening --- */

static void map_claim(int fd, int protection, const char *path)
{
	void *claim = fd < 0 ? MAP_FAILED : mmap(nullptr, sizeof(*headroom.claim), protection, MAP_SHARED, fd, 0);

	if (claim == MAP_FAILED)
		warn("cannot map '%s', so this process ignores the memory that the others use: %s", path, strerror(errno));
	else
		headroom.claim = claim;
}

void headroom_create(uint64_t claim_bytes)
{
	const struct shared_claim claim = { claim_bytes, 0 };
	char path[64], limit[32];
	int fd;

	if (!getenv(HEADROOM_VARIABLE))
		return;
	unsetenv(HEADROOM_VARIABLE);
	if (!memory_gauge_open(&headroom.gauge, ""))
		return;
	fd = memfd_create("faultline-claim", MFD_CLOEXEC);
	if (fd < 0 || write(fd, &claim, sizeof(claim)) != sizeof(claim))
		die(EXIT_SYSTEM, "cannot create a file in memory: %s", strerror(errno));
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), fd);
	map_claim(fd, PROT_READ | PROT_WRITE, path);
	setenv(HEADROOM_VARIABLE, path, 1);
	snprintf(limit, sizeof(limit), "%ju", (uintmax_t)(headroom.gauge.limit >> 20));
	setenv("FAULTLINE_CGROUP_MIB", limit, 1);
}

void headroom_open(bool is_node)
{
	const char *path = getenv(HEADROOM_VARIABLE);
	int fd;

	if (!path || !*path || !memory_gauge_open(&headroom.gauge, ""))
		return;
	fd = open(path, (is_node ? O_RDWR : O_RDONLY) | O_CLOEXEC);
	map_claim(fd, is_node ? PROT_READ | PROT_WRITE : PROT_READ, path);
	if (fd >= 0)
		close(fd);
	if (is_node)
		headroom.statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
}

bool headroom_is_limited(void)
{
	return headroom.claim;
}

/* --- The claim --- */

struct headroom_claim headroom_get_claim(void)
{
	return (struct headroom_claim){ headroom.claim->needed_bytes, headroom.claim->held_bytes };
}

void headroom_set_claim(struct headroom_claim claim)
{
	headroom.claim->needed_bytes = claim.needed_bytes;
	headroom.claim->held_bytes = claim.held_bytes;
}

/* The first three fields are the mapped pages, the resident ones, and those among them that belong to files. */
uint64_t headroom_resident_bytes(void)
{
	char text[128] = "", *rest;
	uint64_t resident, of_files;

	if (pread(headroom.statm, text, sizeof(text) - 1, 0) <= 0)
		return 0;
	resident = strtoull(text + strcspn(text, " "), &rest, 10);
	of_files = strtoull(rest, nullptr, 10);
	return (resident - of_files) * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* --- Admission --- */

static uint64_t margin_step(void)
{
	return MIN(headroom.gauge.limit / MARGIN_DIVISOR, MARGIN_STEP_BYTES_MAX);
}

static int64_t margin(enum headroom_use use)
{
	uint64_t bytes = margin_step() * (DATA_MARGINS + use);

	/* Under a small limit, the usual margin is less than the buffers that clients get even without headroom. */
	if (use == HEADROOM_CONNECTION && bytes < ASSURED_BYTES)
		bytes = MIN(2 * bytes, ASSURED_BYTES);
	return (int64_t)bytes;
}

static size_t scale_with_margins(size_t usual)
{
	return (size_t)(usual * margin_step() / MARGIN_STEP_BYTES_MAX);
}

size_t headroom_assured(size_t usual)
{
	return headroom.is_exhausted ? scale_with_margins(usual) : usual;
}

int64_t headroom_measure(enum headroom_use use)
{
	struct headroom_claim claim;
	struct memory_usage usage;
	uint64_t claimed;

	if (!headroom.claim)
		return HEADROOM_UNLIMITED;
	claim = headroom_get_claim();
	usage = memory_gauge_read(&headroom.gauge);
	claimed = claim.needed_bytes - MIN(claim.held_bytes, claim.needed_bytes);
	headroom.bytes = (int64_t)headroom.gauge.limit - (int64_t)(usage.bytes + claimed);
	headroom.is_exhausted = usage.bytes + claimed / CLAIM_PER_KEPT_BYTE + (uint64_t)margin(HEADROOM_DATA) > headroom.gauge.limit;
	headroom.may_omit_buffers = (int64_t)usage.unexplained_bytes * HEADROOM_PER_UNEXPLAINED_BYTE > headroom.bytes;
	headroom.measured_ns = monotonic_ns();
	headroom.admitted_bytes = 0;
	return headroom.bytes - margin(use);
}

int64_t headroom_estimate(enum headroom_use use, size_t bytes)
{
	int64_t step = MAX(headroom.bytes / STEPS_PER_HEADROOM, STEP_BYTES_MIN);

	if (!headroom.claim)
		return HEADROOM_UNLIMITED;
	headroom.admitted_bytes += bytes;
	if ((int64_t)headroom.admitted_bytes >= step || monotonic_ns() - headroom.measured_ns >= FRESH_NS)
		headroom_measure(use);
	return headroom.bytes - margin(use);
}

void headroom_note_freed(size_t bytes)
{
	headroom.freed_bytes += bytes;
	if (!headroom.claim || headroom.freed_bytes < TRIM_BYTES)
		return;
	headroom.freed_bytes = 0;
	allocator_trim();
}

/* --- Sockets --- */

/* The kernel reuses the lowest free descriptor, so only a crowd of connections has high ones. */
bool headroom_sheds(int fd)
{
	if (!headroom.claim || (size_t)fd < scale_with_margins(ASSURED_DESCRIPTORS))
		return false;
	headroom_estimate(HEADROOM_DATA, SHED_BYTES);
	if (!headroom.is_exhausted)
		return false;
	if (monotonic_ns() >= headroom.warn_ns) {
		headroom.warn_ns = monotonic_ns() + WARN_EVERY_SECONDS * 1000000000ULL;
		warn("closing connections that become active, because many are open and " HEADROOM_TEXT);
	}
	return true;
}

void headroom_fit_socket(int fd, size_t write_bytes, int usual_bytes, bool *is_narrowed)
{
	bool is_short = !headroom_admits(HEADROOM_CONNECTION, MIN(write_bytes, (size_t)usual_bytes)) || headroom.may_omit_buffers;

	if (headroom_sheds(fd))
		shutdown(fd, SHUT_RDWR);
	if (is_short != *is_narrowed)
		address_limit_unsent(fd, is_short ? NARROW_SOCKET_BYTES : usual_bytes);
	*is_narrowed = is_short;
}

/* The smallest send buffer of a Unix socket accepts 8 KiB, but one piece already keeps it from polling as writable. */
size_t headroom_write_some(int fd, enum sharing sharing, const char *bytes, size_t len)
{
	size_t done = 0;

	if (!headroom.claim || headroom.bytes >= PIECES_BELOW_BYTES)
		return write_shared(fd, sharing, bytes, len);
	while (done < len && poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, 0)) {
		size_t piece = MIN(len - done, PIECE_BYTES), written = write_shared(fd, sharing, bytes + done, piece);

		done += written;
		if (written < piece)
			return done;
	}
	errno = EAGAIN;
	return done;
}
