/* pages: see pages.h. */
#include "lib/core/paxos/registers/pages.h"

#include <string.h>

/* FNV-1a, including the terminating NUL. */
uint64_t paxos_digest(uint64_t digest, const char *s)
{
	digest ^= UINT64_C(0xcbf29ce484222325);
	do
		digest = (digest ^ (uint8_t)*s) * UINT64_C(0x100000001b3);
	while (*s++);
	return ((digest ^ digest >> 32) & (PAXOS_SLOT_MAX / 2 - 1)) + 1;
}

/* A sender may set a flag in the middle of a series.  The series keeps the flags of its first page. */
static bool continues(const struct paxos_pages *p, const struct paxos_message *m)
{
	return (!m->digest || m->digest == p->digest) && m->incarnation == p->incarnation &&
	       (m->complete || !p->complete) && (m->known || m->complete || !p->known);
}

enum paxos_page paxos_pages_take(struct paxos_pages *p, const struct paxos_message *m)
{
	if (!m->after || !m->after[0]) {
		*p = (struct paxos_pages){ "", PAXOS_DIGEST_EMPTY, m->incarnation, m->complete, m->known,
					   p->asked_ns, p->wait_ns };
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

bool paxos_pages_due(struct paxos_pages *p, uint64_t now_ns, bool page_came)
{
	const uint64_t most_ns = 2 * UINT64_C(1000000000);
	uint64_t waited_ns = p->asked_ns ? now_ns - p->asked_ns : 0;

	if (!page_came && waited_ns < p->wait_ns)
		return false;
	p->wait_ns = 2 * waited_ns > p->wait_ns ? 2 * waited_ns : p->wait_ns / 4 * 3;
	p->wait_ns = p->wait_ns < most_ns ? p->wait_ns : most_ns;
	p->asked_ns = now_ns;
	return true;
}
