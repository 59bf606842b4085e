/*
 * files: the contents of the four files that TLS needs.
 *
 * A file is *watched* if an option other than --certificate names it: netfault then applies its changes without a reload.
 * --certificate-key makes the certificate a watched file too.
 */
#ifndef NETFAULT_REALTIME_TLS_FILES_H
#define NETFAULT_REALTIME_TLS_FILES_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/settings.h"

enum { TLS_ALL_FILES = (1 << NET_TLS_FILES) - 1 };      /* a set of files has the bit 1 << file for each */

struct tls_file {
	char *path;
	struct buf text;                /* followed by a NUL, which `len` does not count */
};

unsigned tls_files_watched(const struct net_tls *);
/*
 * Fills a zeroed array, which must be released in either case.  Reads the files in `set`, and copies the others from
 * `former`.  Appends the reason for a failure to `why`.
 */
bool tls_files_read(struct tls_file[NET_TLS_FILES], const struct net_tls *, unsigned set, const struct tls_file *former,
		    struct buf *why);
/* Returns false and appends to `why` if parsing them now would exceed the cgroup's memory limit. */
bool tls_files_can_parse(const struct tls_file file[NET_TLS_FILES], struct buf *why);
void tls_files_release(struct tls_file[NET_TLS_FILES]);
bool tls_files_equal(const struct tls_file[NET_TLS_FILES], const struct tls_file[NET_TLS_FILES]);
/* Returns a number that changes when a file in the set is written or replaced.  It follows symbolic links. */
uint64_t tls_files_stamp(const struct net_tls *, unsigned set);

#endif
