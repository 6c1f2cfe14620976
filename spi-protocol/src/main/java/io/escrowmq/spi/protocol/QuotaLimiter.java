package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Registration;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Enforces the quotas of one broker. {@link BrokerServices} already applies the rate limits to
 * sends, pulls and pops, so most protocols have to call only {@link #connect}. Device protocols
 * bypass those services, and must call the other methods of this interface.
 *
 * <p>The {@code user} argument is empty if authentication is disabled. Thread-safe; no method
 * blocks. The default methods enforce nothing.
 */
public interface QuotaLimiter {

  /** The limiter of a server without quotas. */
  QuotaLimiter NONE = new QuotaLimiter() {};

  /** Returns a view of the broker's services whose messages also count against the user's quota. */
  default BrokerServices chargedTo(String user, BrokerServices services) {
    return services;
  }

  /**
   * Counts a connection of the user until the registration is closed.
   *
   * @throws BrokerException with {@code THROTTLED} if the user has reached the limit
   */
  default Registration connect(String user) {
    return () -> {};
  }

  /**
   * Runs the send of one device message as {@link BrokerServices#sending} would: delayed or refused
   * if it exceeds a quota.
   */
  default <T> CompletionStage<T> send(
      String user, String topic, long bytes, Supplier<CompletionStage<T>> send) {
    return send.get();
  }

  /**
   * Reserves quota for one message, and returns the delay that the protocol must apply. For
   * protocols that throttle a client by not reading from its connection.
   */
  default SendPermit reserveSend(String user, String topic, long bytes) {
    return SendPermit.NOW;
  }

  /** Whether a message of the topic may be pushed to the user now. If not, ask again shortly. */
  default boolean mayDeliver(String user, String topic) {
    return true;
  }

  /** Counts a message that was pushed after {@link #mayDeliver}. */
  default void delivered(String user, String topic, long bytes) {}

  /**
   * Whether other clients are sending at the same time as this client. Call this method while a
   * connection has megabytes of sends in flight. If the result is true, the connection should stop
   * reading, because the other clients' messages queue behind that data.
   *
   * @param client the born host (sender address) of the connection's messages
   */
  default boolean hasOtherSenders(InetSocketAddress client) {
    return false;
  }

  /**
   * The result of {@link #reserveSend}.
   *
   * @param granted true if the message was counted and may be stored after the delay; false if the
   *     caller must reserve again after the delay
   * @param delayMs at most one second
   */
  record SendPermit(boolean granted, long delayMs) {

    /** The message may be stored at once. */
    public static final SendPermit NOW = new SendPermit(true, 0);
  }
}
