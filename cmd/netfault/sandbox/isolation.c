/* isolation: see isolation.h */
#include "cmd/netfault/sandbox/isolation.h"
#include "lib/base/path.h"
#include "lib/base/os/spawn.h"
#include "lib/format/virtual.h"
#include "cmd/netfault/sandbox/programs.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEPARATORS " \t\n'\"`;|&()<>=:,"
#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static const char *const private[] = { "/run/", "/dev/shm/", "/tmp/", "/var/tmp/" };
enum { IN_MEMORY = 2, PRIVATES = 4, STACK_BYTES = 8 << 20, SCRIPT_BYTES = 1 << 14, SCRIPT_DEPTH = 2 };

static bool isolated;
static const char *root, *home;
static struct buf needed;               /* "I/NAME" and a NUL for each shared entry of private[I] */

/* --- Namespaces --- */

/* Root avoids a user namespace if it can, because it could not become another user there. */
bool isolation_unshare(int kinds)
{
	const char *user = scratch_text("%u %u 1", geteuid(), geteuid());
	const char *group = scratch_text("%u %u 1", getegid(), getegid());

	if (unshare(kinds) && (unshare(kinds | CLONE_NEWUSER) || !path_write("/proc/self", "setgroups", "deny", 4) ||
			       !path_write("/proc/self", "uid_map", user, strlen(user)) ||
			       !path_write("/proc/self", "gid_map", group, strlen(group))))
		return false;
	return !mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr);
}

static bool unshare_all(void)
{
	return isolation_unshare(CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWNET);
}

/* Returns the exit status of a child process that runs `function`. */
static int in_child(void (*function)(void *), void *with)
{
	const struct spawn child = { .function = function, .with = with };
	int status = spawn_wait(spawn_must_start(&child, "start a process"));

	return WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
}

/* The test needs its own process: AppArmor allows the unshare, which cannot be undone, and denies what follows. */
static void probe(void *directory)
{
	close(STDERR_FILENO);
	_exit(unshare_all() && !mount(directory, directory, nullptr, MS_BIND | MS_REC, nullptr) ? 0 : EPERM);
}

bool isolation_probe(void)
{
	const char *known = getenv(ISOLATION_ENV);
	bool is_allowed;

	signal(SIGCHLD, SIG_DFL);
	is_allowed = known ? *known == '1' : !in_child(probe, (char[]){ "/run" });
	setenv(ISOLATION_ENV, is_allowed ? "1" : "0", 0);
	return is_allowed;
}

/* --- Warnings --- */

/* Words, each followed by a NUL: those that may be commands, and the names of shell functions. */
struct mentions { struct buf commands, functions; };

static bool has_word(const struct buf *list, const char *word)
{
	for (const char *at = nullptr; (at = buf_next_string(list, at));)
		if (!strcmp(at, word))
			return true;
	return false;
}

static void add_word(struct buf *list, const char *word)
{
	if (!has_word(list, word))
		buf_add(list, word, strlen(word) + 1);
}

static void scan_text(struct mentions *, const char *text, int depth);

static void scan_script(struct mentions *m, const char *path, int depth)
{
	char script[SCRIPT_BYTES];
	struct stat st;
	FILE *f;

	if (stat(path, &st) || !S_ISREG(st.st_mode) || !(f = fopen(path, "re")))
		return;
	script[fread(script, 1, sizeof(script) - 1, f)] = '\0';
	fclose(f);
	if (!strncmp(script, "#!", 2))
		scan_text(m, script, depth);
}

/*
 * Any word can be a command, because wrappers such as timeout run their arguments.  The exceptions are comments, the
 * text of an echo, and a name that repeats the end of a path in the same command, such as the package in
 * `require /usr/bin/python3 python3`.
 */
