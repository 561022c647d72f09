<?php
// Laravel's funnel admits as many callers as its limit, at both ports together. Usage: php laravel_funnel.php PORT PORT
require 'Illuminate/autoload.php';
require __DIR__ . '/jobs.php';

$servers = array_map(fn ($port) => ['url' => "redis://127.0.0.1:$port/0"], ['even' => $argv[1], 'odd' => $argv[2]]);
$redis = new Illuminate\Redis\RedisManager(new Illuminate\Container\Container(), 'phpredis', $servers);

/** Enters the funnel at alternating ports without leaving it, and returns how often that was allowed. */
function admitted($redis, int $inside = 0): int
{
    check($inside <= 3, 'the funnel exceeds its limit');
    return $redis->connection($inside % 2 ? 'odd' : 'even')->funnel('reports')->limit(3)->block(0)
        ->then(fn () => admitted($redis, $inside + 1), fn () => $inside);
}

check(admitted($redis) === 3, 'the funnel refuses callers below its limit');
check(admitted($redis) === 3, 'the funnel has not released its slots');
