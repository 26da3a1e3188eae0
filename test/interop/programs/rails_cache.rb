# Rails' cache store for Redis, unchanged: rails_cache.rb ROUNDS BASE-PORT ...
#
# Threads at all ports keep values in the cache. Exits with 0 when each found what it
# should.

require "active_support"
require "active_support/cache"
require "active_support/cache/redis_cache_store"
require "active_support/core_ext/numeric/time"
require_relative "rounds"

ports = ARGV.drop(1).map(&:to_i)
Thread.report_on_exception = false

def expect(what, is_so)
  raise what unless is_so
end

def store_at(port)
  ActiveSupport::Cache::RedisCacheStore.new(
    url: "redis://127.0.0.1:#{port}/2",
    namespace: "shop",
    # By default it waits for a second, and then goes on without the cache.
    read_timeout: 10,
    error_handler: ->(method:, returning:, exception:) { raise exception }
  )
end

threads = (ports * 2).each_with_index.map do |port, thread|
  Thread.new do
    cache = store_at(port)
    count = 0
    while another_round
      key = "#{thread}/#{count}"
      expect "fetch", cache.fetch(key, expires_in: 1.minute) { { price: count } } == { price: count }
      expect "kept", cache.fetch(key) { raise "not in the cache" } == { price: count }
      values = { "#{key}/a" => 1, "#{key}/b" => "x" * 5000 }
      cache.write_multi(values, expires_in: 1.minute)
      expect "several", cache.read_multi(*values.keys, "#{key}/c") == values
      expect "unless there", !cache.write(key, 0, unless_exist: true)
      cache.delete_matched("#{key}/*")
      expect "deleted", !cache.exist?("#{key}/a")
      cache.increment("visits", 1, expires_in: 1.hour)
      count += 1
    end
    count
  end
end
total = threads.sum(&:value)
expect "nothing was done", total > 0
expect "visits", store_at(ports.first).read("visits", raw: true).to_i == total
