# frozen_string_literal: true

# The jobs that sidekiq.sh gives to Sidekiq. As a program, it checks features (`check`) or enqueues (`produce`).

require "sidekiq"
require "sidekiq/api"

# Version 7 has changed its configuration and its Redis library, and speaks RESP3.
if Gem::Version.new(Sidekiq::VERSION) >= Gem::Version.new("7")
  Sidekiq.default_configuration[:poll_interval_average] = 0.2
  FAILURES = [RedisClient::Error].freeze
else
  Sidekiq.options[:poll_interval_average] = 0.2
  Redis.silence_deprecations = true
  FAILURES = [Redis::BaseError, Errno::ECONNRESET].freeze # The library does not wrap a reset while it connects.
end

if ENV.key?("SENTINELS")
  sentinels = ENV["SENTINELS"].split(",").map { |address| address.split(":") }
  options = { url: "redis://mymaster", password: ENV.fetch("PASSWORD"), role: :master, network_timeout: 1,
              sentinels: sentinels.map { |host, port| { host: host, port: port.to_i } } }
  Sidekiq.configure_client { |config| config.redis = options.dup }
  Sidekiq.configure_server { |config| config.redis = options.dup }
end

def note(file, text)
  File.write(file, "#{text}\n", mode: "a")
end

# Notes that it has run.
class Note
  include Sidekiq::Worker

  def perform(file, text)
    note(file, text)
  end
end

# Fails, and stays in the set of retries.
class Failing
  include Sidekiq::Worker
  sidekiq_retry_in { 3600 }

  def perform
    raise "on purpose"
  end
end

def await(what)
  sleep 0.05 until yield
  puts "ok: #{what}"
end

def check
  Note.perform_in(0.5, "scheduled", "yes")
  await("a scheduled job") { File.exist?("scheduled") }
  Failing.perform_async
  await("a failed job waits for its retry") { Sidekiq::RetrySet.new.map(&:klass) == ["Failing"] }
  Sidekiq::RetrySet.new.first.retry
  await("it is retried") { Sidekiq::RetrySet.new.first&.item&.fetch("error_message") == "on purpose" }
  Sidekiq::RetrySet.new.first.kill
  await("it is dead") { Sidekiq::DeadSet.new.size == 1 && Sidekiq::RetrySet.new.size.zero? }
  await("statistics") { Sidekiq::Stats.new.then { |all| [all.processed, all.failed, all.processes_size] == [3, 2, 1] } }
end

def produce
  (1..).each do |number|
    break if File.exist?("stop")

    Note.perform_async("run", number)
    note("acknowledged", number)
    sleep 0.002
  rescue *FAILURES => e
    warn "job #{number}: #{e.message}"
    sleep 0.02
  end
end

{ "check" => method(:check), "produce" => method(:produce) }.fetch(ARGV[0]).call if $PROGRAM_NAME == __FILE__
