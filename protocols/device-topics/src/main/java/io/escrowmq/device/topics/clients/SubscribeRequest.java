package io.escrowmq.device.topics.clients;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.spi.protocol.BrokerException;
import java.util.Optional;

/**
 * A client's request for one filter.
 *
 * @param retainHandling when the subscription receives the retained messages
 */
public record SubscribeRequest(TopicFilter filter, RetainHandling retainHandling) {

  /** When a subscription receives the retained messages. */
  public enum RetainHandling {
    ALWAYS,
    IF_NEW,
    NEVER
  }

  /**
   * The result of a subscribe request.
   *
   * @param qos the granted QoS, unless the request was rejected
   */
  public record Result(int qos, Optional<BrokerException> refusal) {

    public static Result granted(int qos) {
      return new Result(qos, Optional.empty());
    }

    public static Result refused(BrokerException reason) {
      return new Result(0, Optional.of(reason));
    }
  }
}
