# phases.py describes what a producer and a job have to do.
require "sidekiq"

# Debian's Sidekiq is older than its redis-rb, which would say so at each poll.
Redis.silence_deprecations = true

sentinels = ENV.fetch("SENTINEL_PORTS").split.map { |port| {host: "127.0.0.1", port: port.to_i} }
redis = {url: "redis://mymaster/0", sentinels: sentinels}
Sidekiq.configure_server { |config| config.redis = redis }
Sidekiq.configure_client { |config| config.redis = redis }

class Job
  include Sidekiq::Worker

  def perform(phase)
    File.write("sidekiq.#{phase}", "")
  end
end

until Sidekiq.server?
  begin
    Job.perform_async(File.read("phase").strip)
  rescue Redis::BaseError => error
    warn "not enqueued: #{error.inspect}"
  end
  sleep 1
end
