package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A minimal client that connects to this server with RocketMQ's remoting protocol and JSON headers.
 * Not thread-safe.
 */
final class LocalRemotingClient implements AutoCloseable {

  private static final int HEADER_LENGTH_MASK = 0xFF_FFFF;

  /** The bit in the header field {@code flag} that marks a response. */
  private static final int RESPONSE = 1;

  private final JsonMapper json = new JsonMapper();
  private final Socket socket;
  private int lastRequestId;

  /** Connects to the server. The timeout applies to connecting and to each response. */
  LocalRemotingClient(InetSocketAddress server, int timeoutMs) throws IOException {
    socket = connect(server, timeoutMs);
  }

  /**
   * Connects to a port of this server, through the loopback address if the port is bound to the
   * wildcard address.
   */
  static Socket connect(InetSocketAddress server, int timeoutMs) throws IOException {
    InetAddress bound = server.getAddress();
    boolean wildcard = bound == null || bound.isAnyLocalAddress();
    InetAddress target = wildcard ? InetAddress.getLoopbackAddress() : bound;
    Socket socket = new Socket();
    try {
      socket.connect(new InetSocketAddress(target, server.getPort()), timeoutMs);
      socket.setSoTimeout(timeoutMs);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Sends a request and waits for the response.
   *
   * @return the header fields of the response
   * @throws IOException if the request is rejected
   */
  JsonNode request(int code, Map<String, String> fields, String body) throws IOException {
    lastRequestId++;
    byte[] header =
        json.writeValueAsBytes(
            Map.of(
                "code",
                code,
                "language",
                "JAVA",
                "version",
                0,
                "opaque",
                lastRequestId,
                "flag",
                0,
                "extFields",
                fields));
    byte[] content = body.getBytes(UTF_8);
    ByteBuffer frame = ByteBuffer.allocate(2 * Integer.BYTES + header.length + content.length);
    frame.putInt(frame.capacity() - Integer.BYTES).putInt(header.length).put(header).put(content);
    socket.getOutputStream().write(frame.array());

    JsonNode response = read();
    while ((response.path("flag").asInt() & RESPONSE) == 0) {
      // Skips a request or notification that the server initiated.
      response = read();
    }
    if (response.path("code").asInt() != 0) {
      throw new IOException("request " + code + " was rejected: " + response);
    }
    return response.path("extFields");
  }

  private JsonNode read() throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    // The frame begins with one byte for the header's serialization type and three for the header's
    // length. The type is ignored, because the server answers JSON with JSON.
    int length = ByteBuffer.wrap(frame).getInt() & HEADER_LENGTH_MASK;
    return json.readTree(frame, Integer.BYTES, length);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
