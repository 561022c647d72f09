<?php
// Laravel's queue, in a minimal application. With arguments, this program is its `artisan`.
require 'Illuminate/autoload.php';
require __DIR__ . '/jobs.php';

use Illuminate\Contracts\Debug\ExceptionHandler;

class Job implements Illuminate\Contracts\Queue\ShouldQueue
{
    public $tries = 2;
    public $backoff = 1;

    public function __construct(public string $name)
    {
    }

    public function handle(): void
    {
        perform($this->name);
    }
}

class Reporter extends Illuminate\Foundation\Exceptions\Handler
{
    public function report(Throwable $error)
    {
        fwrite(STDERR, "error: {$error->getMessage()}\n");
    }
}

$app = new Illuminate\Foundation\Application(getcwd());
$app->instance('config', new Illuminate\Config\Repository([
    'database' => ['redis' => ['client' => 'phpredis', 'default' => ['url' => getenv('REDIS_URL')]]],
    'cache' => ['default' => 'redis', 'stores' => ['redis' => ['driver' => 'redis']]],
    'queue' => [
        'default' => 'redis',
        'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default', 'retry_after' => 90]],
    ],
]));
$app->singleton(ExceptionHandler::class, Reporter::class);
foreach (['Bus', 'Cache', 'Queue', 'Redis'] as $part) {
    $app->register("Illuminate\\$part\\{$part}ServiceProvider");
}
$app->boot();

if ($argc > 1) {
    $artisan = new Illuminate\Console\Application($app, $app['events'], $app->version());
    $artisan->add(new Illuminate\Queue\Console\WorkCommand($app['queue.worker'], $app['cache.store']));
    exit($artisan->run());
}

foreach (names() as $name) {
    $name === 'delayed' ? $app['queue']->later(DELAY, new Job($name)) : $app['queue']->push(new Job($name));
}
// The size includes the jobs that are delayed or reserved.
while ($app['queue']->size() !== 0) {
    usleep(100_000);
}
