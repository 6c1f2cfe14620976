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
 * An answer that goes on: the way to a consumer to whom messages are pushed. Something is written
 * every now and then, which keeps proxies from closing the connection. Thread-safe.
 */
final class Outlet {

  private static final Duration PULSE = Duration.ofSeconds(15);

  private final ChannelHandlerContext context;
  private final HttpConnection connection;
  private final TrafficMetrics traffic;
  private final Form form;
  private final Runnable ended;
  private final Future<?> pulse;

  /** How it is written. */
  interface Form {

    /**
     * Something for the consumer.
     *
     * @param event what it is; empty for a message
     * @param id of the message, or empty
     */
    ByteBufHolder say(String event, String id, byte[] json);

    /** Nothing. */
    ByteBufHolder pulse();

    /** That there is no more. */
    ByteBufHolder end();
  }

  /** Who has something to say. */
  @FunctionalInterface
  interface Source {

    /** Begins to say it, without blocking. */
    Push begin(Outlet outlet);
  }

  /** What a source does for one consumer. */
  interface Push {

    /** The consumer has said something on the same connection. Blocks until it is answered. */
    void hear(byte[] json);

    /** The consumer is gone. May block. */
    void close();
  }

  /**
   * Begins. On the event loop.
   *
   * @param ended is called there when the last thing is written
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

  /** Answers what the consumer has said. */
  void answer(Answer answer) {
    say("answer", "", answer.json());
  }

  /** Says why there is no more. */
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

  /** There is no more. */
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

  /** The client is gone. On the event loop. */
  void stop() {
    boolean _ = pulse.cancel(false);
  }
}
