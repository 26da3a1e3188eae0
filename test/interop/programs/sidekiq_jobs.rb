# Sidekiq, unchanged: sidekiq_jobs.rb ROUNDS BASE-PORT ...
#
# Pushes jobs at the first port to workers at all ports: to be done at once, later, or
# again after a failure. Exits with 0 when each was done once.

require "sidekiq"
require "sidekiq/api"
require "tmpdir"
require_relative "rounds"

Redis.sadd_returns_boolean = false
# Each BRPOP would add two lines to the log that a failure prints.
Redis.silence_deprecations = true
Sidekiq.configure_server do |config|
  # An election may take longer than the five seconds that redis-rb waits.
  config.redis = { network_timeout: 10 }
  # Seconds. By default, workers look for jobs of later after ten.
  config.options[:poll_interval_average] = 1
end

class Order
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(number, fails)
    if fails
      tried = File.join(ENV["ORDERS"], "tried-#{number}")
      unless File.exist?(tried)
        File.write(tried, "")
        raise "out of stock"
      end
    end
    File.write(File.join(ENV["ORDERS"], "done"), "#{number}\n", mode: "a")
  end
end

def expect(what, is_so)
  raise what unless is_so
end

def work(ports, directory)
  urls = ports.map { |port| "redis://127.0.0.1:#{port}/#{ENV.fetch("DATABASE", "0")}" }
  workers = urls.map do |url|
    # `timeout` ends them even if nobody else does.
    program = %w[timeout 240 sidekiq --concurrency 5 -q critical -q default -q low --require]
    program << File.expand_path(__FILE__)
    environment = { "REDIS_URL" => url, "ORDERS" => directory }
    spawn(environment, *program, %i[out err] => ["#{directory}/log", "a"])
  end
  Sidekiq.configure_client { |config| config.redis = { url: urls.first, network_timeout: 10 } }
  count = 0
  # Rounds count once the workers have started.
  while another_round(File.exist?("#{directory}/done"))
    # A failed job is tried again after up to ten seconds.
    Order.set(queue: "critical").perform_async(count, count < 5)
    Order.set(queue: "low").perform_in(0.5, count + 1, false)
    Order.perform_bulk([[count + 2, false], [count + 3, false]])
    count += 4
    sleep 0.05
  end
  done = []
  deadline = Time.now + 60
  log = -> { File.readlines("#{directory}/log").grep_v(/INFO: (start|done)/).join }
  until done.size >= count
    expect "#{log.call}missing orders: #{(0...count).to_a - done}", Time.now < deadline
    sleep 0.2
    path = "#{directory}/done"
    done = File.readlines(path).map(&:to_i) if File.exist?(path)
  end
  workers.each { |worker| Process.kill("TERM", worker) }
  workers.each { |worker| Process.wait(worker) }
  done = File.readlines("#{directory}/done").map(&:to_i)
  twice = done.tally.select { |_, times| times > 1 }
  expect "orders were done twice: #{twice}", done.sort == (0...count).to_a
  sets = [Sidekiq::RetrySet, Sidekiq::ScheduledSet, Sidekiq::DeadSet].map(&:new)
  expect "something is left", (Sidekiq::Queue.all + sets).all? { |set| set.size == 0 }
end

# Not when Sidekiq loads this for its workers.
if $PROGRAM_NAME == __FILE__
  ports = ARGV.drop(1).map(&:to_i)
  Dir.mktmpdir { |directory| work(ports, directory) }
end
