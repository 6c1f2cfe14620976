package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.ProblemResponses.Problem;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A streaming response, through which messages are pushed to a consumer. A periodic heartbeat keeps
 * proxies from closing the connection. Thread-safe.
 */
final class StreamingResponse {

  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(15);

  private final ChannelHandlerContext context;
  private final HttpConnection connection;
  private final TrafficMetrics traffic;
  private final Encoder encoder;
  private final Runnable ended;
  private final Future<?> heartbeat;

  /** The wire format of the stream. */
  interface Encoder {

    /**
     * Encodes an event for the consumer.
     *
     * @param event the event type; empty for a message
     * @param id the id of the message, or empty
     */
    ByteBufHolder encode(String event, String id, byte[] json);

    /** Encodes a heartbeat. */
    ByteBufHolder heartbeat();

    /** Encodes the end of the stream. */
    ByteBufHolder end();
  }

  /** The producer of a stream's events. */
  @FunctionalInterface
  interface Source {

    /** Starts producing events, without blocking. */
    Subscriber begin(StreamingResponse streamingResponse);
  }

  /** The running subscription of one consumer. */
  interface Subscriber {

    /**
     * Handles a command that the consumer sent on the same connection. Blocks until the command is
     * answered.
     */
    void onCommand(byte[] json);

    /** Called when the consumer has disconnected. May block. */
    void close();
  }

  /**
   * Starts the stream. Call on the event loop.
   *
   * @param ended called on the event loop once the end of the stream is written
   */
  StreamingResponse(
      ChannelHandlerContext context,
      HttpConnection connection,
      TrafficMetrics traffic,
      Encoder encoder,
      Runnable ended) {
    this.context = context;
    this.connection = connection;
    this.traffic = traffic;
    this.encoder = encoder;
    this.ended = ended;
    this.heartbeat =
        context
            .executor()
            .scheduleAtFixedRate(
                () -> write(encoder.heartbeat()),
                HEARTBEAT_INTERVAL.toMillis(),
                HEARTBEAT_INTERVAL.toMillis(),
                TimeUnit.MILLISECONDS);
  }

  /** Sends a message. */
  void message(DeliveredMessageJson message) {
    sendEvent("", message.receipt(), HttpJson.write(message));
  }

  /** Sends the response to a command of the consumer. */
  void answer(RouteResponse routeResponse) {
    sendEvent("answer", "", routeResponse.json());
  }

  /** Sends an error and ends the stream. */
  void fail(Problem reason) {
    sendEvent("problem", "", HttpJson.write(reason));
    end();
  }

  private void sendEvent(String event, String id, byte[] json) {
    ByteBufHolder written = encoder.encode(event, id, json);
    context.executor().execute(() -> write(written));
  }

  private void write(ByteBufHolder written) {
    int bytes = written.content().readableBytes();
    connection.addUnsentBytes(bytes);
    traffic.add(TrafficMetric.ANSWERS_UNSENT_BYTES, bytes);
    var _ =
        context
            .writeAndFlush(written)
            .addListener(_ -> {
              connection.addUnsentBytes(-bytes);
              traffic.add(TrafficMetric.ANSWERS_UNSENT_BYTES, -bytes);
            });
  }

  /** Ends the stream. */
  void end() {
    context
        .executor()
        .execute(() -> {
          if (heartbeat.cancel(false)) {
            var _ = context.writeAndFlush(encoder.end());
            ended.run();
          }
        });
  }

  /** Stops the heartbeat of a disconnected client. Call on the event loop. */
  void stop() {
    boolean _ = heartbeat.cancel(false);
  }
}
