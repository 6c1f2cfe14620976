package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.handler.codec.http2.Http2Error;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A client that sends raw HTTP/2 frames, valid or not. For one thread. */
final class FrameSocket implements AutoCloseable {

  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int PRIORITY = 2;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PUSH_PROMISE = 5;
  static final int PING = 6;
  static final int GOAWAY = 7;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  static final int ACK = 0x1;
  static final int END_STREAM = 0x1;
  static final int END_HEADERS = 0x4;
  static final int PADDED = 0x8;
  static final int WITH_PRIORITY = 0x20;

  /** The default maximum frame size. */
  static final int MAX_BYTES = 16_384;

  static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);

  private static final int AWAIT_TIMEOUT_MS = 30_000;
  private static final int SHORT_LENGTH = 0x7F;

  private final Socket socket;
  private final DataInputStream in;
  private byte pings;

  private FrameSocket(InetSocketAddress address) throws IOException {
    socket = new Socket(address.getAddress(), address.getPort());
    socket.setSoTimeout(AWAIT_TIMEOUT_MS);
    in = new DataInputStream(socket.getInputStream());
  }

  /** Connects without sending anything. */
  static FrameSocket silent(InetSocketAddress address) throws IOException {
    return new FrameSocket(address);
  }

  /** Connects, and sends the connection preface. */
  static FrameSocket open(InetSocketAddress address) throws IOException {
    FrameSocket begun = new FrameSocket(address);
    begun.send(PREFACE, frame(SETTINGS, 0, 0));
    return begun;
  }

  /** A frame from the server. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Frame(int type, int flags, int stream, byte[] payload) {

    boolean has(int flag) {
      return (flags & flag) != 0;
    }

    /** Returns the name of the frame's error code. */
    String error() {
      int code = ByteBuffer.wrap(payload).getInt(type == GOAWAY ? Integer.BYTES : 0);
      return Http2Error.valueOf(code).name();
    }

    String text() {
      return new String(payload, ISO_8859_1);
    }
  }

  static byte[] frame(int type, int flags, int stream, byte... payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .put((byte) (payload.length >> 16))
        .putShort((short) payload.length)
        .put((byte) type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  /** Numbers of four bytes each. */
  static byte[] numbers(int... numbers) {
    ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Integer.BYTES);
    Arrays.stream(numbers).forEach(bytes::putInt);
    return bytes.array();
  }

  static byte[] together(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      all.writeBytes(part);
    }
    return all.toByteArray();
  }

  /** Header fields that are not compressed, each as a name and its value. */
  static byte[] fields(String... namesAndValues) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      block.write(0);
      write(block, namesAndValues[i]);
      write(block, namesAndValues[i + 1]);
    }
    return block.toByteArray();
  }

  /** RFC 7541, sections 5.1 and 5.2. */
  private static void write(ByteArrayOutputStream block, String text) {
    int length = text.length();
    if (length < SHORT_LENGTH) {
      block.write(length);
    } else {
      block.write(SHORT_LENGTH);
      for (length -= SHORT_LENGTH; length > SHORT_LENGTH; length >>= 7) {
        block.write(length | 0x80);
      }
      block.write(length);
    }
    block.writeBytes(text.getBytes(ISO_8859_1));
  }

  /** A header block in as many frames as it needs. */
  static byte[] headers(int flags, int stream, byte[] block) {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    int type = HEADERS;
    int from = 0;
    do {
      int to = Math.min(block.length, from + MAX_BYTES);
      int end = to == block.length ? END_HEADERS : 0;
      int own = type == HEADERS ? flags : 0;
      frames.writeBytes(frame(type, own | end, stream, Arrays.copyOfRange(block, from, to)));
      type = CONTINUATION;
      from = to;
    } while (from < block.length);
    return frames.toByteArray();
  }

  void send(byte[]... frames) throws IOException {
    socket.getOutputStream().write(together(frames));
  }

  /** The next frame. */
  Frame read() throws IOException {
    int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
    int type = in.readUnsignedByte();
    int flags = in.readUnsignedByte();
    int stream = in.readInt();
    return new Frame(type, flags, stream, in.readNBytes(length));
  }

  /** The next frame of this type. */
  Frame read(int type) throws IOException {
    Frame next = read();
    while (next.type() != type) {
      next = read();
    }
    return next;
  }

  /**
   * Sends frames, and returns the server's reaction: the name of an error, {@code HEADERS} for a
   * response, or {@code nothing}. After a GOAWAY, the server must close the connection.
   */
  String reaction(byte[] frames) throws IOException {
    pings++;
    byte[] mark = {0, 0, 0, 0, 0, 0, 0, pings};
    send(frames, frame(PING, 0, 0, mark));
    String reaction = "nothing";
    Frame next = read();
    while (next.type() != PING || !Arrays.equals(next.payload(), mark)) {
      if (next.type() == GOAWAY) {
        awaitEnd();
        return "GOAWAY " + next.error();
      }
      if (next.type() == RST_STREAM) {
        reaction = "RST_STREAM " + next.error();
      } else if (next.type() == HEADERS && reaction.equals("nothing")) {
        reaction = "HEADERS";
      }
      next = read();
    }
    return reaction;
  }

  /** Waits until the server has closed the connection. */
  private void awaitEnd() throws IOException {
    try {
      long _ = in.transferTo(OutputStream.nullOutputStream());
    } catch (SocketException e) {
      // It had not read everything.
      return;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
