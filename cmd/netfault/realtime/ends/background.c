/* background: see background.h */
#include "cmd/netfault/realtime/ends/background.h"
#include "lib/base/os/headroom.h"
#include "lib/base/os/spawn.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	RESTART_MS = 1000,
	JOB_BYTES = 2 << 20,            /* the processes of one client */
};

struct job {
	struct linked_node link;
	struct background *all;
	const char *given;              /* the option's text */
	char client[WIRE_NAME_BYTES_MAX + 1];   /* empty: it always runs */
	struct tls_identity *user;      /* of the current process, without repetitions */
	size_t users, room;
	pid_t pid;                      /* or 0 */
	bool is_killed;
	int start_error;                /* the errno that was logged last */
	struct timer *pause;
};

static void start(struct job *);

static void on_pause_over(void *job)
{
	struct job *j = job;

	if (!*j->client)
		start(j);
}

static void start(struct job *j)
{
	struct spawned process;
	char *command;
	int why;

	if (j->pid || j->pause || j->all->run->over)
		return;
	command = net_fill_in(j->given, NET_CLIENT_PLACEHOLDER, j->client);
	why = spawn_start(&(struct spawn){
		SPAWN_SHELL(command), .in = SPAWN_NULL, .out = j->all->output, .err = STDOUT_FILENO,
		.own_group = true, .death_signal = SIGTERM,
	}, &process);
	if (why && why != j->start_error)
		warn("cannot start '%s': %s; retrying", command, strerror(why));
	free(command);
	j->start_error = why;
	j->pid = why ? 0 : process.pid;
	timer_set(&j->pause, j->all->loop, RESTART_MS, false, on_pause_over, j);
}

static struct job *get_job(struct background *all, const char *given, const char *client)
{
	struct job *j;

	LINKED_EACH(j, &all->jobs, link)
		if (j->given == given && !strcmp(j->client, client))
			return j;
	j = must_malloc(sizeof(*j));
	*j = (struct job){ .all = all, .given = given };
	snprintf(j->client, sizeof(j->client), "%s", client);
	linked_list_prepend(&all->jobs, &j->link);
	return j;
}

/* The processes that have just started may not have their memory yet. */
static bool has_memory_for_job(const struct background *all)
{
	const struct job *j;
	size_t bytes = JOB_BYTES;

	LINKED_EACH(j, &all->jobs, link)
		bytes += j->pause ? JOB_BYTES : 0;
	return headroom_admits(HEADROOM_COMMAND, bytes);
}

bool background_demand(struct background *all, const char *client)
{
	const struct net_real_time *o = &all->run->options->real_time;

	for (size_t i = 0; i < o->backgrounds; i++) {
		const bool is_per_client = strstr(o->background[i], NET_CLIENT_PLACEHOLDER);
		struct job *j;

		if (is_per_client != (*client != '\0'))
			continue;
		j = get_job(all, o->background[i], client);
		if (is_per_client && !j->pid && !has_memory_for_job(all))
			return false;
		start(j);
	}
	return true;
}

void background_open(struct background *all, const struct run *run, uv_loop_t *loop, int output)
{
	*all = (struct background){ .run = run, .loop = loop, .output = output };
	background_demand(all, "");
}

static void add_user(struct job *j, const struct tls_identity *user)
{
	for (size_t i = 0; i < j->users; i++)
		if (!memcmp(j->user[i].serial_tag, user->serial_tag, sizeof(user->serial_tag)) &&
		    !memcmp(j->user[i].key_hash, user->key_hash, sizeof(user->key_hash)))
			return;
	MUST_RESERVE(j->user, j->room, j->users + 1);
	j->user[j->users++] = *user;
}

void background_note_user(struct background *all, const char *client, const struct tls_identity *user)
{
	struct job *j;

	LINKED_EACH(j, &all->jobs, link)
		if (j->pid && !strcmp(j->client, client))
			add_user(j, user);
}

void background_kill_revoked(struct background *all, const struct revocations *revocations)
{
	struct job *j;

	LINKED_EACH(j, &all->jobs, link) {
		for (size_t i = 0; i < j->users; i++)
			j->is_killed |= revocations_cover(revocations, &j->user[i]);
		if (j->is_killed)
			kill(-j->pid, SIGKILL);
	}
}

static void log_exit(const struct job *j, int status)
{
	char *command = net_fill_in(j->given, NET_CLIENT_PLACEHOLDER, j->client);
	const char *next = *j->client ? "the client's next connection restarts it" : "restarting it";

	if (WIFEXITED(status))
		warn("'%s' exited with status %d: %s", command, WEXITSTATUS(status), next);
	else
		warn("'%s' was killed by signal %d: %s", command, WTERMSIG(status), next);
	free(command);
}

void background_reap(struct background *all)
{
	struct job *j;
	int status;

	LINKED_EACH(j, &all->jobs, link) {
		if (!j->pid || !spawn_reap_group(j->pid, &status))
			continue;
		if (!j->is_killed && !all->run->over)
			log_exit(j, status);
		j->pid = 0;
		j->users = 0;
		j->is_killed = false;
		if (!*j->client)
			start(j);
	}
}

void background_close(struct background *all)
{
	for (struct job *j = LINKED_FIRST(&all->jobs, struct job, link), *next; j; j = next) {
		next = LINKED_NEXT(j, link);
		if (j->pid && !kill(-j->pid, SIGKILL))
			spawn_wait(j->pid);
		timer_free(&j->pause);
		free(j->user);
		free(j);
	}
	all->jobs.first = nullptr;
}
