/* pages: see pages.h. */
#include "lib/core/paxos/registers/pages.h"
#include "lib/core/paxos/state/numbers.h"

#include <string.h>

/* A sender may set a flag in the middle of a series.  The series keeps the flags of its first page. */
static bool continues(const struct paxos_pages *p, const struct paxos_message *m)
{
	return m->digest == p->digest && m->incarnation == p->incarnation &&
	       (m->complete || !p->complete) && (m->known || m->complete || !p->known);
}

enum paxos_page paxos_pages_receive(struct paxos_pages *p, const struct paxos_message *m)
{
	if (!m->after || !m->after[0]) {
		*p = (struct paxos_pages){ "", PAXOS_DIGEST_EMPTY, m->incarnation, m->complete, m->known,
					   p->requested_ns, p->timeout_ns };
	} else if (strcmp(m->after, p->after) != 0) {
		return PAXOS_PAGE_STRAY;
	} else if (!continues(p, m)) {
		p->after[0] = '\0';
		return PAXOS_PAGE_MORE;
	}
	memset(p->after, 0, sizeof(p->after));
	if (!m->more || m->count == 0)
		return PAXOS_PAGE_LAST;
	for (uint32_t i = 0; i < m->count; i++) {
		const char *name = m->registers[i].instance ? m->registers[i].instance : "";

		p->digest = paxos_digest(p->digest, name);
		if (i + 1 == m->count)
			memcpy(p->after, name, strnlen(name, PAXOS_INSTANCE_BYTES_MAX));
	}
	return PAXOS_PAGE_MORE;
}

bool paxos_pages_due(struct paxos_pages *p, uint64_t now_ns, bool page_arrived)
{
	const uint64_t max_ns = 2 * UINT64_C(1000000000);
	uint64_t waited_ns = p->requested_ns ? now_ns - p->requested_ns : 0;

	if (!page_arrived && waited_ns < p->timeout_ns)
		return false;
	p->timeout_ns = 2 * waited_ns > p->timeout_ns ? 2 * waited_ns : p->timeout_ns / 4 * 3;
	p->timeout_ns = paxos_min(p->timeout_ns, max_ns);
	p->requested_ns = now_ns;
	return true;
}
