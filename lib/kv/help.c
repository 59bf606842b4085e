/* help: see help.h */
#include "lib/kv/help.h"
#include "lib/base/cli/start.h"
#include "lib/kv/admin/net.h"

#include <string.h>

#define START_REGISTERS "netfault -n 3 --listen unix:paxos -- paxos-node --volatile 2>paxos.log &\n"

const struct opt_guess help_guesses[] = {
	{ "--port -p --host -H --address --addr --connect --endpoint --endpoints --url --socket --peers --cluster --http-addr",
	  "use --server tcp:HOST:PORT or --server unix:PATH" },
	{ "--node --target", "send the request to one node with --to NODE" },
	{ "--expire --expires", "let a key expire with --ttl T, as in: kv put session alice --ttl 30s" },
	{ "--recurse --recursive --keys-only", "'kv list PREFIX' prints, and 'kv delete --prefix P' deletes, the keys with a prefix" },
	{ "--format --write-out -w", "print JSON with --json" },
	{ "export dump", "'kv list --json' prints the keys in the format that 'kv import' reads" },
	{ "delay latency loss", "set the faults of links, as in: kv net link '*>*' delay=100ms loss=5%" },
	{ "member cluster node operator",
	  "'kv status' lists the members, 'kv join NODE' adds one, and 'kv leave NODE' removes one" },
	{ "grow scale resize", "to add nodes to the cluster, see 'kv help join'" },
	{ "start up run serve server agent init", "start three nodes with: " START_CLUSTER " " START_EXPORT },
	{ "stop down shutdown", "'kv net crash NODE' stops one node, and a SIGTERM to netfault stops all its nodes" },
	{ "split fault nemesis chaos", "'kv net' injects faults, as in: kv net partition n1 n2,n3" },
	{ "role primary master", "to see the cluster's leader, run: kv health" },
	{ "flushall flushdb clear", "'kv delete --all' deletes all keys" },
	{ "exists", "'kv get K' exits with status 1 if the key is missing" },
	{ "restore", "a new cluster restores a backup with raft-node --restore FILE; see faultline-recovery(7)" },
	{ "log logs", "the nodes log to the standard error of netfault" },
	{ "version", "use --version" },
	{ 0 },
};

static const struct {
	const char *command, *examples;
	const char *note;               /* a paragraph before the examples, or NULL */
} pages[] = {
	{ "get", .examples = "kv put color red\nkv get color  # prints red" },
	{ "put", .examples = "kv put color red\nkv put session alice --ttl 30s" },
	{ "add", .examples = "kv add visitors 5  # prints 5" },
	{ "cas", .examples = "kv put color red\nkv cas color red blue\nkv get color  # prints blue" },
	{ "delete", .examples = "kv put color red\nkv delete color\nkv delete --prefix users/" },
	{ "list", .examples = "kv put users/alice admin\nkv list users/" },
	{ "import", .examples = "echo '[\"color\",\"red\"]' | kv import\nkv get color  # prints red" },
	{ "txn", .examples = "kv txn '[\"missing\",\"owner\"]' '[\"w\",\"owner\",\"bob\"]' '[\"add\",\"claims\",1]'\n"
	  "kv get owner  # prints bob" },
	{ "watch", .examples = "kv put users/alice admin\nkv watch --initial users/ | head -n 1" },
	{ "wait-for", .examples = "kv put migration done &\nkv wait-for migration done && echo deploy  # prints deploy" },
	{ "apply", "netfault -n 3 --listen unix:echo -- raft-node --volatile --machine cat &\nkv -s unix:echo apply hello",
	  "The example replicates cat, which echoes each command.  See faultline-machine(5)." },
	{ "lock", .examples = "kv lock report -- echo working  # prints working" },
	{ "elect", .examples = "kv elect scheduler -- echo elected  # prints elected" },
	{ "leader", "kv lock report -- kv leader report", "To see the leader of the cluster instead, run 'kv health'." },
	{ "lease", .examples = "kv lease worker --ttl 1m\nkv put workers/1 ready --lease worker" },
	{ "keep", .examples = "kv lease job --ttl 1m\nkv keep job" },
	{ "release", .examples = "kv lease task --ttl 1m\nkv release task" },
	{ "health", .examples = "kv health\nkv health --json | jq -r .leader" },
	{ "status", .examples = "kv status\nkv status --to n1 --json" },
	{ "wait", .examples = "kv wait leader\nkv wait caught-up n2" },
	{ "join", "kill %netfault; wait\n" START_NODES("5", "raft-node") "\nkv join n4\nkv join n5\nkv status",
	  "The node must be running.  To grow a cluster from three nodes to five, stop its netfault.  Start it again in the "
	  "same directory, with -n 5 and the same node command.  Then add the new nodes:" },
	{ "leave", .examples = "kv leave n3" },
	{ "transfer", .examples = "kv transfer n2" },
	{ "snapshot", .examples = "kv snapshot --to n1" },
	{ "backup", .examples = "kv backup store.backup\nkv backup --check store.backup" },
	{ "propose", START_REGISTERS "kv -s unix:paxos propose color red  # prints red", "Only paxos-node has registers." },
	{ "change", START_REGISTERS "kv -s unix:paxos change owner null alice  # prints alice",
	  "Only paxos-node has registers." },
	{ "net", "kv net partition n1 n2,n3 && kv net heal\n"
	  "kv net crash \"$(kv health --json | jq -r .leader)\" for 5s  # the leader",
	  "NODES are names such as n1,n2, or '*' for all, or '?' for a random node.\n"
	  "'kv health' prints the name of the leader.\nAppend 'for T' to end a fault after T.  See faultline-plan(5)." },
};

static void print_fault_names(void)
{
	struct buf text = { 0 };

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

void help_refuse_leader(struct buf *servers)
{
	struct buf kv = { 0 };

	buf_putc(servers, '\0');
	command_put_invocation(&kv, servers->at);
	die_usage("leader takes the NAME of a lock or election; to see the cluster's leader, run: %.*s health",
		  (int)kv.len, kv.at);
}
