package io.escrowmq.broker.filter;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Selects messages by tag. Tags are compared by {@code String.hashCode}, as in RocketMQ's broker;
 * clients compare the tag text again and drop hash collisions.
 */
record TagFilter(Set<Integer> hashes) implements MessageFilter {

  static final TagFilter ALL = new TagFilter(Set.of());

  /** Compiles tags separated by {@code ||}, or rejects an expression that contains no tag. */
  static TagFilter of(String tags) {
    String expression = tags.strip();
    if (expression.isEmpty() || expression.equals(Subscription.ALL)) {
      return ALL;
    }
    Set<Integer> hashes = new TreeSet<>();
    for (String tag : expression.split("\\|\\|", -1)) {
      if (!tag.isBlank()) {
        hashes.add(tag.strip().hashCode());
      }
    }
    if (hashes.isEmpty()) {
      throw new BrokerException(
          ErrorCode.FILTER_INVALID,
          "the expression '" + expression + "' names no tag",
          "Write * to match all messages, or tags separated by ||.");
    }
    return new TagFilter(Set.copyOf(hashes));
  }

  @Override
  public boolean matchesAll() {
    return hashes.isEmpty();
  }

  @Override
  public boolean matches(Message message) {
    if (hashes.isEmpty()) {
      return true;
    }
    Optional<String> tag = message.tags();
    return tag.isPresent() && hashes.contains(tag.get().hashCode());
  }
}
