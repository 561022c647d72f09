<?php
// Symfony Messenger, wired as the framework does it. With arguments, this program is its `bin/console`.
foreach (['Console', 'EventDispatcher', 'Messenger', 'Messenger/Bridge/Redis'] as $component) {
    require_once "Symfony/Component/$component/autoload.php";
}
require __DIR__ . '/jobs.php';

use Symfony\Component\{Console, EventDispatcher, Messenger};

class Job
{
    public function __construct(public string $name)
    {
    }
}

class Services implements Psr\Container\ContainerInterface
{
    use Symfony\Contracts\Service\ServiceLocatorTrait;
}

// The path names the stream, and not a database.
$port = parse_url(getenv('REDIS_URL'), PHP_URL_PORT);
$transport = (new Messenger\Bridge\Redis\Transport\RedisTransportFactory())->createTransport(
    "redis://127.0.0.1:$port/messages?delete_after_ack=true",
    [],
    new Messenger\Transport\Serialization\PhpSerializer(),
);
$transports = new Services(['jobs' => fn () => $transport]);
$senders = new Messenger\Transport\Sender\SendersLocator([Job::class => ['jobs']], $transports);
$handlers = new Messenger\Handler\HandlersLocator([Job::class => [fn (Job $job) => perform($job->name)]]);
$bus = new Messenger\MessageBus([
    new Messenger\Middleware\SendMessageMiddleware($senders),
    new Messenger\Middleware\HandleMessageMiddleware($handlers),
]);

if ($argc > 1) {
    $logger = new Console\Logger\ConsoleLogger(new Console\Output\ConsoleOutput());
    $retries = new Services(['jobs' => fn () => new Messenger\Retry\MultiplierRetryStrategy()]);
    $events = new EventDispatcher\EventDispatcher();
    $events->addSubscriber(new Messenger\EventListener\SendFailedMessageForRetryListener($transports, $retries, $logger));
    $buses = new Messenger\RoutableMessageBus(new Services([]), $bus);
    $console = new Console\Application();
    $events->addSubscriber(new Messenger\EventListener\StopWorkerOnSigtermSignalListener());
    $console->add(new Messenger\Command\ConsumeMessagesCommand($buses, $transports, $events, $logger));
    exit($console->run());
}

foreach (names() as $name) {
    $bus->dispatch(new Job($name), $name === 'delayed' ? [new Messenger\Stamp\DelayStamp(DELAY * 1000)] : []);
}
$redis = new Redis();
$redis->connect('127.0.0.1', $port);
while ($redis->xLen('messages') !== 0) {
    usleep(100_000);
}
check($redis->xPending('messages', 'symfony')[0] === 0, 'some messages are not acknowledged');