static void scan_text(struct mentions *m, const char *text, int depth)
{
	const char *program = "";       /* the last part of the command's latest path */
	bool echoes = false;

	for (const char *at = text, *end; *at; at = end + (*end != '\0')) {
		const bool comment = at[0] == '#' && at[1] != '!' && (at == text || isspace((unsigned char)at[-1]));
		const char *word;

		end = at + strcspn(at, comment ? "\n" : SEPARATORS);
		word = comment ? "" : scratch_text("%.*s", (int)(end - at), at);
		if (strchr(word, '/'))
			program = strrchr(word, '/') + 1;
		else if (*word && !strncmp(end + strspn(end, " "), "()", 2))
			add_word(&m->functions, word);
		else if (*word && !echoes && strcmp(word, program) != 0)
			add_word(&m->commands, word);
		if (depth)
			scan_script(m, word, depth - 1);
		echoes |= !strcmp(word, "echo");
		if (strchr("\n;|&(`", *end)) {
			program = "";
			echoes = false;
		}
	}
}

/* Lists the mentioned programs of which hosts, with this PATH, get another one than the caller. */
static void list_hidden(struct buf *list, const struct mentions *m, const char *path)
{
	for (const char *word = nullptr; (word = buf_next_string(&m->commands, word));) {
		const char *wanted = has_word(&m->functions, word) ? nullptr : program_find(word, getenv("PATH"));
		const char *found = wanted ? program_find(word, path) : nullptr;
		struct stat one, other;

		if (found && !stat(wanted, &one) && !stat(found, &other) && S_ISREG(one.st_mode) &&
		    (one.st_ino != other.st_ino || one.st_dev != other.st_dev))
			buf_printf(list, "'%s', ", wanted);
	}
}

void isolation_check(const struct net_options *o)
{
	const char *known = getenv(ISOLATION_ENV);
	const char *path = scratch_text("%s:" SYSTEM_PATH, dirname(scratch_text("%s", program_simtime())));
	struct mentions mentions = {};
	struct buf hidden = {};

	isolated = isolation_probe();
	if (known)
		return;
	if (!isolated)
		warn("this system forbids namespaces, so hosts share /tmp, /var/tmp, /run, /dev/shm, IPC keys and Unix "
		     "socket names with the machine, and see the real working directory; in Docker, "
		     "'docker run --security-opt seccomp=unconfined --security-opt apparmor=unconfined' allows them");
	for (char *const *word = o->topology.argv; word && *word; word++)
		scan_text(&mentions, *word, SCRIPT_DEPTH);
	for (size_t i = 0; i < o->topology.nodes + o->topology.clients; i++) {
		const char *command = net_process(o, i)->command;

		scan_text(&mentions, command ? command : "", SCRIPT_DEPTH);
	}
	list_hidden(&hidden, &mentions, path);
	if (hidden.len)
		warn("hosts use the system's version instead of %.*s from your PATH; give a path to choose one",
		     (int)hidden.len - 2, hidden.at);
	buf_release(&hidden);
	buf_release(&mentions.commands);
	buf_release(&mentions.functions);
}

/* --- The caller's programs and files, under names that are the same for every caller --- */

/* If the path is below one of private[first...], hosts get the machine's entry of that directory which leads to it. */
static void need(const char *path, size_t first)
{
	char real[PATH_MAX];

	if (realpath(path, real) && strcmp(path, real) != 0)
		need(real, first);
	for (size_t i = first; i < PRIVATES; i++) {
		const size_t len = strlen(private[i]);
		const int n = strncmp(path, private[i], len) ? 0 : (int)strcspn(path + len, "/");
		const char *entry = n ? scratch_text("%zu/%.*s", i, n, path + len) : nullptr;

		if (n && strncmp(path + len, "..", (size_t)n) != 0 && !access(path, F_OK) &&
		    !(needed.len && memmem(needed.at, needed.len, entry, (size_t)n + 3)))
			buf_add(&needed, entry, (size_t)n + 3);
	}
}

/* The system's programs come before the caller's, so that the order of the caller's PATH does not matter. */
const char *isolation_path(const char *scratch)
{
	return scratch_text("%s/tools:" SYSTEM_PATH ":%s/bin", scratch, scratch);
}

