package io.escrowmq.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.route.QueueData;
import org.apache.rocketmq.remoting.protocol.route.TopicRouteData;

/**
 * A fake name server and broker on one loopback socket. Transaction requests get the responses that
 * the test has scripted with {@link #then}, and otherwise succeed. Thread-safe.
 */
final class LoopbackServer implements AutoCloseable {

  static final String TOPIC = "debits";
  static final String BROKER = "a";
  static final String ANSWERED_BY = "answeredBy";

  private static final int FIRST_OWN_CODE = 30_000;
  private static final int ROUTE_REQUEST = 105;
  private static final int READ_AND_WRITE = 6;

  private final ServerSocket listening;
  private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
  private final Queue<RequestHandler> script = new ConcurrentLinkedQueue<>();
  private final List<RemotingCommand> requests = new CopyOnWriteArrayList<>();
  private final List<String> lookUps = new CopyOnWriteArrayList<>();
  private final Set<Integer> usedPorts = ConcurrentHashMap.newKeySet();
  private volatile String brokerAddress;
  private volatile boolean closed;

  /** The scripted handling of one request. */
  @FunctionalInterface
  interface RequestHandler {
    void treat(RemotingCommand request, ClientConnection line) throws IOException;
  }

  /** A client's connection to this server. */
  record ClientConnection(Socket socket) {

    /** Sends the bytes as they are. */
    void send(byte[] bytes) throws IOException {
      synchronized (socket) {
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
      }
    }

    void hangUp() throws IOException {
      socket.close();
    }
  }

  LoopbackServer() {
    this(0);
  }

  /** Starts a server on the given port, or on a free port if it is 0. */
  LoopbackServer(int port) {
    try {
      listening = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    brokerAddress = address();
    start(this::accept);
  }

  String address() {
    return "127.0.0.1:" + port();
  }

  int port() {
    return listening.getLocalPort();
  }

  /** Scripts the handling of the next transaction requests, one for each argument. */
  LoopbackServer then(RequestHandler... handlers) {
    script.addAll(List.of(handlers));
    return this;
  }

  /** Makes further route responses give the other server as the broker's address. */
  void move(LoopbackServer other) {
    brokerAddress = other.address();
  }

  /** Returns the transaction requests received so far. */
  List<RemotingCommand> requests() {
    return requests;
  }

  /** Returns the topics of the route lookups received so far. */
  List<String> lookUps() {
    return lookUps;
  }

  /** Returns the number of connections on which transaction requests have arrived. */
  int connectionsUsed() {
    return usedPorts.size();
  }

  static RequestHandler answer(int code) {
    return (request, line) -> line.send(bytes(response(request, code, "told so")));
  }

  static RequestHandler answerBy(String name) {
    return (request, line) -> {
      RemotingCommand response = response(request, ResponseCode.SUCCESS, "");
      response.addExtField(ANSWERED_BY, name);
      response.addExtField("transactionId", "x");
      line.send(bytes(response));
    };
  }

  static RequestHandler silence() {
    return (request, line) -> {};
  }

  static RequestHandler hangUp() {
    return (request, line) -> line.hangUp();
  }

  /** Sends part of a response, and then closes the connection. */
  static RequestHandler tear() {
    return (request, line) -> {
      byte[] whole = bytes(response(request, ResponseCode.SUCCESS, ""));
      line.send(java.util.Arrays.copyOf(whole, whole.length / 2));
      line.hangUp();
    };
  }

  /** Responds with bytes of another protocol. */
  static RequestHandler babble() {
    return (request, line) -> line.send("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
  }

  @Override
  public void close() {
    closed = true;
    try {
      listening.close();
      for (Socket socket : connections) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static RemotingCommand response(RemotingCommand request, int code, String remark) {
    RemotingCommand response = RemotingCommand.createResponseCommand(code, remark);
    response.setOpaque(request.getOpaque());
    return response;
  }

  static byte[] bytes(RemotingCommand command) {
    ByteBuffer encoded = command.encode();
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = listening.accept();
        connections.add(socket);
        if (closed) {
          // Connected while the others were being closed.
          socket.close();
        }
        start(() -> serve(socket));
      }
    } catch (IOException e) {
      // Closed: the end of the test.
    }
  }

  private void serve(Socket socket) {
    ClientConnection line = new ClientConnection(socket);
    try (DataInputStream in = new DataInputStream(socket.getInputStream())) {
      while (true) {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        treat(RemotingCommand.decode(ByteBuffer.wrap(frame)), line);
      }
    } catch (IOException | org.apache.rocketmq.remoting.exception.RemotingCommandException e) {
      connections.remove(socket);
    }
  }

  private void treat(RemotingCommand request, ClientConnection line) throws IOException {
    if (request.getCode() == ROUTE_REQUEST) {
      line.send(bytes(route(request)));
    } else if (request.getCode() < FIRST_OWN_CODE) {
      line.send(bytes(response(request, ResponseCode.SUCCESS, "")));
    } else {
      requests.add(request);
      usedPorts.add(line.socket().getPort());
      RequestHandler manner = script.poll();
      (manner == null ? answerBy(address()) : manner).treat(request, line);
    }
  }

  private RemotingCommand route(RemotingCommand request) {
    String topic = request.getExtFields().get("topic");
    lookUps.add(topic);
    if (!TOPIC.equals(topic)) {
      return response(request, ResponseCode.TOPIC_NOT_EXIST, "no such topic");
    }
    QueueData queues = new QueueData();
    queues.setBrokerName(BROKER);
    queues.setReadQueueNums(4);
    queues.setWriteQueueNums(4);
    queues.setPerm(READ_AND_WRITE);
    TopicRouteData route = new TopicRouteData();
    route.setQueueDatas(List.of(queues));
    route.setBrokerDatas(
        List.of(new BrokerData("c", BROKER, new HashMap<>(Map.of(0L, brokerAddress)))));
    route.setFilterServerTable(new HashMap<>());
    RemotingCommand response = response(request, ResponseCode.SUCCESS, "");
    response.setBody(route.encode());
    return response;
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "loopback-server");
    thread.setDaemon(true);
    thread.start();
  }
}
