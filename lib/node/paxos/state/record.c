/*
 * paxos_record: the records of Paxos in the log (faultline-log(5)).
 *
 *     {"slot":7,"ballot":[2,"n1"],"value":{...}}   an accepted value; a slot's last record counts
 *     {"from":7,"upto":90,"ballot":[3,"n1"]}       the values of these slots are accepted again in this ballot
 *     {"chosen":90}                                the values accepted so far in the slots up to 90 are chosen
 *     {"promised":[2,"n1"]}                        no lower ballot is accepted; an acceptance also promises its ballot
 *     {"reserved":1000}                            this node may have used ballots up to this round
 *     {"counted":"n2","incarnation":5}             the votes of n2 count only from this incarnation
 *     {"incarnation":5}                            this directory's own incarnation
 *     {"incarnation":5,"quorums":{}}               the same, with the quorum options that it first took part with
 *     {"votes":true}                               this directory votes
 *     {"last":7}                                   the slots up to 7 precede this record; a missing one means damage
 *     {"synced":1}                                 registers were fetched from a quorum for this configuration epoch
 *     {"instance":"x","promised":[3,"n2"],"accepted":[2,"n1"],"change":true,"chosen":true,"value":...}
 */
#include "lib/node/paxos/inside.h"

#include <string.h>

/* --- Entries --- */

void paxos_entry_write_prefix(struct buf *b, paxos_slot slot, const struct paxos_ballot *ballot)
{
	b->len = 0;
	buf_puts(b, "{\"slot\":");
	buf_u64(b, slot);
	buf_puts(b, ",\"ballot\":");
	paxos_ballot_write(b, ballot);
	buf_puts(b, ",\"value\":");
}

bool paxos_entry_parse(struct wire_text json, paxos_slot *slot, struct paxos_ballot *ballot,
			   struct wire_text *value)
{
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_value node;

	if (!WIRE_TAKE(&w, "{\"slot\":") || !wire_take_u64(&w, slot) || !WIRE_TAKE(&w, ",\"ballot\":[") ||
	    !wire_take_u64(&w, &ballot->round) || !WIRE_TAKE(&w, ",") || !wire_take_string(&w, &node) ||
	    !WIRE_TAKE(&w, "],\"value\":") || !wire_string(&node, ballot->node, PAXOS_NAME_BYTES_MAX) || !*ballot->node)
		return false;
	if (w.end - w.p < 3 || w.end[-1] != '}' || !*slot || *slot > PAXOS_SLOT_MAX || !ballot->round)
		return false;
	*value = (struct wire_text){ w.p, (size_t)(w.end - 1 - w.p) };
	return true;
}

/* --- Registers --- */

void paxos_record_register(struct buf *b, const struct stored_register *r)
{
	b->len = 0;
	buf_puts(b, "{\"instance\":");
	wire_put_string(b, r->instance, strlen(r->instance));
	buf_puts(b, ",\"promised\":");
	paxos_ballot_write(b, &r->promised);
	buf_puts(b, ",\"accepted\":");
	paxos_ballot_write(b, &r->accepted);
	buf_puts(b, r->change ? ",\"change\":true" : "");
	buf_puts(b, r->chosen ? ",\"chosen\":true" : "");
	buf_puts(b, r->text ? ",\"value\":" : "");
}

/* --- Other records --- */

/* Closes the object in d->text and appends it to the log. */
static void put_text(struct paxos_driver *d)
{
	buf_putc(&d->text, '}');
	d->segment = node_record(d->node, &(struct store_part){ d->text.at, d->text.len }, 1).segment;
}

void paxos_record_promised(struct paxos_driver *d)
{
	struct paxos_ballot promised = paxos_promised(d->core);

	d->text.len = 0;
	buf_puts(&d->text, "{\"promised\":");
	paxos_ballot_write(&d->text, &promised);
	put_text(d);
}

void paxos_record_reserved(struct paxos_driver *d, uint64_t round)
{
	if (round)
		node_record_number(d->node, "{\"reserved\":", round, "}");
}

void paxos_record_chosen(struct paxos_driver *d, paxos_slot upto)
{
	node_record_number(d->node, "{\"chosen\":", upto, "}");
}

void paxos_record_again(struct paxos_driver *d, paxos_slot from, paxos_slot upto, const struct paxos_ballot *ballot)
{
	d->text.len = 0;
	buf_printf(&d->text, "{\"from\":%ju,\"upto\":%ju,\"ballot\":", (uintmax_t)from, (uintmax_t)upto);
	paxos_ballot_write(&d->text, ballot);
	put_text(d);
}

void paxos_record_counted(struct paxos_driver *d, const struct paxos_member *m)
{
	d->text.len = 0;
	buf_puts(&d->text, "{\"counted\":");
	wire_put_string(&d->text, m->name, strlen(m->name));
	buf_puts(&d->text, ",\"incarnation\":");
	buf_u64(&d->text, m->incarnation);
	put_text(d);
}

void paxos_record_votes(struct paxos_driver *d)
{
	static const char text[] = "{\"votes\":true}";

	node_record(d->node, &(struct store_part){ text, sizeof(text) - 1 }, 1);
}

void paxos_record_synced(struct paxos_driver *d)
{
	node_record_number(d->node, "{\"synced\":", paxos_synced_epoch(d->core), "}");
}

void paxos_record_incarnation(struct paxos_driver *d)
{
	d->text.len = 0;
	buf_printf(&d->text, "{\"incarnation\":%llu", (unsigned long long)d->incarnation);
	if (d->has_quorums)
		paxos_quorums_write(&d->text, "quorums", paxos_quorums_base(d->core));
	put_text(d);
}

void paxos_record_state(struct paxos_driver *d)
{
	struct paxos_member counted;

	paxos_record_incarnation(d);
	if (d->last)
		node_record_number(d->node, "{\"last\":", d->last, "}");
	if (paxos_promised(d->core).round)
		paxos_record_promised(d);
	paxos_record_reserved(d, paxos_reserved_round(d->core));
	paxos_record_reserved(d, paxos_reserved_register_round(d->core));
	for (size_t i = 0; paxos_counted_at(d->core, i, &counted); i++)
		paxos_record_counted(d, &counted);
	if (d->may_vote)
		paxos_record_votes(d);
	if (paxos_synced_epoch(d->core))
		paxos_record_synced(d);
}
