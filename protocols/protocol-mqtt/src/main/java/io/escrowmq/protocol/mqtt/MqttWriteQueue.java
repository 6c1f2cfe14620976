package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.protocol.mqtt.wire.MqttVersion;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.net.LingeringClose;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.protocol.net.TrafficMetric;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The ordered queue of outbound packets for one client. Messages are buffered until {@link #flush};
 * all packets that are queued when the event loop runs are sent in one write. Thread-safe.
 */
final class MqttWriteQueue implements DeviceConnection {

  /**
   * The limit on a connection's unsent bytes, beyond which delivery to the connection's session
   * pauses. A single message may exceed the limit.
   */
  private static final int MAX_UNSENT_BYTES = 256 * 1024;

  /** The server stops reading from a client that has left this many response packets unread. */
  private static final int MAX_UNSENT_RESPONSES = 1_000;

  private static final int PACKET_BYTES = 16;
  private static final int CHECKS_UNTIL_STALLED = 10;

  private final MqttContext mqttContext;
  private final Channel channel;
  private final MqttConnection connection;
  private final Queue<Item> queued = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicLong unsentBytes = new AtomicLong();
  private final AtomicInteger unsentResponses = new AtomicInteger();
  private final AtomicInteger checksWithoutProgress = new AtomicInteger();
  private volatile PacketWriter writer = PacketWriter.of(MqttVersion.V3_1_1);
  private volatile boolean waitsForRoom;
  private volatile boolean closed;

  /** A message, or the encoded bytes of any other packet. */
  private record Item(@Nullable OutboundPublish message, ByteBuffer packet, int weight) {}

  MqttWriteQueue(MqttContext mqttContext, Channel channel, MqttConnection connection) {
    this.mqttContext = mqttContext;
    this.channel = channel;
    this.connection = connection;
  }

  PacketWriter writer() {
    return writer;
  }

  void setWriter(PacketWriter chosen) {
    writer = chosen;
  }

  @Override
  public boolean hasRoom() {
    if (isFull()) {
      waitsForRoom = true;
      // Checks again: another thread may have drained the queue before the flag was set.
      return !isFull();
    }
    return true;
  }

  private boolean isFull() {
    return closed || unsentBytes.get() >= MAX_UNSENT_BYTES || isListenerMemoryFull();
  }

  private boolean isListenerMemoryFull() {
    return mqttContext.traffic().value(TrafficMetric.UNSENT_BYTES)
        >= mqttContext.settings().limits().unsentBytes();
  }

  boolean acceptsResponses() {
    return unsentResponses.get() < MAX_UNSENT_RESPONSES;
  }

  @Override
  public boolean fits(OutboundPublish message) {
    return writer.fits(message);
  }

  @Override
  public void send(OutboundPublish message) {
    add(
        new Item(
            message,
            message.deviceMessage().payload(),
            message.deviceMessage().sizeBytes() + PACKET_BYTES));
  }

  @Override
  public void release(int packetId) {
    respond(PacketWriter.pubRel(packetId));
  }

  @Override
  public void disconnect(DisconnectReason reason, String text) {
    connection.onSessionDisconnect(reason, text);
  }

  /** Sends a packet other than PUBLISH, unless it exceeds the client's maximum packet size. */
  void respond(byte[] packet) {
    if (packet.length <= writer.maxBytes()) {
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
    if (unsentBytes.get() >= MAX_UNSENT_BYTES / 4) {
      flush();
    }
  }

  @Override
  public void flush() {
    if (!scheduled.getAndSet(true)) {
      connection.runOnEventLoop(this::write);
    }
  }

  private void count(long bytes, int responses) {
    unsentBytes.addAndGet(bytes);
    mqttContext.traffic().add(TrafficMetric.UNSENT_BYTES, bytes);
    unsentResponses.addAndGet(responses);
  }

  private void write() {
    scheduled.set(false);
    List<Item> items = new ArrayList<>();
    int weight = 0;
    int responses = 0;
    for (Item item = queued.poll(); item != null; item = queued.poll()) {
      items.add(item);
      weight += item.weight();
      responses += item.message() == null ? 1 : 0;
    }
    write(items, weight, responses);
  }

  private void write(List<Item> items, int weight, int responses) {
    if (closed || items.isEmpty()) {
      count(-weight, -responses);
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
            .addListener(done -> written(done.isSuccess(), weight, responses));
  }

  private void written(boolean success, int weight, int responses) {
    boolean blocked = !acceptsResponses();
    count(-weight, -responses);
    checksWithoutProgress.set(0);
    if (!success) {
      var _ = channel.close();
    }
    notifyIfWritable();
    if (blocked) {
      connection.runOnEventLoop(connection::processBacklog);
    }
  }

  private void notifyIfWritable() {
    if (waitsForRoom && !isFull() && unsentBytes.get() < MAX_UNSENT_BYTES / 2) {
      waitsForRoom = false;
      connection.runOnEventLoop(connection::onWritable);
    }
  }

  /**
   * Returns whether the client has stopped reading while it holds memory that other connections are
   * waiting for. Called once a second.
   */
  boolean isStalled() {
    notifyIfWritable();
    return unsentBytes.get() > 0
        && checksWithoutProgress.incrementAndGet() > CHECKS_UNTIL_STALLED
        && isListenerMemoryFull();
  }

  /**
   * Sends the queued packets and a final packet, and closes the connection. Call on the event loop.
   */
  void close(byte[] last) {
    if (last.length > 0) {
      respond(last);
    }
    write();
    closed = true;
    if (channel.isActive()) {
      WebSocketStreamAdapter.sendClose(channel);
      LingeringClose.begin(channel);
      LingeringClose.closeAfter(channel, ListenerThreads.CLOSE_TIMEOUT);
    }
  }
}
