package io.escrowmq.spi.protocol;

import java.util.Map;
import java.util.Optional;

/**
 * The name server's key-value configuration (RocketMQ's KV config): small strings that admin tools
 * store by namespace and key. Durable, blocking and thread-safe.
 */
public interface NamedValues {

  /** The value, if there is one. */
  Optional<String> find(String namespace, String key);

  /** All values of a namespace, in key order. */
  Map<String, String> all(String namespace);

  /**
   * Sets a value.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} if the value is too long
   */
  void put(String namespace, String key, String value);

  /** Removes a value. Does nothing if the value does not exist. */
  void remove(String namespace, String key);
}
