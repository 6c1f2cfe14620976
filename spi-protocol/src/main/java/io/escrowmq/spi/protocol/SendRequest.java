package io.escrowmq.spi.protocol;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.OptionalInt;

/**
 * A request to store a message. A message with the property TRAN_MSG=true is held as a half
 * message; a message with a delivery time or delay level is held until that time. Built by {@link
 * SendRequestBuilder}.
 *
 * @param clientId the id of the sending client, or an empty string if the protocol does not know it
 * @param defaultTopic the template topic for auto-creation; empty if the client named none
 * @param defaultTopicQueues the number of queues for an auto-created topic; 0 to use the template's
 *     number
 * @param queue the queue number; negative to let the broker choose
 * @param flag the application's flag
 * @param systemFlag the client's system flag bits
 * @param propertiesText the properties in text form, stored byte for byte together with the
 *     properties that the server adds
 * @param body the body, from the buffer's position to its limit; the broker copies it before the
 *     send call returns
 * @param reconsumeTimes for a message sent to a retry topic, the number of retries so far, as given
 *     by the client
 * @param maxReconsumeTimes the client's own limit of retries, for a message sent to a retry topic
 * @param layoutVersion the version of the topic's layout by which a key has chosen the shard and
 *     the queue, or 0. An outdated version is refused with {@link ErrorCode#STALE_LAYOUT}
 * @param oneWay whether the sender gets no response, and so cannot try another broker
 */
public record SendRequest(
    String producerGroup,
    String clientId,
    String topic,
    String defaultTopic,
    int defaultTopicQueues,
    int queue,
    int flag,
    int systemFlag,
    long bornTimeMs,
    InetSocketAddress bornHost,
    String propertiesText,
    ByteBuffer body,
    int reconsumeTimes,
    OptionalInt maxReconsumeTimes,
    int layoutVersion,
    boolean oneWay) {

  /**
   * The default template, for a sender that maps keys to queues without a layout version. A cluster
   * keeps the new topic on the broker that creates it, so that no key moves.
   */
  public static final String ONE_BROKER_TEMPLATE = "@one-broker";

  /** Creates a request that names no layout version, and gets a response. */
  public SendRequest(
      String producerGroup,
      String clientId,
      String topic,
      String defaultTopic,
      int defaultTopicQueues,
      int queue,
      int flag,
      int systemFlag,
      long bornTimeMs,
      InetSocketAddress bornHost,
      String propertiesText,
      ByteBuffer body,
      int reconsumeTimes,
      OptionalInt maxReconsumeTimes) {
    this(
        producerGroup,
        clientId,
        topic,
        defaultTopic,
        defaultTopicQueues,
        queue,
        flag,
        systemFlag,
        bornTimeMs,
        bornHost,
        propertiesText,
        body,
        reconsumeTimes,
        maxReconsumeTimes,
        0,
        false);
  }

  /** Returns a builder initialized from this request. */
  public SendRequestBuilder toBuilder() {
    return new SendRequestBuilder(topic)
        .sender(producerGroup, clientId, bornHost, bornTimeMs)
        .newTopic(defaultTopic, defaultTopicQueues)
        .queue(queue)
        .layoutVersion(layoutVersion)
        .oneWay(oneWay)
        .flags(flag, systemFlag)
        .contents(propertiesText, body)
        .reconsumed(reconsumeTimes, maxReconsumeTimes);
  }
}
