<?php
// laravel_backlog.php PRODUCER_PORT WORKER_PORT COUNT BYTES: lets delayed jobs of this size become due together.
require 'Illuminate/autoload.php';
require __DIR__ . '/jobs.php';

function queue(int $port): Illuminate\Queue\RedisQueue
{
    $app = new Illuminate\Container\Container();
    $server = ['host' => '127.0.0.1', 'port' => $port, 'read_timeout' => 600];
    $queue = new Illuminate\Queue\RedisQueue(new Illuminate\Redis\RedisManager($app, 'phpredis', ['default' => $server]));
    $queue->setContainer($app);
    return $queue;
}

[, $producerPort, $workerPort, $count, $bytes] = array_map('intval', $argv);
$producer = queue($producerPort);
$redis = $producer->getConnection()->client();
$producer->push('job', '');
$text = str_repeat('x', $bytes - strlen($redis->lPop('queues:default')));
for ($left = $count; $left > 0; $left -= 1000) {
    $redis->pipeline();
    for ($index = 0; $index < min($left, 1000); $index++) {
        $producer->later(-1, 'job', $text);
    }
    $redis->exec();
}
$worker = queue($workerPort);
check($worker->size() === $count, "not all jobs were accepted: {$redis->getLastError()}");
$worker->pop()->release();
$job = $worker->pop();
check($job->payload()['data'] === $text, 'the job has changed');
$job->delete();
check($redis->lLen('queues:default') === $count - 1 && $worker->size() === $count - 1, 'not all other jobs are ready');
