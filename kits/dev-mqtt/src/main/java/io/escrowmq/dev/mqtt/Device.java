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
 * One connection. Every method blocks, and throws {@link UncheckedIOException} when the connection
 * has ended or nothing comes in time. For one thread; any may close it.
 */
public final class Device implements AutoCloseable {

  private static final int PATIENCE_MS = 60_000;

  private final Socket socket;
  private final DataInputStream in;
  private final int level;

  /** Messages that came while an answer was waited for. */
  private final Deque<Frame> early = new ArrayDeque<>();

  private int lastId;

  /** Over a socket that is connected; nothing is sent yet. */
  public Device(Socket socket, int level) {
    this.socket = socket;
    this.level = level;
    try {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(PATIENCE_MS);
      this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1024));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Nothing is sent yet. */
  public static Device at(InetSocketAddress server, int level) {
    try {
      return new Device(new Socket(server.getAddress(), server.getPort()), level);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Has sent its CONNECT; the answer is the next packet. */
  public static Device greeting(InetSocketAddress server, Greeting greeting) {
    return at(server, greeting.level()).send(greeting.bytes());
  }

  static byte[] properties(int level, Object... parts) {
    return level == 5 ? Wire.counted(parts) : new byte[0];
  }

  /** Waits for so long from now on. */
  public Device patience(Duration time) {
    try {
      socket.setSoTimeout((int) time.toMillis());
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends parts, as for {@link Wire}. */
  public Device send(Object... parts) {
    try {
      socket.getOutputStream().write(Wire.bytes(parts));
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends PUBACK, PUBREC, PUBREL or PUBCOMP. */
  public Device say(int type, int id) {
    return send(Wire.packet(type << 4 | (type == Frame.PUBREL ? 2 : 0), (short) id));
  }

  /** The next packet; empty if the server has closed the connection instead. */
  public Optional<Frame> read() {
    return early.isEmpty() ? fromSocket() : Optional.of(early.removeFirst());
  }

  private Optional<Frame> fromSocket() {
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
      return Optional.of(new Frame(level, first, ByteBuffer.wrap(rest)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The next packet, whatever it is. */
  public Frame next() {
    return read().orElseThrow(Device::ended);
  }

  private static UncheckedIOException ended() {
    return new UncheckedIOException(new EOFException("the server has closed the connection"));
  }

  /**
   * The next packet, which has to be of this type; messages before an answer are kept for later.
   */
  public Frame expect(int type) {
    Frame frame = type == Frame.PUBLISH ? next() : fromSocket().orElseThrow(Device::ended);
    while (frame.type() == Frame.PUBLISH && type != Frame.PUBLISH && type != Frame.CONNACK) {
      early.add(frame);
      frame = fromSocket().orElseThrow(Device::ended);
    }
    if (frame.type() != type) {
      throw new IllegalStateException("expected a packet of type " + type + ", and got " + frame);
    }
    return frame;
  }

  /** The CONNACK, which has to be a yes. */
  public Frame welcome() {
    Frame answer = expect(Frame.CONNACK);
    if (answer.code() != 0) {
      throw new UncheckedIOException(new ConnectException("refused: " + answer));
    }
    return answer;
  }

  private int nextId() {
    lastId = lastId % 0xFFFF + 1;
    return lastId;
  }

  /** Subscribes, and returns the SUBACK. The options have the QoS in their lowest bits. */
  public Frame subscribe(String filter, int options, Object... properties) {
    return send(Wire.packet(0x82, (short) nextId(), properties(level, properties), filter, options))
        .expect(Frame.SUBACK);
  }

  /** Unsubscribes, and returns the UNSUBACK. */
  public Frame unsubscribe(String filter) {
    return send(Wire.packet(0xA2, (short) nextId(), properties(level), filter))
        .expect(Frame.UNSUBACK);
  }

  /**
   * A PUBLISH, which is not sent.
   *
   * @param flags 8 for DUP, twice the QoS, 1 for RETAIN
   */
  public byte[] message(int flags, int id, String path, String text, Object... properties) {
    Object packetId = (flags & 6) == 0 ? new byte[0] : (Object) (short) id;
    return Wire.packet(
        0x30 | flags, path, packetId, properties(level, properties), text.getBytes(UTF_8));
  }

  /** Sends a message with QoS 1, and returns the PUBACK. */
  public Frame publish(String path, String text, Object... properties) {
    return send(message(2, nextId(), path, text, properties)).expect(Frame.PUBACK);
  }

  /** The same for one that is retained. */
  public Frame retain(String path, String text, Object... properties) {
    return send(message(3, nextId(), path, text, properties)).expect(Frame.PUBACK);
  }

  /** Sends a message with QoS 2, with all steps. */
  public void publishOnce(String path, String text) {
    int id = send(message(4, nextId(), path, text)).expect(Frame.PUBREC).id();
    Frame _ = say(Frame.PUBREL, id).expect(Frame.PUBCOMP);
  }

  /** The next message, with all steps that its QoS has. */
  public Frame take() {
    Frame message = expect(Frame.PUBLISH);
    if (message.qos() == 1) {
      say(Frame.PUBACK, message.id());
    } else if (message.qos() == 2) {
      say(Frame.PUBCOMP, say(Frame.PUBREC, message.id()).expect(Frame.PUBREL).id());
    }
    return message;
  }

  /** Returns when the server has read all that was sent before. */
  public void ping() {
    Frame _ = send(0xC0, 0).expect(Frame.PINGRESP);
  }

  /** Sends DISCONNECT with these parts, and returns when the server has closed the connection. */
  public void disconnect(Object... parts) {
    send(Wire.packet(0xE0, parts));
    hangUp();
  }

  /** Ends without a word, and returns when the server has seen that. */
  public void hangUp() {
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
