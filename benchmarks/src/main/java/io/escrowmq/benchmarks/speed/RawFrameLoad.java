package io.escrowmq.benchmarks.speed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import org.apache.rocketmq.remoting.protocol.SerializeType;

/**
 * Keeps a fixed number of pre-encoded send requests unanswered on one connection. The load measures
 * the server alone, because no client library takes a share of the processors.
 */
final class RawFrameLoad implements SendLoad {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int RESPONSE_BUFFER_BYTES = 1 << 20;
  private static final int PREFIX_BYTES = 8;

  private final RawFrames frames;
  private final SocketChannel channel;
  private final Selector selector;
  private final SelectionKey key;
  private final ByteBuffer responses = ByteBuffer.allocate(RESPONSE_BUFFER_BYTES);
  private ByteBuffer unwritten = ByteBuffer.allocate(0);
  private int unanswered;

  RawFrameLoad(InetSocketAddress broker, RawFrames frames) throws IOException {
    this.frames = frames;
    this.channel = SocketChannel.open(broker);
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    this.selector = Selector.open();
    this.key = channel.register(selector, SelectionKey.OP_READ);
  }

  @Override
  public long run(Duration length, long maxMessages) throws IOException {
    long deadline = System.nanoTime() + length.toNanos();
    long maxFrames = Math.ceilDiv(maxMessages, frames.messagesPerFrame());
    long sentFrames = 0;
    do {
      int room = (int) Math.min(frames.capacity() - unanswered, maxFrames - sentFrames);
      if (room > 0 && !unwritten.hasRemaining()) {
        unwritten = frames.next(room);
        int count = unwritten.remaining() / frames.frameBytes();
        unanswered += count;
        sentFrames += count;
        channel.write(unwritten);
      } else {
        exchange();
      }
    } while (sentFrames < maxFrames && System.nanoTime() - deadline < 0);
    while (unanswered > 0) {
      exchange();
    }
    return sentFrames * frames.messagesPerFrame();
  }

  /** Waits until the connection is ready, and then writes requests and reads responses. */
  private void exchange() throws IOException {
    key.interestOps(SelectionKey.OP_READ | (unwritten.hasRemaining() ? SelectionKey.OP_WRITE : 0));
    if (selector.select(_ -> {}, TIMEOUT.toMillis()) == 0) {
      throw new SocketTimeoutException(unanswered + " sends have no response after " + TIMEOUT);
    }
    if (unwritten.hasRemaining()) {
      channel.write(unwritten);
    }
    if (channel.read(responses) < 0) {
      throw new EOFException("the server has closed the connection");
    }
    responses.flip();
    while (responses.remaining() >= Integer.BYTES
        && responses.remaining() >= Integer.BYTES + responses.getInt(responses.position())) {
      int start = responses.position();
      int length = Integer.BYTES + responses.getInt(start);
      requireSuccess(start, length);
      responses.position(start + length);
      unanswered--;
    }
    responses.compact();
  }

  private void requireSuccess(int start, int length) throws IOException {
    boolean binary = responses.get(start + Integer.BYTES) == SerializeType.ROCKETMQ.getCode();
    boolean success =
        binary
            ? responses.getShort(start + PREFIX_BYTES) == 0
            : text(start, length).contains("\"code\":0,");
    if (!success) {
      throw new IOException("not acknowledged: " + text(start, length).replaceAll("[^ -~]+", " "));
    }
  }

  private String text(int start, int length) {
    return new String(responses.array(), start, length, ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      selector.close();
    }
  }
}
