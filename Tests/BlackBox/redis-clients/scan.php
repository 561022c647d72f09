<?php
// Prints the keys that a scan with phpredis returns. Usage: php scan.php PORT COUNT
$redis = new Redis();
$redis->connect('127.0.0.1', (int) $argv[1]);
$cursor = null;
for ($pages = 0; $pages < 1000 && $cursor !== 0; $pages++) {
    foreach ($redis->scan($cursor, 'item:*', (int) $argv[2]) ?: [] as $key) {
        echo $key, "\n";
    }
}
