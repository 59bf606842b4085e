/*
 * split: runs independent operations on the keys of several shards, as transactions of one shard each.
 *
 * The router locates the keys, and then routes the transactions as usual.  It refuses one whose keys have moved apart meanwhile,
 * and the remaining keys are located again.
 *
 * Invariant: a shard has at most one transaction in flight, so the operations on a key run in order.
 */
#ifndef KV_SPLIT_H
#define KV_SPLIT_H

#include "cmd/kv/keys/pipeline.h"

/* A caller collects about this much, so that each shard gets full transactions. */
enum { SPLIT_OPERATIONS = 16000, SPLIT_BYTES = 2 << 20 };

struct split_result {
	enum exit_status status;
	size_t done;                    /* so many of the first operations have run */
	bool is_partial;                /* later ones may have run too */
	char why[CLIENT_TEXT_BYTES];
};

/* True for a router's refusal of a txn whose keys have several owners. */
bool split_is_needed(const struct wire_line *reply);

/* In the functions below, `operations` is a JSON array, and the pipeline must be empty. */

/* Returns the position of the first operation that prevents a split, such as a condition, or SIZE_MAX. */
size_t split_find_dependent(struct wire_text operations);

/* For operations that a router has refused as unroutable: returns the position of one that is to blame, or SIZE_MAX. */
size_t split_find_unroutable(struct command *, struct pipeline *, struct wire_text operations);

/* No operation may be dependent.  The pipeline is empty again after a success. */
struct split_result split_run(struct command *, struct pipeline *, struct wire_text operations);

#endif
