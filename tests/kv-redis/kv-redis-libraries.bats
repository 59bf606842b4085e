#!/usr/bin/env bats
# Debian's lock, group and rate-limit libraries for Redis work with kv-redis, unchanged.
# shellcheck disable=SC2154 # servers.bash sets `port` and `socket`
# bats file_tags=tool:kv-redis,tier:peers
# inputs: kv kv-redis netfault raft-node tests/kv-redis/clients

load clients/servers

setup_file() {
	start_kv_redis
	spawn second kv-redis -t 60s --listen "unix:$socket-2"
	eventually listening "$socket-2"
}

setup() {
	redis-cli -e -p "$port" flushdb
}

in_python() {
	timeout 300 /usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/libraries.py" "$1" "$port"
}

through_two_processes() {
	timeout 300 /usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/coordination.py" "$1" "$socket" "$socket-2"
}

# A warning fails the test, because PHP's session handler reports errors only as warnings.
in_php() {
	run -0 timeout 300 php "$BATS_TEST_DIRNAME/clients/libraries.php" "$1" "$port"
	assert_output ''
}

@test "redis-py's Lock has one owner, who can extend and release it" {
	in_python lock_ownership
}

@test "redis-py's Lock expires, and its former owner cannot change the successor's lock" {
	in_python lock_expiry
}

# bats test_tags=long
@test "redis-py's Lock protects a read-modify-write from concurrent threads" {
	in_python lock_contention
}

# bats test_tags=long
@test "the fixed window of Python's limits admits exactly its limit from concurrent threads" {
	in_python fixed_window
}

@test "django-redis increments a counter atomically" {
	in_python django_counter
}

# bats test_tags=long
@test "django-redis acquires and releases a lock" {
	in_python django_lock
}

# bats test_tags=long
@test "Celery's result backend wakes a caller that waits at another process" {
	through_two_processes celery_result
}

# bats test_tags=long
@test "the members of a tooz group see each other across processes, and elect one leader" {
	through_two_processes tooz_group
}

@test "the commands of Redisson's lock let only its owner reenter, renew and release it" {
	through_two_processes notifying_lock_ownership
}

# bats test_tags=long
@test "the commands of Redisson's lock wake the waiters of two processes, and protect a counter" {
	through_two_processes notifying_lock_contention
}

@test "PHP's session handler locks, stores and unlocks a session" {
	in_php locked_session
}

@test "PHP's malkusch/lock acquires and releases a mutex" {
	in_php mutex
}

@test "Laravel's cache lock has one owner, and only the owner releases it" {
	in_php laravel_lock
}

@test "Laravel's RateLimiter refuses attempts beyond its limit" {
	in_php laravel_rate_limiter
}

@test "Laravel's Redis::throttle refuses calls beyond its limit" {
	in_php laravel_throttle
}

@test "Laravel's Redis::funnel limits concurrent calls, and frees its slots" {
	in_php laravel_funnel
}

@test "Rack::Attack throttles each address separately" {
	run -0 --separate-stderr timeout 300 ruby "$BATS_TEST_DIRNAME/clients/rack_attack.rb" "$port"
	assert_output '200 200 429 200'
}
