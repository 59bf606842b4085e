/*
 * like_haproxy: finds the backend (or listen) section with `hash-type consistent`, and reads how it hashes.  The input
 * is a whole haproxy.cfg, or only the lines of that section.
 */
#include "lib/hashring/like_haproxy.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

static const char sections[] =
	"global defaults frontend backend listen userlist peers resolvers mailers cache program http-errors ring log-forward "
	"log-profile fcgi-app crt-store traces healthcheck acme";

/* Backend keywords that do not affect placement, as of HAProxy 3.4. */
static const char ignored[] =
	"acl backlog bind capture clitcpka-cnt clitcpka-idle clitcpka-intvl compression cookie declare default_backend "
	"description disabled dispatch email-alert enabled error-log-format errorfile errorfiles errorloc errorloc302 "
	"errorloc303 external-check filter filter-sequence force-be-switch force-persist fullconn guid "
	"hash-preserve-affinity http-after-response http-check http-error http-request http-response http-reuse "
	"http-send-name-header id ignore-persist load-server-state-from-file log log-format log-format-sd log-steps "
	"log-tag max-keep-alive-queue max-session-srv-conns maxconn mode monitor monitor-uri no option persist "
	"quic-initial rate-limit redirect retries retry-on server-state-file-name source srvtcpka-cnt srvtcpka-idle "
	"srvtcpka-intvl stats stick stick-table tcp-check tcp-request tcp-response timeout transparent unique-id-format "
	"unique-id-header use-fcgi-app use_backend";

/* The settings of a section, including those inherited from `defaults`. */
struct backend {
	struct wire_text name, type;            /* type: all that follows hash-type */
	struct haproxy_balance balance;
	struct haproxy_server server;           /* default-server as of the start of the section */
	ring_key_hash *hash;
	const char *from, *to;                  /* its lines; NULL: neither a backend nor `defaults` */
	size_t line, servers;                   /* the number of its first line; how many server lines it has */
	bool consistent, avalanche, http;
	int64_t factor;                         /* hash-balance-factor, or 0 */
	struct nodes_fault balance_fault;       /* reported if its line is not 0 and this backend is selected */
	struct nodes_fault fault;               /* the first fault of any other line */
};

/* Every `defaults` so far. */
struct defaults {
	struct backend *at;
	size_t n, room;
};

static int take_hash_type(struct backend *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	static const struct { const char *name; ring_key_hash *hash; } functions[] = {
		{ "sdbm", sdbm }, { "djb2", djb2 }, { "wt6", wt6 }, { "crc32", crc32_key },
	};
	size_t i = 0;

	b->consistent = n > 1 && word_is(&w[1], "consistent");
	if (n > 1)
		b->type = (struct wire_text){ w[1].p, (size_t)(w[n - 1].p + w[n - 1].len - w[1].p) };
	b->hash = sdbm;
	b->avalanche = n < 3 || (n > 3 && word_is(&w[3], "avalanche"));
	while (n > 2 && i < 4 && !word_is(&w[2], functions[i].name))
		i++;
	if (i == 4)
		return nodes_fail(f, "the function '%.*s' of hash-type is not understood", (int)w[2].len, w[2].p);
	if (n > 2)
		b->hash = functions[i].hash;
	return 0;
}

static bool next_line(const char **at, const char *end, struct wire_text word[LIKE_WORDS_MAX], size_t *n)
{
	const char *stop = *at < end ? memchr(*at, '\n', (size_t)(end - *at)) : NULL;

	if (*at >= end)
		return false;
	*n = like_words(*at, stop ? stop : end, '#', word);
	*at = stop ? stop + 1 : end;
	return true;
}

/* The last `balance` line replaces earlier ones, including their faults. */
static void take_balance(struct backend *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	b->balance_fault = haproxy_balance(&b->balance, w, n, f) ? *f : (struct nodes_fault){ 0 };
	if (!b->name.len && !b->type.len)
		b->consistent = false;  /* bare lines with `balance` but no hash-type are map-based */
}

static bool is_disabled(const struct wire_text *w, size_t n)
{
	while (n && !word_is(&w[n - 1], "disabled"))
		n--;
	return n;
}

/* Parses a line of a backend or `defaults`. take_servers applies a backend's default-server to the later servers. */
static void take_setting(struct backend *b, const struct wire_text *w, size_t n, bool defaults, size_t line)
{
	struct nodes_fault f = { .line = line };
	int rc = 0;

	if (word_is(w, "balance"))
		take_balance(b, w, n, &f);
	else if (word_is(w, "hash-type"))
		rc = take_hash_type(b, w, n, &f);
	else if (word_is(w, "hash-balance-factor") && n > 1)
		b->factor = word_number(&w[1], UINT16_MAX);
	else if (word_is(w, "mode") && n > 1)
		b->http = word_is(&w[1], "http");
	else if (word_is(w, "default-server"))
		rc = defaults ? haproxy_parameters(&b->server, w + 1, n - 1, &f) : 0;
	else if (word_is(w, "use-server"))
		rc = nodes_fail(&f, "use-server sends requests by other rules than their hash");
	else if (word_among(w, "server server-template"))
		b->servers++;
	else if (!word_among(w, ignored))
		rc = nodes_fail(&f, "'%.*s' is not understood", (int)w->len, w->p);
	if (rc && !b->fault.line)
		b->fault = f;
}

