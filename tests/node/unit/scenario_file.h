/*
 * scenario_file: a file of commands over a core alone, and what comes out.  It is blocks of commands, `----`, and what they say, up
 * to an empty line; # begins a comment.
 *
 *	nodes 3                 n1..n3, voters           node n4            one that knows no cluster
 *	option NAME VALUE       before the nodes: lease_reads, window, bytes, and the protocol's
 *	tick n1 50ms            time goes on, for everybody; only n1 (or *) looks at it
 *	timeout n1              time goes on until n1 has something to do
 *	early n1                its clock alone goes on until then
 *	elect n1                time goes on, and all that follows is done, in silence: n1 leads
 *	run 500ms               all do what they have to, messages and disks take no time; says who leads
 *	propose n1 x y ..       or x*100                 read n1            a batch of reads
 *	join|leave|transfer n1 n2    asked of n1         down n1 n2         n1 is told that n2 is gone
 *	deliver [n1>n2 [TYPE]] [COUNT]    what is in flight, * for any node; `drop`, `duplicate`, `delay` (behind
 *	                        the others) and `hold` (until `release`) likewise
 *	cut n1>n2 | heal [n1>n2]     the link, from now on       persist n1     its disk
 *	stabilize               persist, load and deliver until nothing is left
 *	snapshot n1 I [FIRST [BYTES]]    at entry I, the log goes before FIRST (I + 1)
 *	install n1 | spoil n1   the snapshot that came in is loaded | of no use
 *	crash n1 | restart n1   what was not durable is lost
 *	inject n1>n2 TYPE k=v.. a message that nobody sent
 *	status | log | config [n1]        quiet COMMAND  says nothing
 *
 * What a step does is indented under its cause.
 *
 * Included by raft_words.h and paxos_words.h, which say what a protocol has besides.
 */
#ifndef TESTS_UNIT_SCENARIO_FILE_H
#define TESTS_UNIT_SCENARIO_FILE_H

#include "tests/node/unit/scenario_words.h"

enum { WORDS_MAX = 128 };

/* --- A line --- */

static void obey(char *line)
{
	char *word[WORDS_MAX + 1], *rest = line;
	const struct command *command;
	int n = 0, first;

	while (n < WORDS_MAX && (word[n] = strtok_r(rest, " \t\n", &rest)))
		n++;
	word[n] = nullptr;
	if (n == 0 || word[0][0] == '#')
		return;
	first = strcmp(word[0], "quiet") == 0;
	command = command_find(word[first]);
	if (!command->before)
		wake();
	world.quiet = first;
	command_do(command, word + first + 1);
	end_silence();
}

/* --- A file --- */

static void world_init(void)
{
	memset(&world, 0, sizeof(world));
	world.options = own->options;
}

static void world_release(void)
{
	struct packets *queue[] = { &world.flight, &world.held };
	struct packet *p;

	for (int i = 0; i < 2; i++)
		while ((p = packets_pop(queue[i])))
			packet_free(p);
	for (int i = 1; i <= world.nodes; i++)
		shell_release(&world.shell[i]);
	free(world.out.p);
}

/* Runs the commands of a file; gives it back as it should be. */
static struct text play(FILE *f)
{
	struct text is = { nullptr, 0, 0 };
	char line[4096];
	bool output = false;

	world_init();
	while (fgets(line, sizeof(line), f)) {
		if (output && line[0] != '\n')
			continue;
		put(&is, "%s", line);
		output = strcmp(line, "----\n") == 0;
		if (output) {
			put_bytes(&is, world.out.p, world.out.length);
			put(&is, "\n");
			world.out.length = 0;
			/* What stood there is passed over, to its empty line. */
			while (fgets(line, sizeof(line), f) && line[0] != '\n')
				;
			output = false;
		} else {
			obey(line);
		}
	}
	world_release();
	return is;
}

#endif
