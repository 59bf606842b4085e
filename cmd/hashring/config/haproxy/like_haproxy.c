/*
 * like_haproxy: finds the backend (or listen) section with `hash-type consistent`, and reads how it hashes.  The input
 * is a whole haproxy.cfg, or only the lines of that section.
 */
#include "cmd/hashring/config/haproxy/like_haproxy.h"

#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

static const char placement_keywords[] = "balance hash-type server server-template default-server";

/* The other keywords of a backend in HAProxy 1.4 to 3.4. haproxy_check_rules warns of some. */
static const char other_keywords[] =
	"acl appsession backlog bind bind-process block capture clitcpka-cnt clitcpka-idle clitcpka-intvl clitimeout "
	"compression contimeout cookie crt declare default default_backend description disabled dispatch "
	"dynamic-cookie-key email-alert enabled error-log-format errorfile errorfiles errorloc errorloc302 errorloc303 "
	"external-check filter filter-sequence force-be-switch force-persist fullconn grace guid http-after-response "
	"http-check http-error http-request http-response http-reuse http-send-name-header id ignore-persist log "
	"log-format log-format-sd log-steps log-tag max-keep-alive-queue max-session-srv-conns maxconn monitor "
	"monitor-net monitor-uri no option persist quic-initial rate-limit redirect redisp redispatch reqadd reqallow "
	"reqdel reqdeny reqiallow reqidel reqideny reqipass reqirep reqisetbe reqitarpit reqpass reqrep reqsetbe "
	"reqtarpit retries retry-on rspadd rspdel rspdeny rspidel rspideny rspirep rsprep server-state-file-name source "
	"srvtcpka-cnt srvtcpka-idle srvtcpka-intvl srvtimeout ssl-f-use stats stick stick-table tcp-check tcp-request "
	"tcp-response timeout transparent unique-id-format unique-id-header use-fcgi-app use-server use_backend "
	".diag .notice .warning .alert";

/* --- Finding the backend --- */

/* A section qualifies if it has both of these, itself or from its defaults, and a server. */
enum { CONSISTENT = 1, HASHES = 2, QUALIFIES = CONSISTENT | HASHES };

/* Updates the flags that the section inherits with its own lines.  A conditional line can only set a flag. */
static uint64_t survey(const struct haproxy_file *file, const struct haproxy_section *s, uint8_t *flags)
{
	struct haproxy_line l;
	uint64_t servers = 0;
	bool typed = false;

	for (haproxy_lines(&l, file, s); haproxy_next(&l); ) {
		uint8_t set = 0, cleared = 0;

		if (word_is(l.word, "hash-type")) {
			typed = true;
			cleared = CONSISTENT;
			set = l.n > 1 && word_is(&l.word[1], "consistent") ? CONSISTENT : 0;
		} else if (word_is(l.word, "balance")) {
			/* Bare lines with `balance` but no hash-type are map-based. */
			cleared = s->line || typed ? HASHES : QUALIFIES;
			set = l.n > 1 && haproxy_hashes(&l.word[1]) ? HASHES : 0;
		}
		*flags = (uint8_t)((l.condition ? *flags : *flags & ~cleared) | set);
		servers += haproxy_count_servers(&l);
	}
	return servers;
}

/* A backend whose defaults are in another file may qualify.  It is reported only if no other backend does. */
static int find_backend(const struct like *like, const struct haproxy_file *file, const struct haproxy_section **found,
			struct nodes_fault *f)
{
	uint8_t *flags = must_calloc(file->sections, sizeof *flags);
	const struct haproxy_section *incomplete = nullptr;
	struct like_sections sum = {};
	uint64_t found_servers = 0;

	*found = file->section;
	flags[0] = QUALIFIES;
	for (uint32_t i = 0; i < file->sections; i++) {
		const struct haproxy_section *s = &file->section[i];
		const bool is_backend = s->kind == HAPROXY_BACKEND || s->kind == HAPROXY_LISTEN;
		const bool wanted = is_backend && (!like->section || word_is(&s->name, like->section));
		uint64_t servers;

		if (s->defaults != RING_NONE)
			flags[i] = flags[s->defaults];
		servers = wanted || s->kind == HAPROXY_DEFAULTS ? survey(file, s, &flags[i]) : 0;
		if (!wanted || !servers)
			continue;
		if (s->missing.len && (!sum.n || flags[i] == QUALIFIES))
			incomplete = s;
		if (flags[i] != QUALIFIES) {
			like_near(&sum, &s->name, s->line);
			continue;
		}
		like_section(&sum, &s->name);
		*found = s;
		found_servers = servers;
	}
	free(flags);
	if (incomplete && (!sum.n || (sum.n == 1 && incomplete == *found))) {
		f->line = incomplete->line;
		return nodes_fail(f, "backend '%.*s' inherits the defaults '%.*s', which are not defined above it: concatenate "
				  "all configuration files", WORD_ARG(incomplete->name), WORD_ARG(incomplete->missing));
	}
	if (like_sections_end(&sum, like, "backend", " with `hash-type consistent` and a hashing `balance` algorithm", f))
		return -1;
	f->line = (*found)->line;
	if (found_servers > LIKE_SERVERS_MAX)
		return nodes_fail(f, "the backend has more than %d servers", LIKE_SERVERS_MAX);
	return 0;
}