/* A section inherits the `defaults` that it names, or else the last.  A `defaults` section inherits only by name. */
static void begin_section(struct backend *b, const struct defaults *d, const struct wire_text *w, size_t n, size_t line)
{
	const bool named = n > 3 && word_is(&w[2], "from");
	size_t i = d->n;

	*b = (struct backend){ .server = { .weight = 1 }, .hash = sdbm };
	while (named && i && !wire_text_equal(d->at[i - 1].name, w[3]))
		i--;
	if (i && (named || !word_is(w, "defaults")))
		*b = d->at[i - 1];
	if (named && !i) {
		b->consistent = b->balance.hashes = true;  /* assume so, to get the fault reported */
		b->fault.line = line;
		nodes_fail(&b->fault, "there are no defaults '%.*s' before it", (int)w[3].len, w[3].p);
	}
	b->name = n > 1 ? w[1] : (struct wire_text){ "", 0 };
	b->line = line + 1;
	b->servers = 0;
}

/* Stores the finished section as defaults, or as a candidate if it is a backend that hashes consistently. */
static void end_section(const struct like *like, struct like_sections *sum, struct defaults *d, const struct backend *b,
			bool defaults, struct backend *found)
{
	if (defaults) {
		MUST_RESERVE(d->at, d->room, d->n + 1);
		d->at[d->n++] = *b;
		return;
	}
	if (!b->from || !b->servers || (like->section && !word_is(&b->name, like->section)))
		return;
	if (!b->consistent || !b->balance.hashes) {
		like_near(sum, &b->name, b->line - 1);
		return;
	}
	like_section(sum, &b->name);
	*found = *b;
}

/* Sets *disabled if a server of any backend is disabled. */
static int find_backend(const struct like *like, const char *text, size_t len, struct backend *found, bool *disabled,
			struct nodes_fault *f)
{
	/* Lines before any section are those of a backend. */
	struct backend now = { .name = { "", 0 }, .server = { .weight = 1 }, .hash = sdbm, .from = text, .line = 1, .consistent = true,
			       .avalanche = true, .balance.hashes = true, .http = true };
	struct like_sections sum = { 0 };
	struct defaults d = { 0 };
	struct wire_text w[LIKE_WORDS_MAX];
	const char *at = text, *begin = text;
	bool defaults = false;
	size_t n = 0;

	for (f->line = 1; next_line(&at, text + len, w, &n); f->line++, begin = at) {
		if (n && word_is(w, ".if")) {
			free(d.at);
			return nodes_fail(f, "conditions are not understood: give the configuration without them");
		}
		if (!n || !word_among(w, sections)) {
			if (n && (now.from || defaults))
				take_setting(&now, w, n, defaults, f->line);
			*disabled |= is_disabled(w, n);
			continue;
		}
		now.to = begin;
		end_section(like, &sum, &d, &now, defaults, found);
		begin_section(&now, &d, w, n, f->line);
		now.from = word_among(w, "backend listen") ? at : NULL;
		defaults = word_is(w, "defaults");
	}
	now.to = text + len;
	end_section(like, &sum, &d, &now, defaults, found);
	free(d.at);
	return like_sections_end(&sum, like, "backend", " with `hash-type consistent` and a balance that hashes", f);
}

static int take_servers(struct haproxy_servers *all, struct nodes *nodes, const struct backend *b, struct nodes_fault *f)
{
	struct haproxy_server defaults = b->server;
	struct wire_text w[LIKE_WORDS_MAX];
	const char *at = b->from;
	size_t n;
	int rc = 0;

	for (f->line = b->line; !rc && next_line(&at, b->to, w, &n); f->line += !rc) {
		if (n && word_is(w, "default-server"))
			rc = haproxy_parameters(&defaults, w + 1, n - 1, f);
		else if (n && word_among(w, "server server-template"))
			rc = haproxy_take_server(all, nodes, &defaults, w, n, f);
	}
	return rc;
}

static void say(struct like *like, const struct backend *b)
{
	if (b->name.len)
		like_say(like, "backend %.*s, balance %.*s, hash-type %.*s", (int)b->name.len, b->name.p, (int)b->balance.name.len,
			 b->balance.name.p, (int)b->type.len, b->type.p);
	if (b->balance.name.len > 4 && !memcmp(b->balance.name.p, "hash", 4))
		like_say(like, " (keys are what that gives)");
	else if (!b->http && !word_is(&b->balance.name, "source"))
		like_say(like, " (without `mode http` HAProxy takes the servers in turn)");
	if (b->factor > 0)
		like_say(like, "%shash-balance-factor %u (as with --bound %u.%02u, once requests are open)", b->name.len ? ", " : "",
			 (unsigned)b->factor, (unsigned)b->factor / 100, (unsigned)b->factor % 100);
}

int like_haproxy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct backend b = { 0 };
	struct haproxy_servers all = { 0 };
	int rc;

	if (find_backend(like, text, len, &b, &all.disabled, f))
		return -1;
	if (b.balance_fault.line || b.fault.line) {
		*f = b.balance_fault.line ? b.balance_fault : b.fault;
		return -1;
	}
	rc = take_servers(&all, nodes, &b, f);
	haproxy_number(&all);
	free(all.at);
	like->out = all.out;
	like->algo = ring_algo_find(b.avalanche ? "haproxy-avalanche" : "haproxy");
	like->seed = all.seed;
	like->addresses = b.balance.addresses;
	like->set = (struct ring_settings){
		.seed = all.seed, .key_hash = b.balance.hash ? b.balance.hash : b.hash, .part = b.balance.part, .uri = b.balance.uri,
		.avalanche = b.avalanche,
	};
	say(like, &b);
	return rc;
}
