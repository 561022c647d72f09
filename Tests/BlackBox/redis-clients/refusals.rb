# redis-rb raises each refusal, and the cache of Rails reports one. Usage: ruby refusals.rb PORT <refusals.txt
require "active_support/all"
require "active_support/cache/redis_cache_store"
require "logger"
require "redis"
require "stringio"

url = "redis://127.0.0.1:#{ARGV[0]}"
redis = Redis.new(url: url)
$stdin.each_line do |line|
  code, *command = line.sub("LARGE", "x" * 2_000_000).split
  redis.call(*command)
  abort "redis-rb does not raise #{line}"
rescue Redis::CommandError => error
  abort "redis-rb raises #{error.message} for #{line}" unless error.message.start_with?("#{code} ")
end

# Rails rescues every error of redis-rb, and logs it.
ActiveSupport::Cache::RedisCacheStore.logger = Logger.new(log = StringIO.new)
cleared = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: url).clear
abort "Rails does not report that clear is refused" unless cleared.nil? && log.string.include?("FLUSHDB in database 0")
cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: url, namespace: "cache")
cache.write("page", 1)
cache.clear
abort "a cache with a namespace is not cleared" if cache.exist?("page")
