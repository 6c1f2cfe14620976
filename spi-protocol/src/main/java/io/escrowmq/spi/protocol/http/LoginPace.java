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
 * A rate limiter for failed logins, against password guessing. After several consecutive failures,
 * each further attempt must wait for a backoff that doubles up to a few seconds. Failures are
 * counted per user name and address, so an attacker can lock out neither the same user at another
 * address nor other users at the same address. The number of tracked pairs is bounded; the pair
 * with the oldest failure is evicted first. Thread-safe.
 */
public final class LoginPace {

  static final int ATTEMPTS_BEFORE_BACKOFF = 5;
  static final Duration MAX_BACKOFF = Duration.ofSeconds(10);

  private static final int MAX_ENTRIES = 10_000;
  private static final long ENTRY_EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int IPV6_NETWORK_BYTES = 8;
  private static final int MAX_NAME_LENGTH = 64;

  private final TimeSource time;
  private final Map<LoginKey, FailedLogins> failedLogins =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<LoginKey, FailedLogins> eldest) {
          return size() > MAX_ENTRIES;
        }
      };

  /**
   * A user name and a source address. For IPv6 only the network is used, because one host can have
   * a whole network of addresses.
   */
  private record LoginKey(String network, String user) {
    static LoginKey of(InetAddress from, String user) {
      byte[] address = from.getAddress();
      int known = address.length > 4 ? IPV6_NETWORK_BYTES : address.length;
      return new LoginKey(
          Arrays.toString(Arrays.copyOf(address, known)),
          user.substring(0, Math.min(user.length(), MAX_NAME_LENGTH)).toLowerCase(Locale.ROOT));
    }
  }

  /** The number of consecutive failures and the time of the last one. */
  private record FailedLogins(int tries, long atNanos) {
    long pauseNanos() {
      int doubled = Math.min(tries - ATTEMPTS_BEFORE_BACKOFF, Integer.SIZE - 2);
      return doubled < 0
          ? 0
          : Math.min(MAX_BACKOFF.toNanos(), TimeUnit.SECONDS.toNanos(1) * (1L << doubled));
    }
  }

  public LoginPace(TimeSource time) {
    this.time = time;
  }

  /** Returns how long the next attempt must wait, or zero. */
  public synchronized Duration pause(InetAddress from, String user) {
    FailedLogins last = failedLogins.get(LoginKey.of(from, user));
    return last == null
        ? Duration.ZERO
        : Duration.ofNanos(Math.max(0, last.atNanos() + last.pauseNanos() - time.nanos()));
  }

  public synchronized void refused(InetAddress from, String user) {
    LoginKey key = LoginKey.of(from, user);
    FailedLogins last = failedLogins.remove(key);
    long now = time.nanos();
    int before = last == null || now - last.atNanos() >= ENTRY_EXPIRY_NANOS ? 0 : last.tries();
    failedLogins.put(key, new FailedLogins(before + 1, now));
  }

  /** Records a successful login, which clears the earlier failures. */
  public synchronized void accepted(InetAddress from, String user) {
    failedLogins.remove(LoginKey.of(from, user));
  }
}
