package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;

/**
 * A kind of closed-loop load with its body size.
 *
 * @param requestsInFlight the maximum number of unanswered requests; used only by {@code
 *     RAW_SINGLES} and {@code RAW_BATCHES}
 */
record Workload(Kind kind, int bodyBytes, int requestsInFlight) {

  private static final int BATCH_MESSAGES = 256;
  private static final int BATCH_BODY_BYTES = 100;
  private static final int BATCHES_IN_FLIGHT = 32;

  /** The kinds of load. Each kind runs different code in the server, and needs its own warm-up. */
  enum Kind {
    /** One thread that sends through the product's client without waiting. */
    PIPELINED,
    /** One thread that waits for each acknowledgement. */
    LONE_SENDER,
    RAW_SINGLES,
    RAW_BATCHES
  }

  static Workload pipelined(int bodyBytes) {
    return new Workload(Kind.PIPELINED, bodyBytes, 0);
  }

  static Workload loneSender(int bodyBytes) {
    return new Workload(Kind.LONE_SENDER, bodyBytes, 0);
  }

  static Workload rawSingles(int bodyBytes, int inFlight) {
    return new Workload(Kind.RAW_SINGLES, bodyBytes, inFlight);
  }

  static Workload rawBatches() {
    return new Workload(Kind.RAW_BATCHES, BATCH_BODY_BYTES, BATCHES_IN_FLIGHT);
  }

  TopicSpec.Goal goal() {
    return kind == Kind.LONE_SENDER ? TopicSpec.Goal.LATENCY : TopicSpec.Goal.THROUGHPUT;
  }

  SendLoad open(MeasuredBroker broker, TopicSpec topic) throws IOException {
    return switch (kind) {
      case PIPELINED -> new PipelinedLoad(broker.sender(topic), bodyBytes);
      case LONE_SENDER -> new LoneSenderLoad(broker.sender(topic));
      case RAW_SINGLES -> raw(broker, topic, 1);
      case RAW_BATCHES -> raw(broker, topic, BATCH_MESSAGES);
    };
  }

  private SendLoad raw(MeasuredBroker broker, TopicSpec topic, int messagesPerFrame)
      throws IOException {
    return new RawFrameLoad(
        ((RemotingBroker) broker).address(),
        new RawFrames(topic, messagesPerFrame, requestsInFlight));
  }

  String title() {
    return switch (kind) {
      case PIPELINED -> "sending " + bodyBytes + " B";
      case LONE_SENDER -> "a lone sender, " + bodyBytes + " B";
      case RAW_SINGLES ->
          "raw single sends, " + bodyBytes + " B, " + requestsInFlight + " in flight";
      case RAW_BATCHES -> "raw batches, " + BATCH_MESSAGES + " x " + bodyBytes + " B";
    };
  }
}
