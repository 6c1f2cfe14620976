package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.ClientFrameCodec;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * A fake name server and broker on one port. Heartbeats and route lookups get a response at once,
 * unless the server is {@link #silent}; the test responds to all other requests.
 */
final class ScriptedServer implements AutoCloseable {

  /** The test itself responds to route lookups of this topic. */
  static final String SCRIPTED_TOPIC = "scripted-route";

  private static final long AWAIT_TIMEOUT_SECONDS = 30;

  private final ServerSocket port;
  private final List<Socket> connections = new CopyOnWriteArrayList<>();
  private final BlockingQueue<ReceivedRequest> asked = new LinkedBlockingQueue<>();
  private volatile Map<String, ScriptedServer> route = Map.of("a", this);
  private final Semaphore ignored = new Semaphore(0);
  private final Map<Integer, ReceivedRequest> lastRequests = new ConcurrentHashMap<>();
  private volatile int queueCount = 2;
  private final List<String> layouts = new CopyOnWriteArrayList<>();
  private volatile boolean refusesRoutes;
  private volatile String missingTopic = "";
  private volatile boolean silent;
  private volatile boolean recordBatches;
  private volatile boolean takesReports;
  private volatile boolean failsHeartbeats;

  /** A request, and the connection that it came on. */
  record ReceivedRequest(InboundFrame frame, Socket from) {

    String field(String name) {
      return frame.field(name);
    }

    String text() {
      return UTF_8.decode(frame.body().duplicate()).toString();
    }

    void answer(int code, String... fields) {
      answer(code, new byte[0], fields);
    }

    void answer(int code, byte[] body, String... fields) {
      ByteBuffer head =
          ClientFrameCodec.head(
              code, frame.opaque(), InboundFrame.RESPONSE, List.of(fields), body.length);
      synchronized (from) {
        try {
          from.getOutputStream()
              .write(
                  ByteBuffer.allocate(head.remaining() + body.length).put(head).put(body).array());
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }

    void stored(long offset) {
      answer(ProtocolCodes.SUCCESS, "queueId", "0", "queueOffset", Long.toString(offset));
    }

    void hangUp() throws IOException {
      from.close();
    }
  }

  ScriptedServer() throws IOException {
    port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    DaemonThreads.factory("scripted").newThread(this::accept).start();
  }

  String address() {
    return "127.0.0.1:" + port.getLocalPort();
  }

  /** Sets the number of queues that every topic has on each broker. The default is 2. */
  void hasQueues(int count) {
    queueCount = count;
  }

  /** Sets the brokers, by name, that the route of every topic lists. */
  void routesTo(Map<String, ScriptedServer> brokers) {
    route = brokers;
  }

  /** Adds a layout version in which one broker has all queues. */
  void addLayout(String name, ScriptedServer broker) {
    layouts.add(
        "{'version':%s,'brokers':[{'name':'%s','address':'%s','queues':2}]}"
            .formatted(layouts.size() + 1, name, broker.address()));
  }

  void lacksTopic(String topic) {
    missingTopic = topic;
  }

  void refuseRoutes(boolean refuses) {
    refusesRoutes = refuses;
  }

  /**
   * Sets whether heartbeat responses announce record batches and priorities, as those of older
   * servers do not.
   */
  void acceptsRecordBatches(boolean accepts) {
    recordBatches = accepts;
  }

  /** Sets whether heartbeat responses announce order by key. */
  void takesReports(boolean takes) {
    takesReports = takes;
  }

  /** Answers further heartbeats with an error. */
  void failHeartbeats() {
    failsHeartbeats = true;
  }

  /** Simulates a paused process, which accepts connections but sends no responses. */
  void silent(boolean paused) {
    silent = paused;
  }

  /** Waits for the next request other than a heartbeat, an unregistration or a route lookup. */
  ReceivedRequest next() throws InterruptedException {
    return Objects.requireNonNull(
        asked.poll(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS), "nothing was asked");
  }

  ReceivedRequest next(int code) throws InterruptedException {
    ReceivedRequest next = next();
    assertThat(next.frame().code()).isEqualTo(code);
    return next;
  }

  /** Waits until a heartbeat or a route lookup has arrived while this server is silent. */
  void awaitIgnoredRequest() throws InterruptedException {
    assertThat(ignored.tryAcquire(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  String clientId() {
    return lastRequests.get(ProtocolCodes.HEARTBEAT).frame().jsonElement().get("clientID").text();
  }

  /** Returns the number of requests that the test has not taken yet. */
  int waiting() {
    return asked.size();
  }

  private void accept() {
    untilClosed(() -> {
      Socket connection = port.accept();
      connections.add(connection);
      connection.setTcpNoDelay(true);
      InputStream in = new BufferedInputStream(connection.getInputStream());
      Runnable reader =
          () -> {
            try (connection) {
              untilClosed(() -> take(new ReceivedRequest(ClientFrameCodec.read(in), connection)));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          };
      DaemonThreads.factory("scripted").newThread(reader).start();
    });
  }

  private interface Step {
    void run() throws IOException;
  }

  private static void untilClosed(Step step) {
    try {
      while (true) {
        step.run();
      }
    } catch (IOException | UncheckedIOException closed) {
      LoggerFactory.getLogger(ScriptedServer.class).debug("A socket has ended", closed);
    }
  }

  private void take(ReceivedRequest request) {
    int code = request.frame().code();
    lastRequests.put(code, request);
    if (!List.of(ProtocolCodes.ROUTE, ProtocolCodes.HEARTBEAT, ProtocolCodes.UNREGISTER)
        .contains(code)) {
      asked.add(request);
    } else if (SCRIPTED_TOPIC.equals(request.frame().fields().get("topic"))) {
      asked.add(request);
    } else if (silent) {
      ignored.release();
    } else if (missingTopic.equals(request.frame().fields().get("topic"))) {
      request.answer(ProtocolCodes.NO_TOPIC);
    } else if (refusesRoutes) {
      request.answer(ProtocolCodes.NO_PERMISSION);
    } else if (failsHeartbeats && code == ProtocolCodes.HEARTBEAT) {
      request.answer(ProtocolCodes.SYSTEM_ERROR);
    } else {
      request.answer(
          ProtocolCodes.SUCCESS,
          routeAsJson().getBytes(UTF_8),
          "recordBatches",
          recordBatches ? "true" : "",
          "keyOrder",
          Boolean.toString(takesReports),
          "priorities",
          recordBatches ? "true" : "");
    }
  }

  private String routeAsJson() {
    List<String> brokers = new ArrayList<>();
    List<String> queues = new ArrayList<>();
    route.forEach((name, server) -> {
      brokers.add(
          "{'brokerName':'%s','cluster':'c','brokerAddrs':{0:'%s'}}"
              .formatted(name, server.address()));
      queues.add(
          "{'brokerName':'%s','perm':6,'readQueueNums':%s,'writeQueueNums':%<s}"
              .formatted(name, queueCount));
    });
    return "{'brokerDatas':%s,'queueDatas':%s,'layouts':%s}"
        .formatted(brokers, queues, layouts)
        .replace('\'', '"');
  }

  /** Encodes a message of queue 0, as in the response to a pop. */
  static byte[] message(long offset, String body) {
    return message(offset, body, new byte[0]);
  }

  static byte[] message(long offset, String body, byte[] properties) {
    byte[] bytes = body.getBytes(UTF_8);
    ByteBuffer out = ByteBuffer.allocate(92 + bytes.length + properties.length);
    out.putInt(out.capacity()).putInt(0xDAA320A7).putLong(20, offset).position(84);
    return out.putInt(bytes.length)
        .put(bytes)
        .put((byte) 1)
        .put((byte) 't')
        .putShort((short) properties.length)
        .put(properties)
        .array();
  }

  @Override
  public void close() throws IOException {
    port.close();
    for (Socket connection : connections) {
      connection.close();
    }
  }
}
