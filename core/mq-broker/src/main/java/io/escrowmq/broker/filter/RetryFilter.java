package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;
import java.util.function.Function;

/**
 * The filter of a queue of retries or resent messages, in a group whose members' filters differ.
 * The group has accepted these messages before, so none is skipped.
 *
 * @param ofOrigin returns the reader's filter for the topic from which a message came
 */
public record RetryFilter(Function<Message, MessageFilter> ofOrigin) implements MessageFilter {

  @Override
  public boolean matchesAll() {
    return false;
  }

  @Override
  public boolean matches(Message message) {
    return verdictOn(message) == Verdict.DELIVER;
  }

  @Override
  public Verdict verdictOn(Message message) {
    return ofOrigin.apply(message).verdictOn(message) == Verdict.LEAVE
        ? Verdict.LEAVE
        : Verdict.DELIVER;
  }

  @Override
  public boolean isInMixedGroup() {
    return true;
  }
}
