# Throttles the requests of a Rack application with Rack::Attack. The argument is the server's port.
require "rack"
require "rack/attack"
require "redis"

# Windows start at multiples of the period. No window of this length ends during the test.
PERIOD = Time.now.to_i + 86_400

Rack::Attack.cache.store = Redis.new(host: "127.0.0.1", port: Integer(ARGV[0]), timeout: 60)
Rack::Attack.throttle("requests", limit: 2, period: PERIOD, &:ip)
client = Rack::MockRequest.new(Rack::Attack.new(->(_) { [200, {}, []] }))

addresses = %w[192.0.2.1 192.0.2.1 192.0.2.1 192.0.2.2]
puts addresses.map { |address| client.get("/", "REMOTE_ADDR" => address).status }.join(" ")
