/*
 * disks: whose may be lost.  `wipe` comes right behind the `crash` of a node that had one to spare.
 */
#ifndef TESTS_WALK_DISKS_H
#define TESTS_WALK_DISKS_H

/* Who crashed in the last command, and may lose its disk; 0: nobody. */
static int spare;

static void note_spare(const struct command *command, int n, const struct CORE(config) *config)
{
	if (command->f == do_wipe)
		note_wipe(n);
	spare = command->f == do_crash && may_lose_disk(n, config) ? n : 0;
}

static bool may_lose(const struct command *command, char **word)
{
	if (command->f == do_wipe)
		return shell_number(word[0]) == spare;
	return command->f != do_leave || is_whole();
}

#endif
