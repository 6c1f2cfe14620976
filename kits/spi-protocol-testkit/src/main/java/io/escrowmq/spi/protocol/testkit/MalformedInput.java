package io.escrowmq.spi.protocol.testkit;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Random;

/**
 * Bytes that are not a valid request of the protocol under test, such as random data or the start
 * of a TLS record.
 */
final class MalformedInput {

  private static final int TIMEOUT_MS = 30_000;
  private static final int DATAGRAM_BYTES = 60_000;

  private final String name;
  private final byte[] bytes;

  private MalformedInput(String name, byte... bytes) {
    this.name = name;
    this.bytes = bytes;
  }

  static List<MalformedInput> all() {
    return List.of(
        new MalformedInput("nothing"),
        new MalformedInput("random bytes", random()),
        new MalformedInput("zeros", new byte[100_000]),
        new MalformedInput("the largest length", new byte[] {0x7F, -1, -1, -1, 1, 2, 3, 4}),
        new MalformedInput("a negative length", new byte[] {-1, -1, -1, -1, 1, 2, 3, 4}),
        new MalformedInput("empty lines", "\r\n".repeat(1_000).getBytes(US_ASCII)),
        new MalformedInput("half a line", "half a lin".getBytes(US_ASCII)),
        new MalformedInput("an endless line", "x".repeat(20_000_000).getBytes(US_ASCII)),
        new MalformedInput(
            "the beginning of a TLS record", new byte[] {22, 3, 1, 2, 0, 1, 0, 1, -4}));
  }

  private static byte[] random() {
    byte[] bytes = new byte[100_000];
    new Random(7).nextBytes(bytes);
    return bytes;
  }

  /**
   * Sends the input, closes the output, and returns when the server has closed the connection too.
   *
   * @throws java.net.SocketTimeoutException if the server does not close the connection
   */
  void sendOverTcp(InetSocketAddress address) throws IOException {
    try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
      socket.setSoTimeout(TIMEOUT_MS);
      try {
        OutputStream out = socket.getOutputStream();
        out.write(bytes);
        socket.shutdownOutput();
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (SocketException e) {
        // The server closed the connection first, which is also acceptable.
        return;
      }
    }
  }

  /** Sends as much of the input as fits into one datagram. */
  void sendAsDatagram(InetSocketAddress address) throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.send(new DatagramPacket(bytes, Math.min(bytes.length, DATAGRAM_BYTES), address));
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
