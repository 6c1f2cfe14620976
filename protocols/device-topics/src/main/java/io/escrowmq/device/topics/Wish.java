package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.spi.protocol.BrokerException;
import java.util.Optional;

/**
 * A client's request for one filter.
 * @param retained when the subscription receives the retained messages
 */
public record Wish(Filter filter, Retained retained) {

  /**
   * When a subscription receives the retained messages.
   */
  public enum Retained {
    ALWAYS,
    IF_NEW,
    NEVER
  }

  /**
   * The result of a subscribe request.
   * @param qos the granted QoS, unless the request was rejected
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
