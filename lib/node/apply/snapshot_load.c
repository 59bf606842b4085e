/* snapshot_load: reads a snapshot file into the state machine: at a start, for a rollback, or after receiving it. */
#include "lib/base/clock.h"
#include "lib/node/apply/state.h"
#include "lib/node/kit/repair.h"

#include <assert.h>
#include <errno.h>

struct reader {
	struct apply *apply;
	struct snapshot_load *load;
	uint64_t budget;                /* bytes to read before the next pause */
	bool is_refused;                /* by the state machine */
};

static int load_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct reader *r = ctx;
	struct apply *a = r->apply;

	if (!r->load->header.len) {
		buf_add(&r->load->header, json, len);
		*why = store_snapshot_misnamed(json, len, r->load->index);
		return *why ? STORE_ECORRUPT : 0;
	}
	if (a->machine->load(a->machine_state, json, len)) {
		r->budget -= earlier(len, r->budget);
		return !r->budget;
	}
	r->is_refused = true;
	*why = "the state machine cannot load this record (check --machine and the release)";
	return STORE_ECORRUPT;
}

static int skip_line(void *ctx, const char *json, size_t len, const char **why)
{
	(void)ctx, (void)json, (void)len, (void)why;
	return 0;
}

/* A replaced record can contradict another one.  Only the whole file shows whether the directory needs a repair. */
static void explain_refusal(struct apply *a, uint64_t index, struct store_report *report)
{
	struct store_report damage = {};

	if (store_snapshot_load(storage_store(a->storage), index, skip_line, nullptr, &damage) == STORE_ECORRUPT)
		*report = damage;
	else
		repair_set_directory(nullptr);
}

int snapshot_load_some(struct apply *a, struct snapshot_load *load, uint64_t *budget, struct store_report *report)
{
	struct reader r = { .apply = a, .load = load, .budget = *budget };
	int rc = store_snapshot_load(storage_store(a->storage), load->index, load_line, &r, report);

	*budget = r.budget;
	if (r.is_refused)
		explain_refusal(a, load->index, report);
	if (rc)
		return rc;
	checksum_load(a, load->index, (struct wire_text){ load->header.at, load->header.len });
	a->machine->loaded(a->machine_state, load->index);
	a->submitted = a->applied = load->index;
	return 0;
}

void snapshot_load_whole(struct apply *a, struct snapshot_load *load)
{
	uint64_t budget = UINT64_MAX;
	struct store_report report;

	assert(!a->snapshots.checking);
	a->machine->reset(a->machine_state);
	node_check(snapshot_load_some(a, load, &budget, &report), &report);
}

void snapshot_find_newest(struct apply *a)
{
	struct snapshot_load *load = &a->snapshots.startup;
	int rc = store_snapshot_newest(storage_store(a->storage), &load->index, &load->bytes);

	if (rc && rc != STORE_ENONE)
		node_die(rc, "cannot find the newest snapshot of '%s': %s", a->env->id, strerror(errno));
	if (load->index)
		a->machine->reset(a->machine_state);
}

void snapshot_roll_back(struct apply *a)
{
	struct snapshot_load load = { .index = a->snapshots.index };

	snapshot_take_abandon(a);
	snapshot_check_stop(a);
	if (load.index) {
		snapshot_load_whole(a, &load);
		buf_release(&load.header);
		return;
	}
	a->machine->reset(a->machine_state);
	a->submitted = a->applied = 0;
	checksum_load(a, 0, (struct wire_text){});
}
