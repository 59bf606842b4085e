/*
 * pages: a reader's position in the registers of another node, which arrive as a series of sync_ok messages.
 *
 * The sender lists registers in the order of its table, and a restart changes that order.  So each page carries a
 * digest of the names that precede it in the table.  The reader computes the same digest over the names that it has
 * received, and starts again if the two differ.
 */
#ifndef PAXOS_REGISTERS_PAGES_H
#define PAXOS_REGISTERS_PAGES_H

#include "lib/core/paxos/paxos.h"

/* All zeros: before the first page. */
struct paxos_pages {
	char after[PAXOS_INSTANCE_BYTES_MAX + 1];       /* the last name received */
	uint64_t digest;                /* of the names received */
	uint64_t incarnation;           /* this and the flags: as in the first page */
	bool complete, known;
	uint64_t requested_ns, timeout_ns;      /* the last request, and the time until it may be repeated */
};

enum paxos_page {
	PAXOS_PAGE_STRAY,               /* a duplicate or a late page: ignore it */
	PAXOS_PAGE_MORE,                /* keep its registers, and request the page that follows `after` */
	PAXOS_PAGE_LAST,                /* keep its registers: the reader has seen every register of the sender */
};
enum paxos_page paxos_pages_receive(struct paxos_pages *, const struct paxos_message *sync_ok);
/* True if a request should be sent now.  Retries back off, because copies of a page would fill a slow link. */
bool paxos_pages_due(struct paxos_pages *, uint64_t now_ns, bool page_arrived);

#endif
