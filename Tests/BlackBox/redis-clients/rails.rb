# The cache of Rails, and Rack::Attack on top of it, with their default settings.
# Usage: ruby rails.rb PORT accepted|refused, which is what the server does with an MSET of several keys
require "active_support/all"
require "rack"
require "rack/attack"
require "redis"

def expect(actual, expected, what)
  abort "#{what}: got #{actual.inspect}, expected #{expected.inspect}" unless actual == expected
end

cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: "redis://127.0.0.1:#{ARGV[0]}")
expect [cache.fetch("page", expires_in: 1000) { 1 }, cache.fetch("page") { 2 }], [1, 1], "fetch"
cache.write_multi({ "user/1" => "Ada", "user/2" => "Alan" }, expires_in: 1000)
expect cache.fetch_multi("user/1", "user/3") { "new" }, { "user/1" => "Ada", "user/3" => "new" }, "fetch_multi"
cache.delete_matched("user/[12]")
expect cache.read_multi("user/1", "user/2", "user/3"), { "user/3" => "new" }, "delete_matched"
expect [1, 2].map { |value| cache.write("once", value, unless_exist: true) }, [true, false], "unless_exist"
expect [cache.increment("hits", 5, expires_in: 1000), cache.decrement("hits")], [5, 4], "increment"
expect cache.redis.ttl("hits").between?(900, 1000), true, "the expiry of a counter"
expect [cache.delete("hits"), cache.exist?("hits"), cache.exist?("once")], [1, false, true], "delete"
# Without an expiry, these send MSET. Rails hides its error.
cache.write_multi({ "x" => 1, "y" => 2 })
expect cache.fetch_multi("v", "w") { 3 }, { "v" => 3, "w" => 3 }, "fetch_multi of several absent keys"
expect cache.read_multi("v", "w", "x", "y").size, ARGV.fetch(1) == "accepted" ? 4 : 0, "write_multi"
cache.clear
expect cache.read_multi("page", "once"), {}, "clear"

# Periods begin at multiples of their length since 1970, so this one does not end during the test.
Rack::Attack.cache.store = cache
Rack::Attack.throttle("requests", limit: 2, period: 100.years, &:ip)
browser = Rack::MockRequest.new(Rack::Attack.new(->(_) { [200, {}, ["welcome"]] }))
statuses = [1, 1, 1, 1, 2].map { |client| browser.get("/", "REMOTE_ADDR" => "192.0.2.#{client}").status }
expect statuses, [200, 200, 429, 429, 200], "Rack::Attack"
