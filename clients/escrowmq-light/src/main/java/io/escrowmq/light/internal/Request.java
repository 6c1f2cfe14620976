package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;

/** What is asked of a server. Filled by one thread, and not changed once it was sent. */
public final class Request {

  /** How long the first try of a request waits for its answer, unless it says otherwise. */
  public static final long USUAL_LIMIT_MS = 3_000;

  /** The broker chooses: by the ordering key if there is one, else in turns. */
  public static final int ANY_QUEUE = -1;

  /** Asked for a topic that a message creates. */
  public static final int NEW_QUEUES = 4;

  private static final byte[] EMPTY = {};

  private final int code;
  private final List<String> fields = new ArrayList<>(20);
  private byte[] body = EMPTY;
  private long limitMs = USUAL_LIMIT_MS;

  public Request(int code) {
    this.code = code;
  }

  public Request with(String name, String value) {
    fields.add(name);
    fields.add(value);
    return this;
  }

  public Request with(String name, long value) {
    return with(name, Long.toString(value));
  }

  public Request with(String name, boolean value) {
    return with(name, Boolean.toString(value));
  }

  /** With the fields of every request that brings messages. */
  public Request sending(
      String producerGroup, String topic, int queue, long bornMs, int systemFlag) {
    return with("producerGroup", producerGroup)
        .with("topic", topic)
        .with("defaultTopic", Codes.TEMPLATE_TOPIC)
        .with("defaultTopicQueueNums", NEW_QUEUES)
        .with("queueId", queue)
        .with("sysFlag", systemFlag)
        .with("bornTimestamp", bornMs)
        .with("flag", "0");
  }

  public Request withBody(byte[] bytes) {
    body = bytes;
    return this;
  }

  public Request withBody(String json) {
    return withBody(json.getBytes(UTF_8));
  }

  public Request within(long ms) {
    limitMs = ms;
    return this;
  }

  public int code() {
    return code;
  }

  /** Names and values in turns. */
  public List<String> fields() {
    return fields;
  }

  public byte[] body() {
    return body;
  }

  public long limitMs() {
    return limitMs;
  }
}
