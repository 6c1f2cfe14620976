package io.escrowmq.benchmarks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.SendRequests;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.PacketBytes;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * A connection that repeatedly sends the same message and waits for each response. The request is
 * encoded in advance, so that the client uses equally little CPU for every protocol. Must be used
 * by one thread at a time.
 */
final class ReplayConnection implements AutoCloseable {

  private static final int MAX_RESPONSE_BYTES = 4_096;
  private static final String LENGTH = "content-length: ";
  private static final String HEAD_END = "\r\n\r\n";

  private final Socket socket;
  private final byte[] request;
  private final Protocol protocol;
  private final byte[] response = new byte[MAX_RESPONSE_BYTES];

  private ReplayConnection(int port, byte[] request, Protocol protocol) throws IOException {
    this.socket = new Socket(InetAddress.getLoopbackAddress(), port);
    this.socket.setTcpNoDelay(true);
    this.request = request;
    this.protocol = protocol;
  }

  /** The response format of each protocol. */
  private enum Protocol {
    HTTP {
      @Override
      int length(byte[] bytes, int count) {
        String text = new String(bytes, 0, count, ISO_8859_1);
        int end = text.indexOf(HEAD_END);
        if (end < 0) {
          return Integer.MAX_VALUE;
        }
        int from = text.indexOf(LENGTH) + LENGTH.length();
        int to = text.indexOf('\r', from);
        return end + HEAD_END.length() + Integer.parseInt(text.substring(from, to));
      }

      @Override
      boolean isAccepted(String response) {
        return response.startsWith("HTTP/1.1 201");
      }
    },
    MQTT {
      @Override
      int length(byte[] bytes, int count) {
        return count < 2 ? Integer.MAX_VALUE : 2 + bytes[1];
      }

      /* Accepts the bytes of a successful CONNACK, or of a PUBACK for packet id 1. */
      @Override
      boolean isAccepted(String response) {
        return response.equals(" \2\0\0") || response.equals("@\2\0\1");
      }
    },
    REMOTING {
      @Override
      int length(byte[] bytes, int count) {
        return count < Integer.BYTES
            ? Integer.MAX_VALUE
            : Integer.BYTES + ByteBuffer.wrap(bytes).getInt();
      }

      @Override
      boolean isAccepted(String response) {
        return response.contains("\"code\":0,");
      }
    };

    /**
     * Returns the total length of the response that starts with the given bytes, or {@link
     * Integer#MAX_VALUE} if the length is not known yet.
     */
    abstract int length(byte[] bytes, int count);

    abstract boolean isAccepted(String response);
  }

  /** Opens an HTTP/1.1 connection that sends the same headers as curl. */
  static ReplayConnection http(int port, String topic) throws IOException {
    String head =
        String.join(
            "\r\n",
            "POST /api/v1/messages?tag=tag&topic=" + topic + " HTTP/1.1",
            "Host: 127.0.0.1:" + port,
            "User-Agent: curl/8.5.0",
            "Accept: */*",
            "Content-Length: " + OfficialProducers.BODY_BYTES,
            "Content-Type: application/x-www-form-urlencoded",
            "",
            "");
    byte[] request =
        ByteBuffer.allocate(head.length() + OfficialProducers.BODY_BYTES)
            .put(head.getBytes(ISO_8859_1))
            .array();
    return new ReplayConnection(port, request, Protocol.HTTP);
  }

  /**
   * Opens an MQTT 3.1.1 connection that publishes with QoS 1 to the MQTT topic {@code
   * topic/number}.
   */
  static ReplayConnection mqtt(int port, String topic, int number) throws IOException {
    byte[] request =
        PacketBytes.packet(
            0x32, topic + "/" + number, (short) 1, new byte[OfficialProducers.BODY_BYTES]);
    ReplayConnection connection = new ReplayConnection(port, request, Protocol.MQTT);
    int _ = connection.send(new ConnectBuilder(4, "").bytes());
    return connection;
  }

  /**
   * Opens a connection that uses the remoting protocol, as RocketMQ clients do.
   *
   * @param queue a queue of the topic, which must exist
   */
  static ReplayConnection remoting(int port, String topic, int queue) throws IOException {
    RemotingCommand command = SendRequests.create(topic, queue, "TAGS\u0001tag\u0002", false);
    command.setBody(new byte[OfficialProducers.BODY_BYTES]);
    ByteBuffer encoded = command.encode();
    byte[] request = new byte[encoded.remaining()];
    encoded.get(request);
    return new ReplayConnection(port, request, Protocol.REMOTING);
  }

  /** Sends the message once; returns the number of messages that the server has acknowledged. */
  int send() throws IOException {
    return send(request);
  }

  private int send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
    InputStream in = socket.getInputStream();
    int count = 0;
    while (count < protocol.length(response, count)) {
      int more = in.read(response, count, response.length - count);
      if (more <= 0) {
        throw new EOFException("the server closed the connection");
      }
      count += more;
    }
    String text = new String(response, 0, count, ISO_8859_1);
    if (!protocol.isAccepted(text)) {
      throw new IllegalStateException("not acknowledged: " + text);
    }
    return 1;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
