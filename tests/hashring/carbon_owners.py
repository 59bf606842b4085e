"""Prints each line of standard input and its destinations in carbon-relay.

usage: carbon_owners.py HASH_TYPE REPLICAS diverse|any DESTINATION...
"""
import importlib
import sys
import types


def main() -> None:
    hash_type, replicas, rule, *names = sys.argv[1:]
    routers = importlib.import_module('carbon.routers')
    parse = importlib.import_module('carbon.util').parseDestination
    router = routers.ConsistentHashingRouter(types.SimpleNamespace(
        ROUTER_HASH_TYPE=hash_type, REPLICATION_FACTOR=replicas,
        DIVERSE_REPLICAS=rule == 'diverse'))
    name_of = {parse(name): name for name in names}
    for destination in name_of:
        router.addDestination(destination)
    for key in sys.stdin.read().splitlines():
        owners = ','.join(name_of[d] for d in router.getDestinations(key))
        sys.stdout.write(f'{key}\t{owners}\n')


main()
