/* The state of the server, for server.c and schedule.c. */
#ifndef KV_REDIS_SERVER_INSIDE_H
#define KV_REDIS_SERVER_INSIDE_H

#include "cmd/kv-redis/connection.h"
#include "cmd/kv-redis/rounds/round.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/rounds/step.h"

struct server {
	int epoll;
	struct listeners *listeners;
	struct redis_connection *stdio;         /* or nullptr */
	struct linked_queue open, ready, finished;
	size_t ready_count;
	struct { size_t ready_count; uint64_t until_ns; } gather;       /* the two conditions that end it */
	uint64_t timer_ns;              /* 0: no connection waits for time */
	size_t buffer_bytes_max;        /* of all connections */
	size_t admitted_bytes;          /* the most that they may buffer without asking for headroom */
	size_t admitted_connections;    /* their number when the headroom last admitted one */
	size_t spare_bytes;             /* that their buffers have allocated but do not use */
	bool has_seen_http;
	bool is_stopping;               /* only the listings in progress continue */
	struct call_statistics statistics;

	struct backend *backend;
	struct linked_list watch_sets;
	struct scripts scripts;
	struct pubsub pubsub;
	struct stepper stepper;
	struct round round;
};

/* --- server.c: connections and their events --- */

void server_set_ready(struct server *, struct redis_connection *, bool is_ready);
/* Reacts to any change of the connection. */
void server_update(struct server *, struct redis_connection *);
/* Does not wait. */
void server_handle_events(struct server *);
/* Writes the messages that subscribers have received since the last call. */
void server_send_messages(struct server *);

/* --- schedule.c --- */

void schedule_gather(struct server *);
void schedule_execute(struct server *);
void schedule_steps(struct server *, uint64_t round_ns);

#endif