/* A script, unlike a symbolic link, leaves a program its own directory.  The first program of a name wins. */
static void add_programs(const char *directory)
{
	const bool below = !strncmp(directory, scratch_text("%s/", home), strlen(home) + 1);
	const char *seen = below ? scratch_text("%s/home%s", root, directory + strlen(home)) : directory;
	DIR *d = strstr(":" SYSTEM_PATH ":", scratch_text(":%s:", directory)) ? nullptr : opendir(directory);
	struct buf word = {};
	int fd;

	if (!d)
		return;
	need(directory, 0);
	for (struct dirent *e; (e = readdir(d)); buf_release(&word)) {
		if (e->d_type == DT_DIR || faccessat(dirfd(d), e->d_name, X_OK, 0) ||
		    (fd = open(scratch_path(scratch_text("bin/%s", e->d_name)), O_WRONLY | O_CREAT | O_EXCL, 0755)) < 0)
			continue;
		buf_put_shell_word(&word, scratch_text("%s/%s", seen, e->d_name));
		dprintf(fd, "#!/bin/sh\nexec%.*s \"$@\"\n", (int)word.len, word.at);
		close(fd);
	}
	closedir(d);
}

/* Rewrites the relative paths of input files in a word, which may be a shell command.  The judge reads only outputs. */
static char *rewrite(const char *word, bool argument, const char *judge)
{
	const char *stops = access(word, F_OK) ? SEPARATORS : "";
	struct buf out = {};

	for (const char *at = word, *end = at; end == word || end[-1]; at = ++end) {
		const char *path = scratch_text("%.*s", (int)((end += strcspn(at, stops)) - at), at);
		const bool variable = at > word + 1 && at[-1] == '=' && isupper((unsigned char)at[-2]);
		const bool whole = argument && !*end && (at == word || (*word == '-' && at[-1] == '='));
		const bool above = !strncmp(path, "../", 3), program = strchr(path, '/') && !access(path, X_OK);
		struct stat st;
		const bool file = !stat(path, &st) && S_ISREG(st.st_mode);

		if (file || variable || above)
			need(path, 1);  /* a path in /run belongs to a service of the machine */
		if (above)
			buf_printf(&out, "%s/parent", root);
		else if (file && *path != '/' &&
			 (program || ((whole || !strncmp(path, "./", 2)) && !strstr(judge, path))))
			buf_printf(&out, "%s/home/", root);
		buf_printf(&out, "%s%c", path + (above ? 2 : 0), *end);
	}
	return out.at;
}

void isolation_rewrite(char **argv, const char *judge)
{
	for (size_t i = access(*argv, X_OK) ? 1 : 0; argv[i]; i++) {
		char *given = argv[i];

		argv[i] = rewrite(given, i > 0, judge ? judge : "");
		free(given);
	}
}

const char *isolation_open(const char *directory)
{
	const char *tools = dirname(scratch_text("%s", program_simtime()));
	const mode_t mask = umask(022);

	root = isolated ? "/run/netfault" : scratch_path(".");
	chmod(scratch_path("."), geteuid() ? 0700 : 0711);      /* root's hosts may become other users */
	chmod(directory ? directory : scratch_fresh("run"), 0755);
	chmod(scratch_fresh("bin"), 0755);
	scratch_fresh("private");
	home = getenv("FAULTLINE_HOME");
	need(home = home ? home : "/", 0);
	(void)!(isolated ? mkdir(scratch_path("home"), 0755) : symlink(home, scratch_path("home")));
	(void)!symlink(scratch_text("%s/..", home), scratch_path("parent"));
	(void)!symlink(tools, scratch_path("tools"));
	need(tools, 0);
	for (char *rest = scratch_text("%s", getenv("PATH") ? getenv("PATH") : ""); rest;)
		add_programs(strsep(&rest, ":"));
	umask(mask);
	return root;
}

/* --- A host's new process.  Relative paths are in the scratch directory, which mounts may cover. --- */

static void must(bool done, const char *what)
{
	if (done)
		return;
	warn("cannot set up '%s' for a host: %s", what, strerror(errno));
	_exit(EXIT_SYSTEM);
}

/* Creates the mount point if it is missing.  A path that the machine lacks is skipped. */
static void bind_to(const char *from, const char *to)
{
	(void)!(access(scratch_text("%s/", from), F_OK) ? mknod(to, S_IFREG | 0600, 0) : mkdir(to, 0755));
	must(!mount(from, to, nullptr, MS_BIND | MS_REC, nullptr) || errno == ENOENT, from);
}

static const char *own(const struct isolation_host *host, int i)
{
	return scratch_text("private/%zu.%d", host->index, i);
}

