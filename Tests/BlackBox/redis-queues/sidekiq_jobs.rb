# Sidekiq, which reads REDIS_URL by itself. judge.py describes what a producer and a job have to do.
require "sidekiq"
require "sidekiq/api"

# Debian's Sidekiq is older than its redis-rb, which would say so at each poll.
Redis.silence_deprecations = true

class PlannedFailure < StandardError; end

class Job
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(name)
    File.write("runs", "#{name}\n", mode: "a")
    raise PlannedFailure, "PlannedFailure", [] if name == "retried" && File.read("runs").scan(name).one?
  end
end

unless Sidekiq.server?
  $stdin.each_line(chomp: true) { |name| name == "delayed" ? Job.perform_in(3, name) : Job.perform_async(name) }
  stats = Sidekiq::Stats.new
  left = stats.enqueued + stats.scheduled_size + stats.retry_size + stats.dead_size
  abort "jobs are left: #{stats.inspect}" unless left.zero?
  abort "the worker's heartbeat is missing" unless Sidekiq::ProcessSet.new.one?
end
