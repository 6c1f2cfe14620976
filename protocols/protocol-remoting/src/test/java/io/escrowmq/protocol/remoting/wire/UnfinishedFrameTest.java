package io.escrowmq.protocol.remoting.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.remoting.wire.RemotingFrame.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Partially received frames: their memory limit, their timeout, and when they are dropped. */
final class UnfinishedFrameTest {
  private static final int MIB = 1 << 20;
  private static final long AWAIT_TIMEOUT_SECONDS = FrameLimits.DEFAULT.frameTimeout().toSeconds();

  private final FrameMemory memory = new FrameMemory();
  private final FrameMemory.ListenerView listenerView = memory.viewWithLimit(16 * MIB);

  private static FrameMemory.Reservation share(
      FrameMemory.ListenerView listenerView, int host, boolean known) {
    return listenerView.newReservation(InetAddress.ofLiteral("192.0.2." + host), () -> known);
  }

  private EmbeddedChannel channel(int host, boolean known) {
    return new EmbeddedChannel(
        new FrameDecoder(FrameLimits.DEFAULT, share(listenerView, host, known)));
  }

  private static byte[] frame(
      HeaderEncoding encoding, int opaque, String properties, int bodyBytes) {
    ByteBuf out = Unpooled.buffer();
    RemotingCommand command =
        RemotingCommand.request(310, opaque, false, Map.of("i", properties), encoding);
    FrameEncoder.encode(command, List.of(ByteBuffer.allocate(bodyBytes)), out);
    byte[] bytes = new byte[out.readableBytes()];
    out.readBytes(bytes);
    out.release();
    return bytes;
  }

  private static byte[] send(int bodyBytes) {
    return frame(HeaderEncoding.JSON, 7, "", bodyBytes);
  }

  /** Writes as a socket would: in pieces. */
  private static void write(EmbeddedChannel channel, byte[] bytes, int from, int to) {
    for (int at = from; at < to; at += 50_000) {
      channel.writeInbound(Unpooled.copiedBuffer(bytes, at, Math.min(50_000, to - at)));
    }
  }

  private static List<RemotingFrame> read(EmbeddedChannel channel) {
    List<RemotingFrame> frames = new ArrayList<>();
    for (RemotingFrame it = channel.readInbound(); it != null; it = channel.readInbound()) {
      frames.add(it);
      it.release();
    }
    return frames;
  }

  @Test
  void pipelinedFramesAreDecodedWhereverTheReadsEnd() {
    Random random = new Random(1);
    List<byte[]> bodies = new ArrayList<>();
    ByteBuf stream = Unpooled.buffer();
    for (int opaque = 0; opaque < 300; opaque++) {
      byte[] body = new byte[opaque % 100 == 50 ? 100_000 : random.nextInt(200)];
      random.nextBytes(body);
      bodies.add(body);
      FrameEncoder.encode(
          RemotingCommand.request(310, opaque, false, Map.of(), HeaderEncoding.BINARY),
          List.of(ByteBuffer.wrap(body)),
          stream);
    }
    EmbeddedChannel channel = channel(1, true);
    List<ByteBuf> reads = new ArrayList<>();
    List<byte[]> decoded = new ArrayList<>();
    while (stream.isReadable()) {
      int size = Math.min(stream.readableBytes(), 1 + random.nextInt(1 << random.nextInt(11)));
      reads.add(Unpooled.buffer(size).writeBytes(stream, size));
      channel.writeInbound(reads.getLast());
      // Frames that are still held must not be changed by later reads.
      while (channel.inboundMessages().size() > (stream.isReadable() ? random.nextInt(3) : 0)) {
        RemotingFrame frame = channel.readInbound();
        decoded.add(ByteBufUtil.getBytes(frame.body()));
        frame.release();
      }
    }
    assertThat(decoded).containsExactlyElementsOf(bodies);
    assertThat(reads).allMatch(read -> read.refCnt() == 0);
  }

  @Test
  void aReadThatCompletesAMalformedFrameIsReleased() {
    byte[] bytes = send(10);
    bytes[8] = '?';
    EmbeddedChannel channel = channel(1, true);
    write(channel, bytes, 0, 20);
    ByteBuf rest = Unpooled.buffer().writeBytes(bytes, 20, bytes.length - 20).writeBytes(send(10));
    assertThatThrownBy(() -> channel.writeInbound(rest))
        .hasCauseInstanceOf(ProtocolException.class);
    assertThat(rest.refCnt()).isZero();
    assertThat(read(channel)).isEmpty();
  }

