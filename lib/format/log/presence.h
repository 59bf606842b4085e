/* presence: finds out from the names of its files whether a directory holds a store.  It opens and locks none of them. */
#ifndef LOG_PRESENCE_H
#define LOG_PRESENCE_H

enum store_presence {
	STORE_ABSENT,
	STORE_PRESENT,                  /* it has a segment or a snapshot */
	STORE_HIDDEN,                   /* this user may not list it */
};

enum store_presence store_presence(const char *path);

#endif
