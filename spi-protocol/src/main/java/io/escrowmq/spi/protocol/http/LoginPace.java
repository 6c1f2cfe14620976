package io.escrowmq.spi.protocol.http;

import io.escrowmq.spi.storage.TimeSource;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Throttles failed logins. After several consecutive failures, each further attempt must wait for a backoff that doubles up to a few seconds. Failures are counted per user name and address, so an attacker can lock out neither the same user at another address nor other users at the same address. The number of tracked pairs is bounded; the pair with the oldest failure is evicted first. Thread-safe.
 */
public final class LoginPace {

  static final int FREE_TRIES = 5;
  static final Duration LONGEST = Duration.ofSeconds(10);

  private static final int MOST_REMEMBERED = 10_000;
  private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int IPV6_NETWORK_BYTES = 8;
  private static final int LONGEST_NAME = 64;

  private final TimeSource time;
  private final Map<Who, Refused> refused =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Who, Refused> eldest) {
          return size() > MOST_REMEMBERED;
        }
      };

  /**
   * A user name and a source address. For IPv6 only the network is used, because one host can have a whole network of addresses.
   */
  private record Who(String network, String user) {
    static Who of(InetAddress from, String user) {
      byte[] address = from.getAddress();
      int known = address.length > 4 ? IPV6_NETWORK_BYTES : address.length;
      return new Who(
          Arrays.toString(Arrays.copyOf(address, known)),
          user.substring(0, Math.min(user.length(), LONGEST_NAME)).toLowerCase(Locale.ROOT));
    }
  }

  /**
   * The number of consecutive failures and the time of the last one.
   */
  private record Refused(int tries, long atNanos) {
    long pauseNanos() {
      int doubled = Math.min(tries - FREE_TRIES, Integer.SIZE - 2);
      return doubled < 0
          ? 0
          : Math.min(LONGEST.toNanos(), TimeUnit.SECONDS.toNanos(1) * (1L << doubled));
    }
  }

  public LoginPace(TimeSource time) {
    this.time = time;
  }

  /**
   * Returns how long the next attempt must wait, or zero.
   */
  public synchronized Duration pause(InetAddress from, String user) {
    Refused last = refused.get(Who.of(from, user));
    return last == null
        ? Duration.ZERO
        : Duration.ofNanos(Math.max(0, last.atNanos() + last.pauseNanos() - time.nanos()));
  }

  public synchronized void refused(InetAddress from, String user) {
    Who who = Who.of(from, user);
    Refused last = refused.remove(who);
    long now = time.nanos();
    int before = last == null || now - last.atNanos() >= FORGOTTEN_NANOS ? 0 : last.tries();
    refused.put(who, new Refused(before + 1, now));
  }

  /**
   * Records a successful login, which clears the earlier failures.
   */
  public synchronized void accepted(InetAddress from, String user) {
    refused.remove(Who.of(from, user));
  }
}
