/* name: the name of a server.  The empty name stands for the paper's null. */
#ifndef RAFT_STATE_NAME_H
#define RAFT_STATE_NAME_H

#include "lib/core/raft/raft.h"

#include <string.h>

typedef char raft_name[RAFT_NAME_BYTES_MAX + 1];

static inline void raft_name_set(raft_name to, const char *from)
{
	size_t length = strnlen(from, RAFT_NAME_BYTES_MAX);

	memmove(to, from, length);
	to[length] = '\0';
}

static inline void raft_name_clear(raft_name name)
{
	name[0] = '\0';
}

static inline bool raft_name_is_null(const char *name)
{
	return name[0] == '\0';
}

static inline bool raft_name_is(const char *name, const char *other)
{
	return strcmp(name, other) == 0;
}

#endif
