/* attributes: reports and records changes of permissions.  Owners, timestamps and extended attributes only leave a gap in the journal. */
#include "cmd/simtime/files/disk.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/points.h"

#include <endian.h>
#include <linux/limits.h>
#include <linux/posix_acl_xattr.h>
#include <stdlib.h>

#define ACL_PREFIX "system.posix_acl_"

/* A file that a call names.  `rest` has the arguments after those that name it. */
struct target {
	char path[PATH_MAX];            /* canonical */
	struct stat st;
	const uint64_t *rest;
};

static bool read_target(const struct thread *t, struct target *target)
{
	const uint64_t *args = t->call.args;
	char path[FILE_PATH_BYTES];
	bool follows = true;

	target->rest = args + 1;
	switch (t->call.nr) {
	case SYS_fchmod: case SYS_fchown: case SYS_fsetxattr: case SYS_fremovexattr:
		file_path(t, (int)args[0], 0, path);
		break;
	case SYS_fchmodat: case SYS_fchmodat2: case SYS_fchownat:
		target->rest = args + 2;
		follows = file_path(t, (int)args[0], args[1], path) != BY_PATH || t->call.nr == SYS_fchmodat ||
			  !(args[t->call.nr == SYS_fchownat ? 4 : 3] & AT_SYMLINK_NOFOLLOW);
		break;
	default:
		file_path(t, AT_FDCWD, args[0], path);
		follows = t->call.nr != SYS_lchown && t->call.nr != SYS_lsetxattr && t->call.nr != SYS_lremovexattr;
	}
	if (fstatat(AT_FDCWD, path, &target->st, follows ? 0 : AT_SYMLINK_NOFOLLOW))
		return false;
	return (realpath(path, target->path) || file_find_name(path, target->path)) && disk_has_path(target->path);
}

/* --- Permissions --- */

static bool is_setxattr(long nr)
{
	return nr == SYS_setxattr || nr == SYS_lsetxattr || nr == SYS_fsetxattr;
}

/* cp and sed set the permissions with an ACL that has only the entries of the owner, the group and the others. */
static bool read_plain_acl(const struct thread *t, const struct target *target, mode_t *mode)
{
	struct { struct posix_acl_xattr_header header; struct posix_acl_xattr_entry entry[3]; } acl;
	char name[sizeof(ACL_PREFIX "access") + 1];

	if (!tracee_read_string(t, target->rest[0], name, sizeof(name)) || strcmp(name, ACL_PREFIX "access") != 0 ||
	    target->rest[2] != sizeof(acl) || !tracee_read(t, target->rest[1], &acl, sizeof(acl)))
		return false;
	*mode = target->st.st_mode & (S_ISUID | S_ISGID | S_ISVTX);
	for (size_t i = 0; i < 3; i++)
		*mode |= (mode_t)(le16toh(acl.entry[i].e_perm) & S_IRWXO) << 3 * (2 - i);
	return true;
}

/* Returns false unless the call sets the permissions. */
static bool read_mode(const struct thread *t, const struct target *target, mode_t *mode)
{
	*mode = (mode_t)target->rest[0] & ALLPERMS;
	return !S_ISLNK(target->st.st_mode) && (!is_setxattr(t->call.nr) || read_plain_acl(t, target, mode));
}

static bool is_new_mode(const struct target *target, mode_t mode)
{
	return mode != (target->st.st_mode & ALLPERMS);
}

void points_sys_chmod(struct thread *t)
{
	struct target target;
	mode_t mode;

	if (read_target(t, &target) && read_mode(t, &target, &mode) && is_new_mode(&target, mode))
		points_begin_chmod(t, target.path);
}

void journal_sys_chmod(struct thread *t)
{
	struct target target;
	mode_t mode;

	if (!read_target(t, &target))
		return;
	if (!read_mode(t, &target, &mode)) {
		if (is_setxattr(t->call.nr))
			journal_note_gap(GAP_EXTENDED_ATTRIBUTES);
	} else if (is_new_mode(&target, mode)) {
		journal_mode(target.path, &target.st);
	}
}

/* --- Gaps --- */

static bool is_other_id(uint64_t given, uint32_t present)
{
	return (uint32_t)given != UINT32_MAX && (uint32_t)given != present;
}

void journal_sys_chown(struct thread *t)
{
	struct target target;

	if (read_target(t, &target) && (is_other_id(target.rest[0], target.st.st_uid) || is_other_id(target.rest[1], target.st.st_gid)))
		journal_note_gap(GAP_OWNER);
}

/* A program that copies permissions removes the ACLs, whether or not there are any. */
void journal_sys_removexattr(struct thread *t)
{
	char name[XATTR_NAME_MAX + 1];
	struct target target;

	if (read_target(t, &target) && tracee_read_string(t, target.rest[0], name, sizeof(name)) &&
	    strncmp(name, ACL_PREFIX, strlen(ACL_PREFIX)) != 0)
		journal_note_gap(GAP_EXTENDED_ATTRIBUTES);
}

/* A creation or a write sets the time to the present too.  So the present counts only for a file that the run has not written. */
void journal_sys_utimensat(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	struct timespec times[2] = { [1].tv_nsec = c.args[2] ? 0 : UTIME_NOW };
	char path[FILE_PATH_BYTES];
	const enum named by = file_path(t, (int)c.args[0], c.args[1], path);
	struct statx x;

	if (t->call.nr == SYS_utimensat && c.args[2] && !tracee_read(t, c.args[2], times, sizeof(times)))
		return;
	if (by == BY_NOTHING || !metadata_read(path, by == BY_PATH ? (int)c.args[3] & AT_SYMLINK_NOFOLLOW : 0, &x))
		return;
	if (times[1].tv_nsec == UTIME_NOW ? !metadata_is_recent(x.stx_mtime) : times[1].tv_nsec != UTIME_OMIT)
		journal_note_gap(GAP_TIMES);
}
