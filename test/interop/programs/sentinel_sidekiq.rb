# Sidekiq with Sentinels, until it is ended: KEY=… PORTS='… …' sidekiq --require sentinel_sidekiq.rb
#
# A thread pushes jobs with the numbers 0, 1, 2 … Each job adds its number to the set KEY, and prints
# it when that was acknowledged. It gives the Sentinels no password.

require "sidekiq"

Redis.sadd_returns_boolean = false
$stdout.sync = true

class Order
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.sadd(ENV["KEY"], number) }
    $stdout.write("#{number}\n")
  end
end

Sidekiq.configure_server do |config|
  config.logger = Sidekiq::Logger.new($stderr, level: :warn)
  config.redis = {
    url: "redis://mymaster/0",
    password: ENV["PASSWORD"],
    sentinels: ENV["PORTS"].split.map { |port| { host: "127.0.0.1", port: port.to_i } },
    **(ENV["TIMEOUT"] ? { network_timeout: ENV["TIMEOUT"].to_f } : {}),
  }
  config.on(:startup) do
    Thread.new do
      (0..).each do |number|
        begin
          Order.perform_async(number)
        rescue Redis::BaseError => error
          warn error.inspect
        end
        sleep 0.02
      end
    end
  end
end
