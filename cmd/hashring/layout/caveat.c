/* caveat: see caveat.h */
#include "cmd/hashring/layout/caveat.h"

#include <stdatomic.h>
#include <string.h>

#include "cmd/hashring/input/keys.h"
#include "cmd/hashring/nodes/server.h"

static bool warn_of_weights(const struct ring_algo *algo, const struct nodes *nodes)
{
	uint32_t first = 0;

	for (uint32_t i = 0; i < nodes->n; i++) {
		uint32_t weight = nodes->at[i].weight;

		if (!first)
			first = weight;
		if (weight && weight != first) {
			warn("%s ignores weights, as the client does: every server gets the same fraction of the keys",
			     ring_algo_name(algo));
			return true;
		}
	}
	return false;
}

/* A number that is printed as the owner will be read as the partition's number.  The node of --else has no weight. */
static bool warn_of_numbers(const struct ring_algo *algo, const struct nodes *nodes)
{
	uint32_t partitions = (uint32_t)nodes_weight(nodes);

	for (uint32_t i = 0; i < partitions && partitions > 1; i++) {
		const struct ring_node *node = &nodes->at[i];
		uint64_t number = server_number(node->name, node->name_len);

		if (number == UINT64_MAX || number == i)
			continue;
		warn("node '%.*s' stands for partition %u, because %s numbers the nodes in order from 0; "
		     "to print partition numbers, use -n \"$(seq -s, 0 %u)\"",
		     (int)node->name_len, node->name, i, ring_algo_name(algo), partitions - 1);
		return true;
	}
	return false;
}

void caveat_layout(const struct ring_algo *algo, const struct nodes *nodes, uint32_t replicas)
{
	static bool weights_reported, numbers_reported, replicas_reported;
	const unsigned traits = ring_algo_traits(algo);

	if (traits & RING_IGNORES_WEIGHTS && !weights_reported)
		weights_reported = warn_of_weights(algo, nodes);
	if (traits & RING_PARTITIONED && !numbers_reported)
		numbers_reported = warn_of_numbers(algo, nodes);
	if (traits & RING_PARTITIONED && replicas > 1 && !replicas_reported) {
		warn("--replicas: Kafka writes a key to one partition, so only the first owner is Kafka's; "
		     "kafka-topics --describe lists the brokers that replicate a partition");
		replicas_reported = true;
	}
}

/* HAProxy hashes an empty parameter or sample, but not an empty header, and an empty key can also mean a missing value. */
static void warn_of_empty_key(const char *layout)
{
	if (!strncmp(layout, "nginx", strlen("nginx")))
		warn("a key is empty: nginx uses round robin for an empty key, so any server can get the request");
	else if (!strncmp(layout, "haproxy", strlen("haproxy")))
		warn("a key is empty: HAProxy uses round robin if the hashed value is missing, or with 'balance hdr' if it is "
		     "empty, so any server can get such a request");
	else
		warn("a key is empty: by default %s sends it to a random partition; the owner shown here is right "
		     "only with partitioner=consistent", layout);
}

void caveat_keys(const struct ring_algo *algo, const struct ring_key *key, size_t n)
{
	static atomic_bool reported;
	const unsigned traits = algo && !reported ? ring_algo_traits(algo) : 0;

	for (size_t i = 0; i < n && traits & RING_TOKENED; i++)
		if (encoding_is_uuid(key[i]) && !atomic_exchange(&reported, true))
			warn("a key looks like a uuid, but is hashed as text; for a column of type uuid or timeuuid, "
			     "use --key-encoding uuid");
	for (size_t i = 0; i < n && traits & RING_EMPTY_RANDOM; i++)
		if (!key[i].len && !keys_none(&key[i]) && !atomic_exchange(&reported, true))
			warn_of_empty_key(ring_algo_name(algo));
}