  @Test
  void strangersShareHalfAndOneAddressGetsHalfOfThat() {
    assertThat(share(listenerView, 1, false).reserve(4 * MIB)).as("one always fits").isTrue();
    assertThat(share(listenerView, 1, false).reserve(MIB))
        .as("more than half of the half")
        .isFalse();
    assertThat(share(listenerView, 2, false).reserve(4 * MIB)).isTrue();
    assertThat(share(listenerView, 3, false).reserve(MIB))
        .as("the strangers' half is taken")
        .isFalse();
    assertThat(share(listenerView, 3, false).reserve(FrameMemory.SMALL_BYTES)).isTrue();
    FrameMemory.Reservation known = share(listenerView, 1, true);
    assertThat(known.reserve(4 * MIB)).isTrue();
    assertThat(share(memory.viewWithLimit(16 * MIB), 3, true).reserve(5 * MIB))
        .as("at another listener of the same process")
        .isFalse();
    assertThat(listenerView.heldBytes()).isEqualTo(12 * MIB);
    known.free();
    assertThat(share(listenerView, 3, true).reserve(8 * MIB)).isTrue();
  }

  @Test
  void whatIsCompleteOrClosedGivesItsMemoryBack() {
    byte[] frame = send(3 * MIB);
    EmbeddedChannel channel = channel(1, false);
    write(channel, frame, 0, frame.length / 2);
    assertThat(listenerView.heldBytes()).isBetween((long) frame.length, frame.length + 100_000L);
    write(channel, frame, frame.length / 2, frame.length);
    assertThat(listenerView.heldBytes()).isZero();
    assertThat(read(channel)).singleElement().matches(it -> it.refusal() == null);

    write(channel, frame, 0, frame.length / 2);
    channel.finishAndReleaseAll();
    assertThat(listenerView.heldBytes()).isZero();
  }

  @Test
  void whatFindsNoRoomIsToldAndTheConnectionGoesOn() {
    byte[] frame = send(3 * MIB);
    EmbeddedChannel first = channel(1, false);
    write(first, frame, 0, frame.length - 1);
    EmbeddedChannel second = channel(1, false);
    write(second, frame, 0, frame.length);
    write(second, send(10), 0, send(10).length);
    List<RemotingFrame> frames = read(second);
    assertThat(frames).hasSize(2);
    assertThat(frames.getFirst().refusal()).isEqualTo(new Refusal.NoMemory(frame.length - 4));
    assertThat(frames.getFirst().command().opaque()).isEqualTo(7);
    assertThat(frames.getLast().refusal()).isNull();
    first.finishAndReleaseAll();
    write(second, frame, 0, frame.length);
    assertThat(read(second)).singleElement().matches(it -> it.refusal() == null);
    second.finishAndReleaseAll();
  }

  @ParameterizedTest
  @EnumSource(HeaderEncoding.class)
  void whatIsTooLongIsToldAndTheConnectionGoesOn(HeaderEncoding encoding) {
    EmbeddedChannel channel = channel(1, true);
    byte[] longHeader = frame(encoding, 1, "k\u0001" + "v".repeat(500_000), 3);
    byte[] longBody = frame(encoding, 2, "", 17 * MIB);
    byte[] good = frame(encoding, 3, "k\u0001v", 3);
    for (byte[] frame : List.of(longHeader, good, longBody, good)) {
      write(channel, frame, 0, frame.length);
    }
    List<RemotingFrame> frames = read(channel);
    assertThat(frames).extracting(it -> it.command().opaque()).containsExactly(1, 3, 2, 3);
    assertThat(frames)
        .extracting(it -> it.refusal() instanceof Refusal.TooLong)
        .containsExactly(true, false, true, false);
    assertThat(listenerView.heldBytes()).isZero();
    channel.finishAndReleaseAll();
  }

  @Test
  void aFrameThatIsNotCompleteInTimeIsAFault() {
    byte[] frame = send(10);
    EmbeddedChannel channel = channel(1, true);
    channel.freezeTime();
    for (int at = 0; at < 20; at++) {
      assertThat(channel.isActive()).isTrue();
      write(channel, frame, at, at + 1);
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runScheduledPendingTasks();
    }
    channel.advanceTimeBy(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    assertThatThrownBy(() -> lookOften(channel))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("not complete after 30000 ms");
    channel.finishAndReleaseAll();
  }

  @Test
  void whileTheServerDoesNotReadNoFrameIsLate() {
    byte[] frame = send(10);
    EmbeddedChannel channel = channel(1, true);
    channel.freezeTime();
    write(channel, frame, 0, 20);
    channel.config().setAutoRead(false);
    for (int second = 0; second < 3 * AWAIT_TIMEOUT_SECONDS; second++) {
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      lookOften(channel);
    }
    channel.config().setAutoRead(true);
    write(channel, frame, 20, frame.length);
    assertThat(read(channel)).hasSize(1);
    channel.finishAndReleaseAll();
  }

  private static void lookOften(EmbeddedChannel channel) {
    for (int i = 0; i < 20; i++) {
      channel.runScheduledPendingTasks();
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.checkException();
    }
  }
}
