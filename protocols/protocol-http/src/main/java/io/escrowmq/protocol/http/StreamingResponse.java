package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.ProblemResponses.Problem;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A streaming response, through which messages are pushed to a consumer. A periodic heartbeat keeps
 * proxies from closing the connection. The stream counts its unsent bytes, so that messages are
 * leased only as fast as the consumer reads. Thread-safe.
 */
final class StreamingResponse {

  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(15);

  /** No further messages are leased for the stream while this many of its bytes are unsent. */
  private static final int WINDOW_BYTES = 256 * 1024;

  /**
   * The limit on unsent responses to commands and pings. At this limit, the server stops reading
   * from the consumer's connection.
   */
  private static final int MAX_UNSENT_REPLY_BYTES = 64 * 1024;

  /** The memory that a queued frame takes in addition to its content. */
  private static final int FRAME_OVERHEAD_BYTES = 128;

  private final ChannelHandlerContext context;
  private final HttpConnection connection;
  private final TrafficMetrics traffic;
  private final Encoder encoder;
  private final Runnable ended;
  private final Future<?> heartbeat;
  private final AtomicLong unsentBytes = new AtomicLong();
  private final AtomicLong unsentReplyBytes = new AtomicLong();
  private final List<Runnable> sentListeners = new CopyOnWriteArrayList<>();

  /**
   * The expected size of the next message: the size of the largest recent message, halved with each
   * later message.
   */
  private final AtomicInteger expectedBytes = new AtomicInteger(WINDOW_BYTES);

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
                () -> send(encoder.heartbeat(), false),
                HEARTBEAT_INTERVAL.toMillis(),
                HEARTBEAT_INTERVAL.toMillis(),
                TimeUnit.MILLISECONDS);
  }

  /**
   * Registers an action that runs on the event loop whenever a frame has been written to the
   * socket.
   */
  void whenSent(Runnable action) {
    sentListeners.add(action);
  }

  /**
   * Returns the number of messages that are expected to fit into the stream's window. An empty
   * stream has room for one message of any size.
   *
   * @param scarce whether the server is short of memory, so that only an empty stream has room
   */
  int room(boolean scarce) {
    long unsent = unsentBytes.get();
    long fitting = scarce ? 0 : (WINDOW_BYTES - unsent) / expectedBytes.get();
    return (int) Math.max(unsent == 0 ? 1 : 0, fitting);
  }

  /** Returns whether the consumer keeps up with the responses to its commands and pings. */
  boolean hasRoomForReplies() {
    return unsentReplyBytes.get() < MAX_UNSENT_REPLY_BYTES;
  }

  /** Sends a message. */
  void message(DeliveredMessageJson message) {
    byte[] json = HttpJson.write(message);
    expectedBytes.updateAndGet(before -> Math.max(json.length, before / 2));
    send(encoder.encode("", message.receipt(), json), false);
  }

  /** Sends the response to a command of the consumer. */
  void answer(RouteResponse routeResponse) {
    reply(encoder.encode("answer", "", routeResponse.json()));
  }

  /** Sends the reply to a command or ping of the consumer. */
  void reply(ByteBufHolder frame) {
    send(frame, true);
  }

  /** Sends an error and ends the stream. */
  void fail(Problem reason) {
    send(encoder.encode("problem", "", HttpJson.write(reason)), false);
    end();
  }

  /**
   * Sends a frame on the event loop. The frame counts as unsent immediately, so that {@link #room}
   * includes the frames that are still queued for the event loop.
   */
  private void send(ByteBufHolder frame, boolean isReply) {
    int bytes = frame.content().readableBytes();
    count(bytes, isReply, 1);
    context
        .executor()
        .execute(() -> {
          var _ =
              context
                  .writeAndFlush(frame)
                  .addListener(sent -> {
                    count(bytes, isReply, -1);
                    if (sent.isSuccess() && !heartbeat.isCancelled()) {
                      sentListeners.forEach(Runnable::run);
                    }
                  });
        });
  }

  private void count(long bytes, boolean isReply, int sign) {
    unsentBytes.addAndGet(sign * bytes);
    connection.addUnsentBytes(sign * bytes);
    traffic.add(TrafficMetric.ANSWERS_UNSENT_BYTES, sign * bytes);
    if (isReply) {
      unsentReplyBytes.addAndGet(sign * (bytes + FRAME_OVERHEAD_BYTES));
    }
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
