<?php
// A tag that Symfony's cache invalidates at one port is invalid at the other. Usage: php symfony_tags.php PORT PORT
require 'Symfony/Component/Cache/autoload.php';
require __DIR__ . '/jobs.php';

use Symfony\Component\Cache\Adapter\{RedisAdapter, RedisTagAwareAdapter};

[$first, $second] = array_map(
    fn ($port) => new RedisTagAwareAdapter(RedisAdapter::createConnection("redis://127.0.0.1:$port/0"), 'shop'),
    array_slice($argv, 1),
);
$cached = fn ($cache) => array_values(array_filter(range(0, 49), fn ($n) => $cache->getItem("item$n")->get() === $n));

foreach (range(0, 49) as $n) {
    check($first->save($first->getItem("item$n")->set($n)->tag(['all', $n % 2 ? 'odd' : 'even'])), 'save has failed');
}
check($cached($second) === range(0, 49), 'items are missing');
check($second->invalidateTags(['odd']), 'invalidateTags has failed');
check($cached($first) === range(0, 48, 2), 'not exactly the items without the tag are left');
check($second->deleteItem('item0') && $cached($first) === range(2, 48, 2), 'deleteItem has failed');
check($first->clear() && $cached($second) === [], 'clear has failed');
