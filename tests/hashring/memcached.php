<?php
// Reads keys, an empty line and one fleet per line.  Prints the owner of each key by PHP's memcached, which never connects.
// The argument `consistent` or `libketama` selects that option; without it the client has its defaults.
$lines = explode("\n", rtrim(stream_get_contents(STDIN), "\n"));
$keys = array_splice($lines, 0, array_search('', $lines, true));
$mode = $argv[1] ?? 'default';
foreach (array_slice($lines, 1) as $fleet) {
    $client = new Memcached();
    $client->setOption(Memcached::OPT_BINARY_PROTOCOL, true);  // allows keys that are not ASCII
    if ($mode === 'consistent') {
        $client->setOption(Memcached::OPT_DISTRIBUTION, Memcached::DISTRIBUTION_CONSISTENT);
    }
    if ($mode === 'libketama') {
        $client->setOption(Memcached::OPT_LIBKETAMA_COMPATIBLE, true);
    }
    $names = [];
    foreach (explode(' ', $fleet) as $server) {
        [$name, $weight] = explode('=', $server);
        [$host, $port] = explode(':', "$name:11211");
        $client->addServer($host, (int)$port, (int)$weight);
        $names["$host:$port"] = $name;
    }
    foreach ($keys as $key) {
        $owner = $client->getServerByKey($key);
        echo $names["{$owner['host']}:{$owner['port']}"], "\n";
    }
}
