package io.escrowmq.broker.lookup;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A lookup in one broker.
 *
 * @param key a message's key, unique id or offset message id, or a transaction's key or handle
 * @param topic limits the lookup to one topic, with its retries and dead letters
 * @param limit the maximum number of matches
 * @param archive whether to search the archive
 */
public record LookupQuery(String key, Optional<String> topic, int limit, boolean archive) {
  public static final int DEFAULT_LIMIT = 20;
  public static final int MAX_LIMIT = 200;

  public LookupQuery {
    key = key.strip();
    if (key.isEmpty() || key.chars().anyMatch(Character::isISOControl)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the key is empty, or has a control character",
          "Pass a message's key or id.");
    }
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "'limit' must be from 1 to " + MAX_LIMIT + ", not " + limit,
          "Correct the limit, or omit it.");
    }
  }

  /** Returns the query that searches everywhere. */
  public static LookupQuery of(String key) {
    return new LookupQuery(key, Optional.empty(), DEFAULT_LIMIT, true);
  }

  boolean selects(String name) {
    return topic.map(name::equals).orElse(true);
  }

  /** Whether the words of the key are consecutive entries of the list. */
  boolean isAmong(List<String> keys) {
    return Collections.indexOfSubList(keys, KeyPhrase.of(key).words()) >= 0;
  }
}
