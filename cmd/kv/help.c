/* help: see help.h */
#include "cmd/kv/help.h"
#include "lib/base/cli/start.h"
#include "cmd/kv/admin/net.h"

#include <string.h>
#include <strings.h>

#define START_REGISTERS "netfault -n 3 --listen unix:paxos -- paxos-node --volatile 2>paxos.log &\n"

const struct opt_guess help_guesses[] = {
	{ "--port -p --host -H --address --addr --connect --endpoint --endpoints --url --socket --peers --cluster --http-addr",
	  "use --server tcp:HOST:PORT or --server unix:PATH" },
	{ "--nonblock --nb -E", "use --wait 0s not to wait for a lock, and --conflict-exit-code N to set the status" },
	{ "--node --target", "send the request to one node with --to NODE" },
	{ "--expire --expires", "let a key expire with --ttl T, as in: kv put session alice --ttl 30s" },
	{ "--keys-only", "'kv list --keys PREFIX' prints the keys without their values" },
	{ "--recurse --recursive", "'kv list PREFIX' prints, and 'kv delete --prefix P' deletes, the keys with a prefix" },
	{ "--format --write-out -w", "print JSON with --json" },
	{ "export dump", "'kv list --json' prints the keys in the format that 'kv import' reads" },
	{ "delay latency loss", "set the faults of links, as in: kv net link '*>*' delay=100ms loss=5%" },
	{ "member cluster node operator",
	  "'kv status' lists the members, 'kv join NODE' adds one, and 'kv leave NODE' removes one" },
	{ "grow scale resize", "to add nodes to the cluster, see 'kv help join'" },
	{ "start up run serve server agent init", "start three nodes with: " START_CLUSTER " " START_EXPORT },
	{ "stop down shutdown", "'kv net crash NODE' stops one node, and a SIGTERM to netfault stops all its nodes" },
	{ "split fault nemesis chaos", "'kv net' injects faults, as in: kv net partition n1 n2,n3" },
	{ "crash kill restart pause resume isolate partition one-way link skew disk heal calm faults links peer forget proxy",
	  "it belongs to 'kv net'; see 'kv help net'" },
	{ "role primary master", "to see the cluster's leader, run: kv health" },
	{ "flushall flushdb clear", "'kv delete --all' deletes all keys" },
	{ "exists", "'kv get K' exits with status 1 if the key is missing" },
	{ "restore", "a new cluster restores a backup with raft-node --restore FILE; see faultline-recovery(7)" },
	{ "log logs", "the nodes log to the standard error of netfault" },
	{ "version", "use --version" },
	{},
};

static const struct {
	const char *command, *examples;
	const char *note;               /* a paragraph before the examples, or nullptr */
} pages[] = {
	{ "get", .examples = "kv put color red\nkv get color  # prints red" },
	{ "put", .examples = "kv put color red\nkv put session alice --ttl 30s" },
	{ "add", .examples = "kv add visitors 5  # prints 5" },
	{ "cas", .examples = "kv put color red\nkv cas color red blue\nkv get color  # prints blue" },
	{ "delete", .examples = "kv put color red\nkv delete color\nkv delete --prefix users/" },
	{ "list", .examples = "kv put users/alice admin\nkv list users/\nkv list --keys users/  # prints users/alice" },
	{ "import", .examples = "echo '[\"color\",\"red\"]' | kv import\nkv get color  # prints red" },
	{ "txn", .examples = "kv txn '[\"missing\",\"owner\"]' '[\"w\",\"owner\",\"bob\"]' '[\"add\",\"claims\",1]'\n"
	  "kv get owner  # prints bob" },
	{ "watch", .examples = "kv put users/alice admin\nkv watch --initial users/ | head -n 1",
	  .note = "To reload a service once per burst of changes, use --debounce 1s --exec 'systemctl reload app'." },
	{ "wait-for", .examples = "kv put migration done &\nkv wait-for migration done && echo deploy  # prints deploy" },
	{ "apply", "netfault -n 3 --listen unix:echo -- raft-node --volatile --machine cat &\nkv -s unix:echo apply hello",
	  "The example replicates cat, which echoes each command.  See faultline-machine(5)." },
	{ "lock", .examples = "kv lock report -- echo working  # prints working\n"
	  "kv lock report --wait 0s --conflict-exit-code 75 -- true" },
	{ "elect", .examples = "kv elect scheduler -- echo elected  # prints elected" },
	{ "leader", "kv lock report -- kv leader report", "To see the leader of the cluster instead, run 'kv health'." },
	{ "lease", .examples = "kv lease worker --ttl 1m\nkv put workers/1 ready --lease worker" },
	{ "keep", .examples = "kv lease job --ttl 1m\nkv keep job" },
	{ "release", .examples = "kv lease task --ttl 1m\nkv release task" },
	{ "leases", "kv lock report -- kv leases",
	  "The columns are the name, the kind, the holder, the waiters, the remaining time and the bound keys." },
	{ "health", .examples = "kv health\nkv health --fail-if-degraded\nkv health --json | jq -r .leader" },
	{ "status", .examples = "kv status\nkv status --to n1 --json" },
	{ "wait", .examples = "kv wait leader\nkv wait caught-up n2" },
	{ "join", "kv net start n4\nkv join n4\nkv status",
	  "The node must be running.  Under netfault -n, 'kv net start' starts it.  At later starts, give netfault the current "
	  "members, as in -n n1,n2,n4.  At a hub, connect a node that has --id and --join; see the guide pipes.md." },
	{ "leave", .examples = "kv leave n3" },
	{ "transfer", .examples = "kv transfer n2" },
	{ "snapshot", .examples = "kv snapshot --to n1" },
	{ "scrub", .examples = "kv scrub\nkv scrub --to n2" },
	{ "backup", .examples = "kv backup store.backup\nkv backup --check store.backup" },
	{ "propose", START_REGISTERS "kv -s unix:paxos propose color red  # prints red", "Only paxos-node has registers." },
	{ "change", START_REGISTERS "kv -s unix:paxos change owner null alice  # prints alice",
	  "Only paxos-node has registers." },
	{ "net", "kv net partition n1 n2,n3 && kv net heal\n"
	  "kv net crash leader for 5s",
	  "NODES are names such as n1,n2, or '*' for all, or '?' for a random node.\n"
	  "'leader' stands for the cluster's leader.\nAppend 'for T' to end a fault after T.  See faultline-plan(5)." },
};

