# Sidekiq, unchanged: sidekiq_backlog.rb ROUNDS JOBS JOB-BYTES BASE-PORT ...
#
# Pushes all jobs before it starts workers at the ports. Each hundred finished jobs are a round.
# Exits with 0 when each was done once, with the argument that it was given.

require "sidekiq"
require "sidekiq/api"
require "tmpdir"
require_relative "rounds"

Redis.sadd_returns_boolean = false
Redis.silence_deprecations = true
Sidekiq.configure_server { |config| config.redis = { network_timeout: 10 } }

def text_of(number, bytes)
  "#{number} ".ljust(bytes, "#{number},")
end

class Report
  include Sidekiq::Worker
  sidekiq_options retry: false

  def perform(number, text)
    raise "job #{number} has another text" unless text == text_of(number, Integer(ENV["JOB_BYTES"]))
    File.write(File.join(ENV["REPORTS"], "done"), "#{number}\n", mode: "a")
  end
end

def work(count, bytes, ports, directory)
  urls = ports.map { |port| "redis://127.0.0.1:#{port}" }
  Sidekiq.configure_client { |config| config.redis = { url: urls.first, network_timeout: 10 } }
  (0...count).each_slice(100) do |numbers|
    Report.perform_bulk(numbers.map { |number| [number, text_of(number, bytes)] })
  end
  workers = urls.map do |url|
    # `timeout` ends them even if nobody else does.
    program = %w[timeout 240 sidekiq --concurrency 5 --require] << File.expand_path(__FILE__)
    environment = { "REDIS_URL" => url, "REPORTS" => directory, "JOB_BYTES" => bytes.to_s }
    spawn(environment, *program, %i[out err] => ["#{directory}/log", "a"])
  end
  path = "#{directory}/done"
  done = -> { File.exist?(path) ? File.readlines(path).map(&:to_i) : [] }
  deadline = Time.now + 200
  rounds = 0
  until (done_count = done.call.size) >= count || Time.now > deadline
    (rounds...done_count / 100).each { another_round }
    rounds = done_count / 100
    sleep 0.02
  end
  workers.each { |worker| Process.kill("TERM", worker) }
  workers.each { |worker| Process.wait(worker) }
  return if done.call.sort == (0...count).to_a && Sidekiq::Queue.new.size == 0

  log = File.readlines("#{directory}/log").grep_v(/INFO: (start|done)/).join[0, 4000]
  twice = done.call.tally.select { |_, times| times > 1 }.keys
  raise "#{log}missing: #{((0...count).to_a - done.call).first(20)}, twice: #{twice.first(20)}"
end

# Not when Sidekiq loads this for its workers.
if $PROGRAM_NAME == __FILE__
  count, bytes, *ports = ARGV.drop(1).map(&:to_i)
  Dir.mktmpdir { |directory| work(count, bytes, ports, directory) }
end
