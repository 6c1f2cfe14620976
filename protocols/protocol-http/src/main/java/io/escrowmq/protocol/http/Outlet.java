package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.Problems.Problem;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A streaming response, through which messages are pushed to a consumer. A periodic heartbeat keeps proxies from closing the connection. Thread-safe.
 */
final class Outlet {

  private static final Duration PULSE = Duration.ofSeconds(15);

  private final ChannelHandlerContext context;
  private final HttpConnection connection;
  private final TrafficMetrics traffic;
  private final Form form;
  private final Runnable ended;
  private final Future<?> pulse;

  /**
   * The wire format of the stream.
   */
  interface Form {

    /**
     * Encodes an event for the consumer.
     * @param event the event type; empty for a message
     * @param id the id of the message, or empty
     */
    ByteBufHolder say(String event, String id, byte[] json);

    /**
     * Encodes a heartbeat.
     */
    ByteBufHolder pulse();

    /**
     * Encodes the end of the stream.
     */
    ByteBufHolder end();
  }

  /**
   * The producer of a stream's events.
   */
  @FunctionalInterface
  interface Source {

    /**
     * Starts producing events, without blocking.
     */
    Push begin(Outlet outlet);
  }

  /**
   * The running subscription of one consumer.
   */
  interface Push {

    /**
     * Handles a command that the consumer sent on the same connection. Blocks until the command is answered.
     */
    void hear(byte[] json);

    /**
     * Called when the consumer has disconnected. May block.
     */
    void close();
  }

  /**
   * Starts the stream. Call on the event loop.
   * @param ended called on the event loop once the end of the stream is written
   */
  Outlet(
      ChannelHandlerContext context,
      HttpConnection connection,
      TrafficMetrics traffic,
      Form form,
      Runnable ended) {
    this.context = context;
    this.connection = connection;
    this.traffic = traffic;
    this.form = form;
    this.ended = ended;
    this.pulse =
        context
            .executor()
            .scheduleAtFixedRate(
                () -> write(form.pulse()),
                PULSE.toMillis(),
                PULSE.toMillis(),
                TimeUnit.MILLISECONDS);
  }

  /** Sends a message. */
  void message(Delivered message) {
    say("", message.receipt(), Json.write(message));
  }

  /**
   * Sends the response to a command of the consumer.
   */
  void answer(Answer answer) {
    say("answer", "", answer.json());
  }

  /**
   * Sends an error and ends the stream.
   */
  void fail(Problem reason) {
    say("problem", "", Json.write(reason));
    end();
  }

  private void say(String event, String id, byte[] json) {
    ByteBufHolder written = form.say(event, id, json);
    context.executor().execute(() -> write(written));
  }

  private void write(ByteBufHolder written) {
    int bytes = written.content().readableBytes();
    connection.unsent(bytes);
    traffic.add(TrafficMetric.ANSWERS_UNSENT_BYTES, bytes);
    var _ =
        context
            .writeAndFlush(written)
            .addListener(_ -> {
              connection.unsent(-bytes);
              traffic.add(TrafficMetric.ANSWERS_UNSENT_BYTES, -bytes);
            });
  }

  /**
   * Ends the stream.
   */
  void end() {
    context
        .executor()
        .execute(() -> {
          if (pulse.cancel(false)) {
            var _ = context.writeAndFlush(form.end());
            ended.run();
          }
        });
  }

  /**
   * Stops the heartbeat of a disconnected client. Call on the event loop.
   */
  void stop() {
    boolean _ = pulse.cancel(false);
  }
}