/* --- Reading it --- */

/* The last line with a given keyword. */
struct setting {
	struct wire_text arguments;
	size_t line;                    /* 0: there is none */
};

/* The settings of the backend, including those inherited from `defaults`. */
struct backend {
	struct haproxy_balance balance;
	struct haproxy_servers servers;
	ring_key_hash *hash;
	bool avalanche;
	struct setting type, method, mode, factor, affinity, state_file, cookie;
	struct nodes_fault balance_fault, type_fault;   /* line 0: none; a later line with the same keyword clears it */
};

static int parse_hash_type(struct backend *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	static const struct { const char *name; ring_key_hash *hash; } functions[] = {
		{ "sdbm", sdbm }, { "djb2", djb2 }, { "wt6", wt6 }, { "crc32", crc32_key },
	};

	b->hash = sdbm;
	b->avalanche = n < 3 || (n > 3 && word_is(&w[3], "avalanche"));
	if (n < 3)
		return 0;
	for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
		if (word_is(&w[2], functions[i].name)) {
			b->hash = functions[i].hash;
			return 0;
		}
	}
	return nodes_fail(f, "the hash function '%.*s' is not supported: hashring supports sdbm, djb2, wt6 and crc32",
			  WORD_ARG(w[2]));
}

static struct setting *find_setting(struct backend *b, const struct wire_text *keyword)
{
	const struct { const char *keyword; struct setting *setting; } settings[] = {
		{ "balance", &b->method }, { "hash-type", &b->type }, { "mode", &b->mode }, { "cookie", &b->cookie },
		{ "hash-balance-factor", &b->factor }, { "hash-preserve-affinity", &b->affinity },
		{ "load-server-state-from-file", &b->state_file },
	};

	for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
		if (word_is(keyword, settings[i].keyword))
			return settings[i].setting;
	return nullptr;
}

static int parse_line(struct like *like, struct backend *b, const struct haproxy_line *l, struct nodes_fault *f)
{
	const struct wire_text *w = l->word, *last = &w[l->n - 1];
	struct setting *setting;

	f->line = l->number;
	if (word_among(w, "server server-template default-server"))
		return haproxy_parse_server(&b->servers, l, f);
	setting = find_setting(b, w);
	if (!setting)
		return word_among(w, other_keywords) ? 0 : like_unknown(like, "keyword", w, placement_keywords, f);
	if (l->condition && word_among(w, placement_keywords))
		return haproxy_fail_condition(l, f);
	if (l->n > 1)
		*setting = (struct setting){ { w[1].p, (size_t)(last->p + last->len - w[1].p) }, l->number };
	if (setting == &b->method)
		b->balance_fault = haproxy_balance(&b->balance, w, l->n, f) ? *f : (struct nodes_fault){};
	if (setting == &b->type)
		b->type_fault = parse_hash_type(b, w, l->n, f) ? *f : (struct nodes_fault){};
	if (setting == &b->type && l->n > 3 && !word_is(&w[3], "avalanche"))
		like_warn(like, l->number, "ignored the hash-type modifier '%.*s': if it stands for 'avalanche', which changes the "
			  "owners, write that word in a copy of the file", WORD_ARG(w[3]));
	return 0;
}

static int parse_section(struct like *like, struct backend *b, const struct haproxy_file *file,
			 const struct haproxy_section *s, struct nodes_fault *f)
{
	struct haproxy_line l;

	f->line = s->ambiguous;
	if (s->ambiguous)
		return nodes_fail(f, "a condition decides which section this line belongs to, and hashring cannot evaluate it: "
				  "in a copy of the file, replace the condition with 1 or 0");
	for (haproxy_lines(&l, file, s); haproxy_next(&l); ) {
		if (s->kind == HAPROXY_DEFAULTS && haproxy_count_servers(&l))
			continue;
		if (parse_line(like, b, &l, f))
			return -1;
	}
	return 0;
}

