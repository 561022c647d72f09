<?php
// phpredis throws each refusal, and so does Laravel's queue. Usage: php refusals.php PORT <refusals.txt
require 'Illuminate/Queue/autoload.php';
require 'Illuminate/Redis/autoload.php';

$status = 0;
function throws(string $code, string $what, callable $call): void
{
    try {
        $seen = 'returns ' . var_export($call(), true);
    } catch (RedisException $error) {
        if (str_starts_with($error->getMessage(), $code)) {
            return;
        }
        $seen = 'throws ' . $error->getMessage();
    }
    fwrite(STDERR, "$what $seen, and should throw $code\n");
    $GLOBALS['status'] = 1;
}

function connect(): Redis
{
    $redis = new Redis();
    $redis->connect('127.0.0.1', (int) $GLOBALS['argv'][1]);
    return $redis;
}

while ($line = trim((string) fgets(STDIN))) {
    $words = explode(' ', str_replace('LARGE', str_repeat('x', 2000000), $line));
    throws($words[0], $line, fn () => connect()->rawCommand(...array_slice($words, 1)));
}
// phpredis replaces the text of this error.
throws('', 'a transaction', fn () => connect()->multi()->set('a', 1)->set('b', 1)->exec());

$container = new Illuminate\Container\Container();
$servers = ['default' => ['host' => '127.0.0.1', 'port' => (int) $argv[1]]];
$manager = new Illuminate\Redis\RedisManager($container, 'phpredis', $servers);
$queue = new Illuminate\Queue\RedisQueue($manager);
$queue->setContainer($container);
throws('CROSSSLOT', "Laravel's queue", fn () => $queue->pushRaw('{"id":"1"}'));
exit($status);
