package io.escrowmq.spi.protocol;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.OptionalInt;

/**
 * Builds a {@link SendRequest}. By default the broker chooses the queue, by the ordering key if
 * there is one, and an auto-created topic gets the default configuration. Not thread-safe.
 */
public final class SendRequestBuilder {

  private static final int ANY_QUEUE = -1;
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
  private static final Retries NO_RETRIES = new Retries(0, OptionalInt.empty());
  private static final Sender UNKNOWN_SENDER =
      new Sender("", "", new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 0), 0);

  private final String topic;
  private Sender sender = UNKNOWN_SENDER;
  private String defaultTopic = "";
  private int defaultTopicQueues;
  private int queue = ANY_QUEUE;
  private int layoutVersion;
  private boolean oneWay;
  private int flag;
  private int systemFlag;
  private String propertiesText = "";
  private ByteBuffer body = EMPTY;
  private Retries retries = NO_RETRIES;

  /** Starts with an empty message for a topic. */
  public SendRequestBuilder(String topic) {
    this.topic = topic;
  }

  private record Retries(int count, OptionalInt limit) {}

  private record Sender(
      String producerGroup, String clientId, InetSocketAddress address, long bornTimeMs) {}

  /**
   * Sets the sender.
   *
   * @param clientId the client id, or empty
   * @param bornTimeMs the send time, in milliseconds since the epoch
   */
  public SendRequestBuilder sender(
      String producerGroup, String clientId, InetSocketAddress address, long bornTimeMs) {
    this.sender = new Sender(producerGroup, clientId, address, bornTimeMs);
    return this;
  }

  /**
   * Sets the configuration to use if the topic has to be created.
   *
   * @param template the name of the template topic; empty for the default
   * @param queues the number of queues; 0 to use the template's number
   */
  public SendRequestBuilder newTopic(String template, int queues) {
    this.defaultTopic = template;
    this.defaultTopicQueues = queues;
    return this;
  }

  /** Sets the queue. A negative number lets the broker choose. */
  public SendRequestBuilder queue(int number) {
    this.queue = number;
    return this;
  }

  /** Sets the {@linkplain SendRequest#layoutVersion layout version}. */
  public SendRequestBuilder layoutVersion(int version) {
    this.layoutVersion = version;
    return this;
  }

  /** Sets whether the sender {@linkplain SendRequest#oneWay gets no response}. */
  public SendRequestBuilder oneWay(boolean withoutResponse) {
    this.oneWay = withoutResponse;
    return this;
  }

  /**
   * Sets the flags.
   *
   * @param application the application's flag
   * @param system see {@link io.escrowmq.spi.storage.MessageFormat}
   */
  public SendRequestBuilder flags(int application, int system) {
    this.flag = application;
    this.systemFlag = system;
    return this;
  }

  /**
   * Sets the properties and the body.
   *
   * @param properties the text form; see {@link io.escrowmq.spi.storage.MessageProperties}
   * @param body the body, from the buffer's position to its limit; not copied by this method
   */
  public SendRequestBuilder contents(String properties, ByteBuffer body) {
    this.propertiesText = properties;
    this.body = body;
    return this;
  }

  /** For retry topics, sets the reconsume count and the client's own limit. */
  public SendRequestBuilder reconsumed(int times, OptionalInt maxTimes) {
    this.retries = times == 0 && maxTimes.isEmpty() ? NO_RETRIES : new Retries(times, maxTimes);
    return this;
  }

  /** Builds the request. */
  public SendRequest build() {
    return new SendRequest(
        sender.producerGroup(),
        sender.clientId(),
        topic,
        defaultTopic,
        defaultTopicQueues,
        queue,
        flag,
        systemFlag,
        sender.bornTimeMs(),
        sender.address(),
        propertiesText,
        body,
        retries.count(),
        retries.limit(),
        layoutVersion,
        oneWay);
  }
}
