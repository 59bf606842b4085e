# Keys, an empty line, a fleet a line: who owns each key by Ruby's dalli.
require 'dalli'

Node = Struct.new(:name, :weight, :given)
lines = $stdin.read.force_encoding('UTF-8').split("\n")
keys = lines.shift(lines.index(''))
lines.drop(1).each do |fleet|
  servers = fleet.split.map do |server|
    given, weight = server.match(/(.*)=(\d+)/).captures
    config = Dalli::Protocol::Binary.new("#{given}:#{weight}".sub(/\A([^:\/]*|\[.*\]):(\d+)\z/, '\1:11211:\2'))
    Node.new(config.name, config.weight, given)
  end
  ring = Dalli::Ring.new(servers, threadsafe: false)
  puts(keys.map { |key| ring.send(:server_for_hash_key, ring.send(:hash_for, key)).given })
end
