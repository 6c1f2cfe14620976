package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.net.TrafficMetrics;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The back-pressure of a stream whose consumer reads only when the test says so. */
final class StreamingResponseTest {

  private final List<ChannelPromise> unread = new ArrayList<>();
  private final EmbeddedChannel channel =
      new EmbeddedChannel() {
        @Override
        protected SocketAddress remoteAddress0() {
          return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        }
      };
  private StreamingResponse stream;

  @BeforeEach
  void open() {
    channel
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(
                  ChannelHandlerContext context, Object frame, ChannelPromise promise) {
                ReferenceCountUtil.release(frame);
                unread.add(promise);
              }
            },
            new ChannelOutboundHandlerAdapter());
    ChannelHandlerContext context = channel.pipeline().lastContext();
    stream =
        new StreamingResponse(
            context,
            HttpConnection.open(channel, _ -> completedFuture(true), 0),
            new TrafficMetrics(),
            new ServerSentEvents(),
            () -> {});
    WebSocketHandler.listen(
        context,
        stream,
        new StreamingResponse.Subscriber() {
          @Override
          public void onCommand(byte[] json) {}

          @Override
          public void close() {}
        },
        Runnable::run);
  }

  @AfterEach
  void close() {
    stream.stop();
    boolean _ = channel.finishAndReleaseAll();
  }

  private void push(int bytes) {
    stream.message(
        new DeliveredMessageJson(
            "r",
            "t",
            0,
            0,
            "",
            1,
            "",
            "",
            List.of(),
            "",
            null,
            Map.of(),
            "",
            "x".repeat(bytes),
            null,
            null));
  }

  private void readAll() {
    channel.runPendingTasks();
    unread.forEach(ChannelPromise::setSuccess);
    unread.clear();
  }

  private void ping() {
    boolean _ = channel.writeInbound(new PingWebSocketFrame(Unpooled.wrappedBuffer(new byte[125])));
  }

  @Test
  void aLargeMessageFillsTheStreamUntilItIsRead() {
    AtomicInteger wakeUps = new AtomicInteger();
    stream.whenSent(wakeUps::incrementAndGet);
    assertThat(stream.room(false)).isEqualTo(1);

    push(1_000_000);
    assertThat(stream.room(false)).isZero();

    readAll();
    assertThat(wakeUps).hasValue(1);
    assertThat(stream.room(false)).isEqualTo(1);
  }

  @Test
  void smallMessagesComeInBatchesUnlessMemoryIsScarce() {
    for (int i = 0; i < 10; i++) {
      push(100);
    }
    assertThat(stream.room(false)).isGreaterThan(32);
    assertThat(stream.room(true)).isZero();

    readAll();
    assertThat(stream.room(true)).isEqualTo(1);
  }

  @Test
  void unreadPongsStopTheReadingOfASocketButUnreadMessagesDoNot() {
    push(1_000_000);
    ping();
    assertThat(channel.config().isAutoRead()).isTrue();

    for (int i = 0; i < 1_000; i++) {
      ping();
    }
    assertThat(channel.config().isAutoRead()).isFalse();

    readAll();
    assertThat(channel.config().isAutoRead()).isTrue();
  }
}
