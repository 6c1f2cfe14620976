package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.spi.protocol.BrokerException;
import java.util.Optional;

/**
 * A filter that a client asks for.
 *
 * @param retained when it is greeted by the retained messages
 */
public record Wish(Filter filter, Retained retained) {

  /** When a subscription gets the retained messages. */
  public enum Retained {
    ALWAYS,
    IF_NEW,
    NEVER
  }

  /**
   * What became of a wish.
   *
   * @param qos that it got, if it was not refused
   */
  public record Answer(int qos, Optional<BrokerException> refusal) {

    static Answer granted(int qos) {
      return new Answer(qos, Optional.empty());
    }

    static Answer refused(BrokerException why) {
      return new Answer(0, Optional.of(why));
    }
  }
}
