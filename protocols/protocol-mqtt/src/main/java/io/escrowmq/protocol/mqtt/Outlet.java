package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.Link;
import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.Version;
import io.escrowmq.protocol.net.Farewell;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.protocol.net.TrafficMetric;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The ordered queue of outbound packets for one client. Messages are buffered until {@link #flush}; all packets that are queued when the event loop runs are sent in one write. Thread-safe.
 */
final class Outlet implements Link {

  /**
   * The limit per connection, beyond which delivery to its session pauses. One message always fits.
   */
  private static final int MOST_UNSENT_BYTES = 256 * 1024;

  /**
   * Beyond this limit, the server stops reading from a client that does not read its responses.
   */
  private static final int MOST_UNSENT_ANSWERS = 1_000;

  private static final int PACKET_BYTES = 16;
  private static final int LOOKS_UNTIL_STALLED = 10;

  private final MqttNode node;
  private final Channel channel;
  private final Connection connection;
  private final Queue<Item> queued = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicLong unsentBytes = new AtomicLong();
  private final AtomicInteger unsentAnswers = new AtomicInteger();
  private final AtomicInteger looksWithoutProgress = new AtomicInteger();
  private volatile PacketWriter writer = PacketWriter.of(Version.V3_1_1);
  private volatile boolean starved;
  private volatile boolean closed;

  /**
   * A message, or the encoded bytes of any other packet.
   */
  private record Item(@Nullable Outgoing message, ByteBuffer packet, int weight) {}

  Outlet(MqttNode node, Channel channel, Connection connection) {
    this.node = node;
    this.channel = channel;
    this.connection = connection;
  }

  PacketWriter writer() {
    return writer;
  }

  void writeWith(PacketWriter chosen) {
    writer = chosen;
  }

  @Override
  public boolean hasRoom() {
    if (isFull()) {
      starved = true;
      // Checks again: another thread may have drained the queue before the flag was set.
      return !isFull();
    }
    return true;
  }

  private boolean isFull() {
    return closed || unsentBytes.get() >= MOST_UNSENT_BYTES || isNodeFull();
  }

  private boolean isNodeFull() {
    return node.traffic().value(TrafficMetric.UNSENT_BYTES)
        >= node.settings().limits().unsentBytes();
  }

  boolean takesAnswers() {
    return unsentAnswers.get() < MOST_UNSENT_ANSWERS;
  }

  @Override
  public boolean takes(Outgoing message) {
    return writer.fits(message);
  }

  @Override
  public void send(Outgoing message) {
    add(
        new Item(
            message,
            message.publication().payload(),
            message.publication().sizeBytes() + PACKET_BYTES));
  }

  @Override
  public void release(int packetId) {
    answer(PacketWriter.release(packetId));
  }

  @Override
  public void end(Ending why, String text) {
    connection.dismissed(why, text);
  }

  /**
   * Sends a packet other than PUBLISH, unless it exceeds the client's maximum packet size.
   */
  void answer(byte[] packet) {
    if (packet.length <= writer.mostBytes()) {
      add(new Item(null, ByteBuffer.wrap(packet), packet.length));
      flush();
    }
  }

  private void add(Item item) {
    if (closed) {
      return;
    }
    count(item.weight(), item.message() == null ? 1 : 0);
    queued.add(item);
    if (unsentBytes.get() >= MOST_UNSENT_BYTES / 4) {
      flush();
    }
  }

  @Override
  public void flush() {
    if (!scheduled.getAndSet(true)) {
      connection.soon(this::write);
    }
  }

  private void count(long bytes, int answers) {
    unsentBytes.addAndGet(bytes);
    node.traffic().add(TrafficMetric.UNSENT_BYTES, bytes);
    unsentAnswers.addAndGet(answers);
  }

  private void write() {
    scheduled.set(false);
    List<Item> items = new ArrayList<>();
    for (Item item = queued.poll(); item != null; item = queued.poll()) {
      items.add(item);
    }
    int weight = items.stream().mapToInt(Item::weight).sum();
    int answers = (int) items.stream().filter(item -> item.message() == null).count();
    if (closed || items.isEmpty()) {
      count(-weight, -answers);
      return;
    }
    ByteBuf bytes = channel.alloc().ioBuffer(weight);
    for (Item item : items) {
      if (item.message() != null) {
        bytes.writeBytes(writer.head(item.message()));
      }
      bytes.writeBytes(item.packet().duplicate());
    }
    var _ =
        channel
            .writeAndFlush(bytes)
            .addListener(done -> written(done.isSuccess(), weight, answers));
  }

  private void written(boolean success, int weight, int answers) {
    boolean blocked = !takesAnswers();
    count(-weight, -answers);
    looksWithoutProgress.set(0);
    if (!success) {
      var _ = channel.close();
    }
    offerRoom();
    if (blocked) {
      connection.soon(connection::advance);
    }
  }

  private void offerRoom() {
    if (starved && !isFull() && unsentBytes.get() < MOST_UNSENT_BYTES / 2) {
      starved = false;
      connection.soon(connection::roomAgain);
    }
  }

  /**
   * Returns whether the client has stopped reading while it holds memory that other connections are waiting for. Called once a second.
   */
  boolean isInTheWay() {
    offerRoom();
    return unsentBytes.get() > 0
        && looksWithoutProgress.incrementAndGet() > LOOKS_UNTIL_STALLED
        && isNodeFull();
  }

  /**
   * Sends the queued packets and a final packet, and closes the connection. Call on the event loop.
   */
  void close(byte[] last) {
    if (last.length > 0) {
      answer(last);
    }
    write();
    closed = true;
    if (channel.isActive()) {
      WebSocketBytes.sayGoodbye(channel);
      Farewell.say(channel);
      Runnable close =
          () -> {
            var _ = channel.close();
          };
      var _ =
          channel
              .eventLoop()
              .schedule(close, ListenerThreads.LAST_BYTES.toMillis(), TimeUnit.MILLISECONDS);
    }
  }
}
