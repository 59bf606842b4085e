/*
 * like_haproxy_file: splits haproxy.cfg into sections, and resolves its conditional blocks as far as possible.
 *
 * A condition that is a number is evaluated.  Any other depends on HAProxy's version, build or environment, so its
 * lines are kept and marked with their branch.
 */
#include "cmd/hashring/config/haproxy/like_haproxy.h"

#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

static const char other_sections[] =
	"global userlist peers resolvers mailers cache program http-errors ring log-forward log-profile fcgi-app crt-store "
	"traces healthcheck acme namespace_list";

/* An open .if block. */
struct block {
	size_t line, branch;            /* of the .if; as in struct haproxy_run */
	bool skipped;                   /* the current branch is certainly not taken */
	bool taken, uncertain;          /* a branch so far is certainly taken; a condition so far is unknown */
};

struct parser {
	struct haproxy_file *file;
	struct block block[HAPROXY_NESTING_MAX + 1];    /* block 0 is the file itself */
	size_t depth, header_depth;     /* header_depth: the depth at the current section's header */
	bool header_closed;             /* the unknown branch around that header has ended */
	bool in_run;
	uint32_t last_certain;          /* the last section whose header is in no unknown branch */
	uint32_t last_defaults;
	struct memory memory;
	struct numbering names;         /* the hashes of the names of `defaults` sections */
	uint32_t *named, named_room;    /* by that number, the position of the last section with the name */
};

/* Opens the next branch of the innermost block. */
static void open_branch(struct parser *p, const struct wire_text *w, size_t n, size_t line)
{
	struct block *b = &p->block[p->depth];
	int64_t value = -1;

	if (word_is(w, ".else"))
		value = 1;
	else if (n == 2)
		value = word_number(&w[1], INT32_MAX);
	b->skipped = b[-1].skipped || b->taken || !value;
	b->taken |= value > 0;
	b->uncertain |= value < 0;
	b->branch = b->uncertain ? line : b[-1].branch;
}

static int parse_conditional(struct parser *p, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	const struct haproxy_section *s = &p->file->section[p->file->sections - 1];

	p->in_run = false;
	if (word_is(w, ".if")) {
		if (p->depth == HAPROXY_NESTING_MAX)
			return nodes_fail(f, "'.if' blocks are nested more than %d deep", HAPROXY_NESTING_MAX);
		p->block[++p->depth] = (struct block){ .line = f->line };
	} else if (!p->depth) {
		return word_is(w, ".endif") ? 0 : nodes_fail(f, "'%.*s' has no matching '.if'", WORD_ARG(*w));
	} else if (s->branch && p->depth <= p->header_depth) {
		p->header_closed = true;
	}
	if (word_is(w, ".endif"))
		p->depth--;
	else
		open_branch(p, w, n, f->line);
	return 0;
}

static uint32_t find_defaults(const struct parser *p, const struct wire_text *name)
{
	const uint32_t number = numbering_find(&p->names, xxh64(name->p, name->len, 0));

	return number < p->named_room ? p->named[number] : RING_NONE;
}

static void add_defaults(struct parser *p, const struct wire_text *name, uint32_t position)
{
	const uint32_t number = numbering_add(&p->names, &p->memory, xxh64(name->p, name->len, 0));

	if (number == INDEX_NONE)
		die_of_memory(sizeof *p->names.keys * p->names.room);
	MUST_RESERVE(p->named, p->named_room, number + 1);
	p->named[number] = p->last_defaults = position;
}

/* A proxy inherits the `defaults` that it names, or else the last.  A `defaults` section inherits only by name. */
static void link_defaults(struct parser *p, struct haproxy_section *s, const struct wire_text *w, size_t n)
{
	if (n > 2 && word_is(&w[n - 2], "from")) {
		s->defaults = find_defaults(p, &w[n - 1]);
		if (s->defaults == RING_NONE)
			s->missing = w[n - 1];
	} else if (s->kind != HAPROXY_DEFAULTS) {
		s->defaults = p->last_defaults;
	}
	if (s->defaults != RING_NONE)
		s->missing = p->file->section[s->defaults].missing;
	if (s->kind == HAPROXY_DEFAULTS)
		add_defaults(p, &s->name, p->file->sections - 1);
}

static struct haproxy_section *add_section(struct parser *p, enum haproxy_kind kind, size_t line)
{
	struct haproxy_file *file = p->file;
	const size_t branch = p->block[p->depth].branch;

	MUST_RESERVE(file->section, file->sections_room, file->sections + 1);
	file->section[file->sections] = (struct haproxy_section){
		.kind = kind, .defaults = RING_NONE, .name = { "", 0 }, .line = line, .branch = branch, .first_run = file->runs,
	};
	if (!branch)
		p->last_certain = file->sections;
	p->header_depth = p->depth;
	p->header_closed = p->in_run = false;
	return &file->section[file->sections++];
}

