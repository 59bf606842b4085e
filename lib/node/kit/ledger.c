/* ledger: see ledger.h. */
#include "lib/node/kit/ledger.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>

enum { ACCOUNTS = 4096, PROBES = 16, RESERVE_DIVISOR = 4 };

void ledger_release(struct ledger *ledger)
{
	free(ledger->account);
	*ledger = (struct ledger){};
}

/* --- Accounts --- */

uint16_t ledger_account(struct ledger *ledger, uint64_t client_id)
{
	uint16_t unused = LEDGER_UNNAMED;

	if (!client_id)
		return LEDGER_UNNAMED;
	if (!ledger->account)
		ledger->account = must_calloc(1 + ACCOUNTS, sizeof(*ledger->account));
	for (uint64_t i = 0; i < PROBES; i++) {
		uint16_t number = (uint16_t)(1 + (client_id + i) % ACCOUNTS);

		if (ledger->account[number].client == client_id)
			return number;
		if (!unused && !ledger->account[number].load.count)
			unused = number;
	}
	if (unused)
		ledger->account[unused].client = client_id;
	return unused;
}

void ledger_charge(struct ledger *ledger, uint16_t account, size_t bytes)
{
	struct load *load = &ledger->account[account].load;

	load->count++;
	load->bytes += bytes;
	ledger->named.count++;
	ledger->named.bytes += bytes;
}

void ledger_refund(struct ledger *ledger, uint16_t account, size_t bytes)
{
	struct load *load = &ledger->account[account].load;

	assert(load->count && load->bytes >= bytes);
	load->count--;
	load->bytes -= bytes;
	ledger->named.count--;
	ledger->named.bytes -= bytes;
}

/* --- Admission --- */

static size_t excess(size_t amount, size_t over)
{
	return amount - earlier(amount, over);
}

static size_t with_reserve(size_t limit)
{
	return limit + (limit + RESERVE_DIVISOR - 1) / RESERVE_DIVISOR;
}

bool ledger_admits(const struct ledger *ledger, uint16_t account, size_t bytes, struct load total, const struct load_limit *limit)
{
	/* The accounts also include the requests that are being dispatched again, which are not in the total. */
	struct load held = { excess(total.count, ledger->named.count), excess(total.bytes, ledger->named.bytes) };

	if (account)
		held = ledger->account[account].load;
	if (total.count >= limit->load.count && held.count >= excess(with_reserve(limit->load.count), total.count))
		return false;
	if (total.bytes <= limit->load.bytes)
		return true;
	return held.bytes <= limit->load.bytes / 2 &&
	       held.bytes + 2 * bytes <= excess(with_reserve(limit->load.bytes) + limit->request_bytes, total.bytes);
}
