package io.escrowmq.dev.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * One MQTT connection. Every method blocks, and throws {@link UncheckedIOException} when the
 * connection is closed or a read times out. For use by one thread, but any thread may close it.
 */
public final class MqttTestClient implements AutoCloseable {

  private static final int DEFAULT_READ_TIMEOUT_MS = 60_000;

  private final Socket socket;
  private final DataInputStream in;
  private final int level;

  /** Messages that arrived while the client waited for a response. */
  private final Deque<ServerPacket> bufferedMessages = new ArrayDeque<>();

  private int lastId;

  /** Wraps a connected socket. Sends nothing. */
  public MqttTestClient(Socket socket, int level) {
    this.socket = socket;
    this.level = level;
    try {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(DEFAULT_READ_TIMEOUT_MS);
      this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1024));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens a connection. Sends nothing. */
  public static MqttTestClient at(InetSocketAddress server, int level) {
    try {
      return new MqttTestClient(new Socket(server.getAddress(), server.getPort()), level);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens a connection and sends CONNECT. The response is the next packet. */
  public static MqttTestClient connect(InetSocketAddress server, ConnectBuilder connectBuilder) {
    return at(server, connectBuilder.level()).send(connectBuilder.bytes());
  }

  static byte[] properties(int level, Object... parts) {
    return level == 5 ? PacketBytes.lengthPrefixed(parts) : new byte[0];
  }

  /** Sets the read timeout. */
  public MqttTestClient readTimeout(Duration time) {
    try {
      socket.setSoTimeout((int) time.toMillis());
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends arbitrary bytes, given in the notation of {@link PacketBytes}. */
  public MqttTestClient send(Object... parts) {
    try {
      socket.getOutputStream().write(PacketBytes.bytes(parts));
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends PUBACK, PUBREC, PUBREL or PUBCOMP. */
  public MqttTestClient sendAck(int type, int id) {
    return send(PacketBytes.packet(type << 4 | (type == ServerPacket.PUBREL ? 2 : 0), (short) id));
  }

  /** Returns the next packet, or empty if the server has closed the connection. */
  public Optional<ServerPacket> read() {
    return bufferedMessages.isEmpty() ? fromSocket() : Optional.of(bufferedMessages.removeFirst());
  }

  private Optional<ServerPacket> fromSocket() {
    try {
      int first = in.read();
      if (first < 0) {
        return Optional.empty();
      }
      int length = 0;
      for (int shift = 0, next = 0x80; next >= 0x80; shift += 7) {
        next = in.readUnsignedByte();
        length |= (next & 0x7F) << shift;
      }
      byte[] rest = new byte[length];
      in.readFully(rest);
      return Optional.of(new ServerPacket(level, first, ByteBuffer.wrap(rest)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the next packet, of any type. */
  public ServerPacket next() {
    return read().orElseThrow(MqttTestClient::ended);
  }

  private static UncheckedIOException ended() {
    return new UncheckedIOException(new EOFException("the server has closed the connection"));
  }

  /**
   * Returns the next packet, which must have this type. Messages that arrive before an expected
   * response are buffered.
   */
  public ServerPacket expect(int type) {
    ServerPacket serverPacket =
        type == ServerPacket.PUBLISH ? next() : fromSocket().orElseThrow(MqttTestClient::ended);
    while (serverPacket.type() == ServerPacket.PUBLISH
        && type != ServerPacket.PUBLISH
        && type != ServerPacket.CONNACK) {
      bufferedMessages.add(serverPacket);
      serverPacket = fromSocket().orElseThrow(MqttTestClient::ended);
    }
    if (serverPacket.type() != type) {
      throw new IllegalStateException(
          "expected a packet of type " + type + ", but got " + serverPacket);
    }
    return serverPacket;
  }

  /** Returns the CONNACK, which must accept the connection. */
  public ServerPacket expectAccepted() {
    ServerPacket connAck = expect(ServerPacket.CONNACK);
    if (connAck.code() != 0) {
      throw new UncheckedIOException(new ConnectException("refused: " + connAck));
    }
    return connAck;
  }

  private int nextId() {
    lastId = lastId % 0xFFFF + 1;
    return lastId;
  }

  /** Subscribes, and returns the SUBACK. The options have the QoS in their lowest bits. */
  public ServerPacket subscribe(String filter, int options, Object... properties) {
    return send(PacketBytes.packet(
            0x82, (short) nextId(), properties(level, properties), filter, options))
        .expect(ServerPacket.SUBACK);
  }

  /** Unsubscribes, and returns the UNSUBACK. */
  public ServerPacket unsubscribe(String filter) {
    return send(PacketBytes.packet(0xA2, (short) nextId(), properties(level), filter))
        .expect(ServerPacket.UNSUBACK);
  }

  /**
   * Encodes a PUBLISH packet without sending it.
   *
   * @param flags the sum of 8 for DUP, twice the QoS, and 1 for RETAIN
   */
  public byte[] message(int flags, int id, String path, String text, Object... properties) {
    Object packetId = (flags & 6) == 0 ? new byte[0] : (Object) (short) id;
    return PacketBytes.packet(
        0x30 | flags, path, packetId, properties(level, properties), text.getBytes(UTF_8));
  }

  /** Sends a message with QoS 1, and returns the PUBACK. */
  public ServerPacket publish(String path, String text, Object... properties) {
    return send(message(2, nextId(), path, text, properties)).expect(ServerPacket.PUBACK);
  }

  /** Sends a retained message with QoS 1, and returns the PUBACK. */
  public ServerPacket retain(String path, String text, Object... properties) {
    return send(message(3, nextId(), path, text, properties)).expect(ServerPacket.PUBACK);
  }

  /** Sends a message with QoS 2, and completes the handshake. */
  public void publishQos2(String path, String text) {
    int id = send(message(4, nextId(), path, text)).expect(ServerPacket.PUBREC).id();
    ServerPacket _ = sendAck(ServerPacket.PUBREL, id).expect(ServerPacket.PUBCOMP);
  }

  /** Returns the next message, after acknowledging it as its QoS requires. */
  public ServerPacket take() {
    ServerPacket message = expect(ServerPacket.PUBLISH);
    if (message.qos() == 1) {
      sendAck(ServerPacket.PUBACK, message.id());
    } else if (message.qos() == 2) {
      sendAck(
          ServerPacket.PUBCOMP,
          sendAck(ServerPacket.PUBREC, message.id()).expect(ServerPacket.PUBREL).id());
    }
    return message;
  }

  /**
   * Sends PINGREQ and waits for the response, which shows that the server has read all earlier
   * packets.
   */
  public void ping() {
    ServerPacket _ = send(0xC0, 0).expect(ServerPacket.PINGRESP);
  }

  /**
   * Sends DISCONNECT with the given content, in the notation of {@link PacketBytes}, and returns
   * when the server has closed the connection.
   */
  public void disconnect(Object... parts) {
    send(PacketBytes.packet(0xE0, parts));
    closeWithoutDisconnect();
  }

  /** Closes the connection without DISCONNECT, and waits until the server has closed its side. */
  public void closeWithoutDisconnect() {
    try (socket) {
      socket.shutdownOutput();
      long _ = in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