static void print_fault_names(void)
{
	struct buf text = {};

	buf_puts(&text, "The faults are ");
	net_list_faults(&text);
	buf_add(&text, ".", 2);
	opt_print_paragraph(text.at);
	buf_release(&text);
}

void help_explain(const char *command, bool is_brief)
{
	if (!strcmp(command, "net") && is_brief)
		print_fault_names();
	else if (!strcmp(command, "net"))
		opt_print_commands(net_command);
	for (size_t i = 0; i < sizeof(pages) / sizeof(*pages); i++) {
		if (strcmp(pages[i].command, command) != 0)
			continue;
		if (pages[i].note)
			opt_print_paragraph(pages[i].note);
		opt_print_examples(pages[i].examples);
	}
}

/* --- Wrong guesses --- */

/* Refuses `kv crash n1`, which lacks the word `net`. */
static void refuse_bare_fault(const char *kv, char **words)
{
	const struct opt_command *fault = opt_command_alias(net_command, words[0]);
	struct buf line = {};
	size_t count = 0;

	/* A bare `kv start` more likely means the whole cluster. */
	if (!fault || strcasecmp(fault->name, words[0]) != 0 || (!words[1] && !strcmp(fault->name, "start")))
		return;
	if (!words[1] && *fault->operands && *fault->operands != '[')
		die_usage("'%s' is a command of 'kv net': %s net %s %s", words[0], kv, fault->name, fault->operands);
	buf_printf(&line, "%s net %s", kv, fault->name);
	while (words[1 + count])
		count++;
	buf_put_shell_operands(&line, (const char *const *)words + 1, count);
	die_usage("'%s' is a command of 'kv net'; run: %.*s", words[0], (int)line.len, line.at);
}

/* Refuses `kv join n4 n5` and `kv join n4,n5`, and the same for leave. */
static void refuse_several_nodes(const char *kv, char **words)
{
	struct buf line = {};

	if (!words[1] || (!words[2] && !strchr(words[1], ',')))
		return;
	for (char **operand = words + 1; *operand; operand++) {
		for (const char *name = strtok(*operand, ", "); name; name = strtok(nullptr, ", ")) {
			if (wire_name_wrong(name) || strchr(name, ':'))
				die_usage("%s takes NODE, which is a name such as n4; see 'kv help %s'", words[0], words[0]);
			buf_printf(&line, "%s%s %s", line.len ? " && " : "", kv, words[0]);
			buf_put_shell_operands(&line, &name, 1);
		}
	}
	if (!line.len)
		die_usage("%s takes NODE", words[0]);
	die_usage("%s takes one NODE at a time; run: %.*s", words[0], (int)line.len, line.at);
}

void help_check_guess(const struct opt_tool *tool, const struct buf *servers, char **words)
{
	struct buf list = {}, kv = {};

	buf_add(&list, servers->at, servers->len);
	buf_putc(&list, '\0');
	/* The pasted command cannot take over this one's standard input. */
	command_put_invocation(&kv, strcmp(list.at, "-") ? list.at : "");
	buf_putc(&kv, '\0');
	buf_release(&list);
	if (!opt_command_alias(tool->command, words[0]))
		refuse_bare_fault(kv.at, words);
	else if (!strcmp(words[0], "leader") && !words[1])
		die_usage("leader takes the NAME of a lock or election; to see the cluster's leader, run: %s health", kv.at);
	else if (!strcmp(words[0], "join") || !strcmp(words[0], "leave"))
		refuse_several_nodes(kv.at, words);
	else if (!strcmp(words[0], "net"))
		net_check_command(kv.at, words + 1);
	buf_release(&kv);
}
