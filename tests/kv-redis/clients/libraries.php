<?php
// Runs one of Debian's lock and rate-limit libraries for PHP. The arguments are a function's name and the server's port.

require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';
require 'Malkusch/Lock/autoload.php';

use Illuminate\Cache\{RateLimiter, RedisStore, Repository};
use Illuminate\Redis\RedisManager;
use malkusch\lock\mutex\PHPRedisMutex;

const HOST = '127.0.0.1';
const HOUR = 3600;
define('PORT', (int) $argv[2]);

function expect($expected, $actual)
{
    if ($actual !== $expected) {
        throw new Exception('expected ' . json_encode($expected) . ', got ' . json_encode($actual));
    }
}

function connect()
{
    $server = new Redis();
    $server->connect(HOST, PORT);
    return $server;
}

function locked_session()
{
    $server = connect();
    ini_set('session.save_handler', 'redis');
    ini_set('session.save_path', 'tcp://' . HOST . ':' . PORT);
    ini_set('redis.session.locking_enabled', '1');
    ini_set('redis.session.lock_expire', HOUR);
    session_id('guest');

    session_start();
    expect(1, $server->exists('PHPREDIS_SESSION:guest_LOCK'));
    $_SESSION['cart'] = ['tea'];
    session_write_close();
    expect(['PHPREDIS_SESSION:guest'], $server->keys('*'));

    $_SESSION = [];
    session_start();
    expect(['cart' => ['tea']], $_SESSION);
    session_destroy();
    expect([], $server->keys('*'));
}

function mutex()
{
    $server = connect();
    $mutex = new PHPRedisMutex([$server], 'job', HOUR);
    expect(['lock_job'], $mutex->synchronized(fn () => $server->keys('*')));
    expect([], $server->keys('*'));
}

function laravel_redis()
{
    return new RedisManager(null, 'phpredis', ['default' => ['host' => HOST, 'port' => PORT]]);
}

function laravel_lock()
{
    $store = new RedisStore(laravel_redis());
    $first = $store->lock('job', HOUR);
    $second = $store->lock('job', HOUR);
    expect(true, $first->get());
    expect(false, $second->get());
    expect(false, $second->release());
    expect(true, $first->release());
    expect(true, $second->get());
}

function laravel_rate_limiter()
{
    $limiter = new RateLimiter(new Repository(new RedisStore(laravel_redis())));
    $attempt = fn () => $limiter->attempt('login', 2, fn () => true, HOUR);
    expect([true, true, false], [$attempt(), $attempt(), $attempt()]);
    $limiter->clear('login');
    expect(true, $attempt());
}

function laravel_throttle()
{
    $throttle = laravel_redis()->throttle('mail')->allow(2)->every(HOUR)->block(0);
    $attempt = fn () => $throttle->then(fn () => 'sent', fn () => 'refused');
    expect(['sent', 'sent', 'refused'], [$attempt(), $attempt(), $attempt()]);
}

function laravel_funnel()
{
    $funnel = laravel_redis()->funnel('import')->limit(2)->releaseAfter(HOUR)->block(0);
    $nest = function ($depth) use ($funnel, &$nest) {
        return $funnel->then(fn () => $nest($depth + 1), fn () => $depth);
    };
    expect(2, $nest(0));
    expect([], connect()->keys('*'));
}

$argv[1]();