static void enter_mounts(const struct isolation_host *host)
{
	glob_t found = {};

	umask(0);
	must(unshare_all() && !chdir(scratch_path(".")), host->name);
	/* podman's default profile allows namespaces but denies this call.  simtime still reports the host's name. */
	must(!sethostname(host->name, strlen(host->name)) || errno == EPERM, host->name);
	bind_to(home, "home");
	if (!host->has_scratch)
		bind_to(home, "run");
	mount("mqueue", "/dev/mqueue", "mqueue", 0, nullptr);
	for (int i = 0; i < PRIVATES; i++)
		mkdir(own(host, i), 01777);
	/* Packages expect their directory in /run to exist. */
	glob("/run/*/", 0, nullptr, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		mkdir(scratch_text("%s%s", own(host, 0), found.gl_pathv[i] + strlen("/run")), 01777);
	bind_to(".", scratch_text("%s/netfault", own(host, 0)));
	for (const char *at = needed.at; at && at < needed.at + needed.len; at += strlen(at) + 1)
		bind_to(scratch_text("%s%s", private[*at - '0'], at + 2),
			scratch_text("%s%s", own(host, *at - '0'), at + 1));
	for (int i = 0; i < PRIVATES; i++)
		must(!mount(own(host, i), private[i], nullptr, MS_BIND | MS_REC, nullptr) || errno == ENOENT, private[i]);
	must(!chdir(ISOLATION_RUN), root);
}

/* Nothing that a program inherits may depend on netfault's caller. */
void isolation_enter(const struct isolation_host *host)
{
	const char *const fixed[][2] = {
		{ "PATH", isolation_path(root) }, { "HOME", isolated ? "/tmp" : root },
		{ "HOSTNAME", host->name }, { "LANG", "C.UTF-8" }, { "TZ", "UTC" }, { "PYTHONDONTWRITEBYTECODE", "1" },
		{ "FAULTLINE_HOME", scratch_text("%s/home", root) }, { VIRTUAL_BEGAN_ENV, getenv(VIRTUAL_BEGAN_ENV) },
		{ "LOCALDOMAIN", "" },  /* keeps glibc from asking the machine's nscd */
	};
	struct rlimit limit;

	if (isolated)
		enter_mounts(host);
	clearenv();
	for (size_t i = 0; i < sizeof(fixed) / sizeof(*fixed); i++)
		setenv(fixed[i][0], fixed[i][1], 1);
	for (int i = 0; i < RLIM_NLIMITS && !getrlimit(i, &limit); i++) {
		limit.rlim_max = least(limit.rlim_max, i == RLIMIT_NOFILE ? VIRTUAL_FILES_MAX : RLIM_INFINITY);
		limit.rlim_cur = least(limit.rlim_max,
				       i == RLIMIT_STACK ? STACK_BYTES : i == RLIMIT_CORE ? 0 : RLIM_INFINITY);
		setrlimit(i, &limit);
	}
	for (int i = 1; i < NSIG; i++)
		signal(i, SIG_DFL);
	umask(022);
	ioctl(open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC), TIOCNOTTY);
}

/* --- A power cut --- */

const char *isolation_private_directory(const struct isolation_host *host, size_t i, const char **seen)
{
	if (!isolated || IN_MEMORY + i >= PRIVATES)
		return nullptr;
	*seen = private[IN_MEMORY + i];
	return scratch_path(own(host, IN_MEMORY + (int)i));
}

struct power_cut {
	const struct isolation_host *host;
	const char *journal;
	isolation_undo *undo;
	void *with;
};

static void undo_inside(void *power_cut)
{
	const struct power_cut *cut = power_cut;

	enter_mounts(cut->host);
	_exit(cut->undo(cut->with, scratch_text("%s%s", root, strrchr(cut->journal, '/'))));
}

int isolation_power_cut(const struct isolation_host *host, const char *journal, isolation_undo *undo, void *with)
{
	int why = 0;

	if (journal)
		why = isolated ? in_child(undo_inside, &(struct power_cut){ host, journal, undo, with }) : undo(with, journal);
	for (int i = 0; isolated && i < IN_MEMORY; i++)
		scratch_remove_tree(scratch_path(own(host, i)));
	return why;
}
