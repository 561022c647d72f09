#!/usr/bin/env bash
# runs: release
# phpredis, redis-py and redis-rb raise what a node refuses, Laravel's queue throws, and the log names each library.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_packages python3-venv php-cli php-redis php-illuminate-queue php-illuminate-redis ruby ruby-activesupport \
    ruby-redis && require_python_package "$venv" redis 'redis>=5' || exit 1

start_cluster 1 0
redis_port=$((ports[1] + 2))
passes php "$clients/refusals.php" "$redis_port" <"$clients/refusals.txt"
passes ruby "$clients/refusals.rb" "$redis_port" <"$clients/refusals.txt"
passes "$venv/bin/python" "$clients/refusals.py" "$redis_port" <"$clients/refusals.txt"
says n1 'has not named its library.* RENAME is not supported' 5
says n1 'redis-py.* RENAME is not supported' 5
echo "the libraries of PHP, Ruby and Python raise refusals"