/* Reads the defaults that the backend inherits, the most distant first, and then the backend itself. */
static int parse_backend(struct like *like, struct backend *b, const struct haproxy_file *file,
			 const struct haproxy_section *backend, struct nodes_fault *f)
{
	uint32_t *chain = must_calloc(file->sections, sizeof *chain), n = 0;
	int rc = 0;

	for (uint32_t i = (uint32_t)(backend - file->section); i != RING_NONE; i = file->section[i].defaults)
		chain[n++] = i;
	while (n && !rc) {
		const struct haproxy_section *s = &file->section[chain[--n]];

		if (s->branch && s->branch != backend->branch)
			like_warn(like, s->line, "the backend inherits these defaults only if the branch on line %zu is taken, "
				  "which hashring assumes", s->branch);
		rc = parse_section(like, b, file, s, f);
	}
	free(chain);
	if (rc || (!b->balance_fault.line && !b->type_fault.line))
		return rc;
	*f = b->balance_fault.line ? b->balance_fault : b->type_fault;
	return -1;
}

static void check_settings(struct like *like, const struct backend *b, bool bare)
{
	const int64_t factor = b->factor.line ? word_number(&b->factor.arguments, UINT16_MAX) : 0;
	const bool http = b->mode.line ? !word_is(&b->mode.arguments, "tcp") : bare;

	if (!http && b->balance.inputs & HAPROXY_HTTP)
		like_warn(like, b->method.line, "'balance %.*s' needs 'mode http': without it, HAProxy uses round robin and "
			  "not these owners", WORD_ARG(b->balance.name));
	if (factor > 0)
		like_warn(like, b->factor.line, "'hash-balance-factor' sends a request to another server when its owner is "
			  "busy: --bound %u.%02u simulates this for concurrent requests", (unsigned)factor / 100,
			  (unsigned)factor % 100);
	if (factor < 0)
		like_warn(like, b->factor.line, "'hash-balance-factor' sends a request to another server when its owner is "
			  "busy: --bound simulates this for concurrent requests");
	if (b->affinity.line && !word_is(&b->affinity.arguments, "always"))
		like_warn(like, b->affinity.line, "'hash-preserve-affinity' sends a request to another server when its owner "
			  "is saturated: the owners hold only below the servers' connection limits");
	if (b->state_file.line && !word_is(&b->state_file.arguments, "none"))
		like_warn(like, b->state_file.line, "'load-server-state-from-file' can override the servers' weights and states: "
			  "check that `show servers state` agrees with this file");
	if (b->cookie.line && (b->servers.cookie || word_has(&b->cookie.arguments, " dynamic")))
		like_warn(like, b->cookie.line, "'cookie' sends a request to the server that its cookie names: the owners hold "
			  "only for requests without that cookie");
}

static void describe(struct like *like, const struct backend *b, const struct haproxy_section *s)
{
	if (s->name.len)
		like_summarize(like, "backend %.*s, balance %.*s, hash-type %.*s", WORD_ARG(s->name),
			       WORD_ARG(b->balance.name), WORD_ARG(b->type.arguments));
	if (s->name.len && word_starts(&b->balance.name, "hash"))
		like_summarize(like, " (each key is a value of the expression)");
}

static int read_backend(struct like *like, struct nodes *nodes, const struct haproxy_file *file,
			const struct haproxy_section *s, struct nodes_fault *f)
{
	struct backend b = { .hash = sdbm, .avalanche = true, .servers = { .like = like, .nodes = nodes, .defaults.weight = 1 } };
	int rc;

	haproxy_find_disabled(&b.servers, file);
	rc = parse_backend(like, &b, file, s, f);
	haproxy_servers_end(&b.servers);
	if (rc || haproxy_check_rules(like, file, s, &b.balance, f))
		return -1;
	check_settings(like, &b, !s->line);
	like->algo = ring_algo_find(b.avalanche ? "haproxy-avalanche" : "haproxy");
	like->addresses = b.balance.addresses;
	like->set = (struct ring_settings){
		.seed = like->seed, .key_hash = b.balance.hash ? b.balance.hash : b.hash, .part = b.balance.part,
		.uri = b.balance.uri, .avalanche = b.avalanche,
	};
	describe(like, &b, s);
	return 0;
}

int like_haproxy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	const struct haproxy_section *backend;
	struct haproxy_file file;
	int rc = haproxy_file_read(&file, (struct wire_text){ text, len }, f);

	if (!rc)
		rc = find_backend(like, &file, &backend, f);
	if (!rc)
		rc = read_backend(like, nodes, &file, backend, f);
	haproxy_file_release(&file);
	return rc;
}
