<?php
// PHP keeps its sessions in Redis, without locks and with them. Usage: php sessions.php PORT
$port = (int) $argv[1];
// phpredis only warns if it cannot take or release a lock.
set_error_handler(fn ($level, $message) => throw new ErrorException($message));
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://127.0.0.1:$port");
$redis = new Redis();
$redis->connect('127.0.0.1', $port);

foreach ([0, 1] as $locking) {
    ini_set('redis.session.locking_enabled', $locking);
    foreach ([['visit', 1], ['read', 1], ['logout', 2], ['visit', 1]] as [$action, $visits]) {
        session_id("alice$locking");
        session_start();
        $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + ($action === 'read' ? 0 : 1);
        $lock = "PHPREDIS_SESSION:alice{$locking}_LOCK";
        $seen = [$_SESSION['visits'], $redis->exists($lock)];
        $action === 'logout' ? session_destroy() : session_write_close();
        $seen[] = $redis->exists($lock);
        if ($seen !== [$visits, $locking, 0]) {
            throw new Exception("$action with locking $locking: visits, lock, and lock after it are " . json_encode($seen));
        }
    }
}