static void parse_header(struct parser *p, const struct wire_text *w, size_t n, size_t line)
{
	static const char *const names[] = {
		[HAPROXY_DEFAULTS] = "defaults", [HAPROXY_FRONTEND] = "frontend", [HAPROXY_BACKEND] = "backend",
		[HAPROXY_LISTEN] = "listen",
	};
	enum haproxy_kind kind = HAPROXY_LISTEN;
	struct haproxy_section *s;

	while (kind != HAPROXY_OTHER && !word_is(w, names[kind]))
		kind--;
	s = add_section(p, kind, line);
	if (n > 1)
		s->name = w[1];
	if (kind != HAPROXY_OTHER)
		link_defaults(p, s, w, n);
}

/* Adds a line to the current section.  After a conditional header's branch, the line may belong to an earlier one. */
static void add_line(struct parser *p, struct wire_text text, const struct wire_text *keyword, size_t line)
{
	struct haproxy_file *file = p->file;
	struct haproxy_section *s = &file->section[file->sections - 1];
	struct haproxy_run *run;

	if (p->header_closed && word_among(keyword, "balance hash-type server server-template default-server"))
		for (; p->last_certain < file->sections - 1; p->last_certain++)
			file->section[p->last_certain].ambiguous = line;
	if (!p->in_run) {
		MUST_RESERVE(file->run, file->runs_room, file->runs + 1);
		file->run[file->runs++] = (struct haproxy_run){ text, line, p->block[p->depth].branch };
		s->runs++;
		p->in_run = true;
	}
	run = &file->run[file->runs - 1];
	run->text.len = (size_t)(text.p + text.len - run->text.p);
}

static int parse_lines(struct parser *p, struct wire_text text, struct nodes_fault *f)
{
	struct wire_text line, w[LIKE_WORDS_MAX];
	size_t directives = 0;

	for (f->line = 1; word_next_part(&text, '\n', &line); f->line++) {
		const size_t n = like_words(line.p, line.p + line.len, '#', w);

		if (n && ++directives > HAPROXY_DIRECTIVES_MAX)
			return nodes_fail(f, "more than %d directives", HAPROXY_DIRECTIVES_MAX);
		if (n && word_among(w, ".if .elif .else .endif")) {
			if (parse_conditional(p, w, n, f))
				return -1;
			continue;
		}
		if (!n || p->block[p->depth].skipped)
			continue;
		if (p->file->sections > HAPROXY_SECTIONS_MAX || p->file->runs > 2 * HAPROXY_SECTIONS_MAX)
			return nodes_fail(f, "more than %d sections and conditional blocks", HAPROXY_SECTIONS_MAX);
		if (word_among(w, "defaults frontend backend listen") || word_among(w, other_sections))
			parse_header(p, w, n, f->line);
		else
			add_line(p, line, w, f->line);
	}
	f->line = p->block[p->depth].line;
	return p->depth ? nodes_fail(f, "'.if' has no matching '.endif'") : 0;
}

int haproxy_file_read(struct haproxy_file *file, struct wire_text text, struct nodes_fault *f)
{
	struct parser p = { .file = file, .last_defaults = RING_NONE };
	int rc;

	*file = (struct haproxy_file){};
	MUST_RESERVE(file->run, file->runs_room, 1);
	add_section(&p, HAPROXY_BACKEND, 0);
	rc = parse_lines(&p, text, f);
	memory_release(&p.memory);
	free(p.named);
	return rc;
}

void haproxy_file_release(struct haproxy_file *file)
{
	free(file->section);
	free(file->run);
}

void haproxy_lines(struct haproxy_line *l, const struct haproxy_file *file, const struct haproxy_section *s)
{
	l->next_run = file->run + s->first_run;
	l->end_run = l->next_run + s->runs;
	l->rest.len = 0;
	l->header = s->line;
}

bool haproxy_next(struct haproxy_line *l)
{
	struct wire_text text;

	for (;;) {
		while (word_next_part(&l->rest, '\n', &text)) {
			l->number++;
			l->n = like_words(text.p, text.p + text.len, '#', l->word);
			if (l->n)
				return true;
		}
		if (l->next_run == l->end_run)
			return false;
		l->rest = l->next_run->text;
		l->number = l->next_run->line - 1;
		/* A branch that was opened before the header encloses the header too. */
		l->condition = l->next_run->branch > l->header ? l->next_run->branch : 0;
		l->next_run++;
	}
}

int haproxy_fail_condition(const struct haproxy_line *l, struct nodes_fault *f)
{
	return nodes_fail(f, "'%.*s' affects the owners but depends on the condition on line %zu, which hashring cannot "
			  "evaluate: in a copy of the file, replace the condition with 1 or 0", WORD_ARG(*l->word), l->condition);
}
