package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalServerChannel;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpResponse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/**
 * Feeds arbitrary bytes to a connection. No input may cause an internal error or leak a buffer, and
 * the responses must not depend on how the input is split.
 */
final class StreamTest {

  private static final HttpFixture FIXTURE = HttpFixture.with(Map.of());
  private static final HttpChannelInitializer PIPELINES = pipelines(FIXTURE);

  private static final HttpFixture WITH_USERS = HttpFixture.withUsers();
  private static final HttpChannelInitializer WITH_LOGIN = pipelines(WITH_USERS);
  private static final RouteTable REAL_ROUTES = realRoutes();
  private static final HttpCaller WITHOUT_RIGHTS = withoutRights();

  @AfterAll
  static void close() {
    FIXTURE.close();
    WITH_USERS.close();
  }

  private static HttpChannelInitializer pipelines(HttpFixture fixture) {
    HttpListenerContext node = fixture.listenerContext();
    RouteTable routes =
        new RouteTable(
            List.of(
                HttpRoute.of("POST", "/quick/{name}", HttpRoute.Kind.NON_BLOCKING, StreamTest::echo)
                    .withKey(),
                HttpRoute.of("POST", "/beside/{name}", HttpRoute.Kind.BLOCKING, StreamTest::echo)));
    return new HttpChannelInitializer(node, null, routes);
  }

  private static RouteTable realRoutes() {
    HttpListenerContext node = WITH_USERS.listenerContext();
    return HttpRoutes.of(node, new ReceiveRoutes(node), new PushRoutes(node));
  }

  /**
   * Returns a caller without permissions. Its requests are parsed and then rejected, so the store
   * stays empty and nothing waits.
   */
  private static HttpCaller withoutRights() {
    ApiClient _ = WITH_USERS.user("bob");
    BrokerServices services = WITH_USERS.context.services();
    Caller bob =
        Caller.of(
            services.authority().principal("bob").orElseThrow(),
            InetAddress.getLoopbackAddress(),
            _ -> {});
    return new HttpCaller(WITH_USERS.address(), "", Optional.of(bob), services.as(bob), () -> true);
  }

  /** A route handler that echoes the request. */
  private static CompletionStage<RouteResponse> echo(RoutedRequest request, ByteBuffer body) {
    String text = ISO_8859_1.decode(body).toString();
    return CompletableFuture.completedFuture(
        RouteResponse.json(200, List.of(request.pathVariable("name"), text)));
  }

  /** The server's end of a connection. */
  private static final class Served extends EmbeddedChannel {

    Served(HttpChannelInitializer httpChannelInitializer) {
      super(
          new LocalServerChannel(),
          DefaultChannelId.newInstance(),
          true,
          false,
          httpChannelInitializer);
    }

    @Override
    protected SocketAddress remoteAddress0() {
      return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    }
  }

  /**
   * What the server answers.
   *
   * @param lengths of the pieces in which the bytes come
   */
  private static String say(byte[] bytes, IntSupplier lengths) {
    return say(PIPELINES, bytes, lengths);
  }

  private static String say(
      HttpChannelInitializer httpChannelInitializer, byte[] bytes, IntSupplier lengths) {
    UnpooledByteBufAllocator memory = new UnpooledByteBufAllocator(false);
    Served channel = new Served(httpChannelInitializer);
    channel.config().setAllocator(memory);
    int from = 0;
    while (from < bytes.length && channel.isOpen()) {
      int length = Math.min(bytes.length - from, lengths.getAsInt());
      boolean _ = channel.writeInbound(memory.buffer(length).writeBytes(bytes, from, length));
      from += length;
    }
    StringBuilder answers = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      answers.append(part.toString(ISO_8859_1));
      boolean _ = part.release();
    }
    // The client hangs up. A close of ours would wait for the open streams of HTTP/2.
    channel.unsafe().close(channel.voidPromise());
    channel.runPendingTasks();
    boolean _ = channel.finishAndReleaseAll();
    long lost = memory.metric().usedHeapMemory() + memory.metric().usedDirectMemory();
    Assertions.assertEquals(0, lost, "bytes that nobody has released");
    return answers.toString();
  }

  /**
   * Internal errors are detected in the log, because a response may quote any text of the client.
   */
  @FuzzTest(maxDuration = "60s")
  void connection(byte[] bytes) {
    Logger problems = (Logger) LoggerFactory.getLogger(ProblemResponses.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    problems.addAppender(logged);
    try {
      String _ = say(bytes, () -> bytes.length);
      String _ = say(bytes, () -> 7);
    } finally {
      boolean _ = problems.detachAppender(logged);
    }
    Assertions.assertEquals(List.of(), logged.list);
  }

  /** Fuzzes the HTTP/2 frames after the preface and the first settings. */
  @FuzzTest(maxDuration = "60s")
  void frames(byte[] bytes) {
    connection(
        FrameSocket.together(
            FrameSocket.PREFACE, FrameSocket.frame(FrameSocket.SETTINGS, 0, 0), bytes));
  }

  /** Fuzzes the request target. */
  @FuzzTest(maxDuration = "60s")
  void address(byte[] bytes) {
    connection(
        FrameSocket.together(
            "POST /quick/".getBytes(ISO_8859_1),
            bytes,
            " HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(ISO_8859_1)));
  }

  private static Stream<byte[]> usualHeaders() {
    String now = DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC));
    return Stream.of(
            "Host: localhost\r\nIdempotency-Key: \"a\\\"b\"\r\nUser-Agent: curl/8.5.0 x",
            "Host: localhost:8082\r\nOrigin: http://localhost:8082\r\nSec-Fetch-Site: same-origin",
            "Host: [::1]\r\nAuthorization: Basic YW5uOnNlY3JldC1vZi1hbm4=",
            "Host: localhost\r\nAuthorization: MQ ann:YQ==\r\nX-MQ-Version: 1\r\nDate: " + now)
        .map(text -> text.getBytes(ISO_8859_1));
  }

  /** Log-ins, signatures, keys and the names of hosts, on servers with and without users. */
  @MethodSource("usualHeaders")
  @FuzzTest(maxDuration = "60s")
  void headers(byte[] bytes) {
    for (String path : List.of("/quick/a", "/topics/t/messages")) {
      byte[] request =
          FrameSocket.together(
              ("POST " + path + " HTTP/1.1\r\n").getBytes(ISO_8859_1),
              bytes,
              "\r\n\r\n".getBytes(ISO_8859_1));
      for (HttpChannelInitializer server : List.of(PIPELINES, WITH_LOGIN)) {
        String answer = say(server, request, () -> request.length);
        Assertions.assertFalse(answer.startsWith("HTTP/1.1 500"), answer);
      }
    }
  }

  private static Stream<byte[]> usualRequests() {
    String receipts = "<ReceiptHandles><ReceiptHandle>%s</ReceiptHandle></ReceiptHandles>";
    return Stream.of(
            "POST /api/v1/messages?topic=t&delayMs=1 a",
            "POST /api/v1/messages [{'topic':'t','body':'a'},{'topic':'t','bodyBase64':'AAEC'}]",
            "POST /api/v1/groups/g/receive {'topic':'t','max':1,'filter':'a','ordered':true}",
            "GET /api/v1/groups/g/events?topic=t&credits=1&filter=a>1&filterType=SQL92 ",
            "POST /api/v1/groups/g/extend {'receipts':['a'],'leaseMs':1}",
            "POST /api/v1/groups/g/retry {'receipts':['a'],'delayMs':1}",
            "POST /api/v1/transactions {'group':'g','key':'k','checkImmunitySeconds':1}",
            "POST /api/v1/transactions/i/messages {'group':'g','sequence':0,'topic':'t','body':'a'}",
            "POST /api/v1/transactions/i/commit {'group':'g','messages':[0,1]}",
            "GET /api/v1/checks/g?limit=1&cursor=c ",
            "POST /api/v1/checks/g/h {'decision':'commit'}",
            "GET /topics/t/messages?consumer=g&numOfMessages=1&waitseconds=1&trans=order ",
            "DELETE /topics/t/messages?consumer=g " + receipts.formatted("a"),
            "DELETE /topics/t/messages?trans=commit " + receipts.formatted(new HoldId(1, 2)))
        .map(text -> text.replace('\'', '"').getBytes(ISO_8859_1));
  }

  /** Method, address and body for the server's real routes, with spaces between them. */
  @MethodSource("usualRequests")
  @FuzzTest(maxDuration = "60s")
  void routes(byte[] bytes) {
    String[] parts = new String(bytes, ISO_8859_1).split(" ", 3);
    if (parts.length == 3) {
      FullHttpResponse answer =
          CompletableFuture.completedFuture(ByteBuffer.wrap(parts[2].getBytes(ISO_8859_1)))
              .thenCompose(body -> {
                RoutedRequest request =
                    REAL_ROUTES.find(parts[0], parts[1], EmptyHttpHeaders.INSTANCE, WITHOUT_RIGHTS);
                return request.route().handler().handle(request, body);
              })
              .exceptionally(ProblemResponses::toResponse)
              .join()
              .response(true);
      int status = answer.status().code();
      boolean _ = answer.release();
      Assertions.assertTrue(status < 500, () -> "status " + status);
    }
  }

  /** Fuzzes the commands on a WebSocket. */
  @FuzzTest(maxDuration = "60s")
  void words(byte[] bytes) {
    HttpCaller caller =
        new HttpCaller(FIXTURE.address(), "", Optional.empty(), FIXTURE.broker, () -> true);
    HttpRoute socket = HttpRoute.of("GET", "/socket", HttpRoute.Kind.LONG_POLL, StreamTest::echo);
    RoutedRequest opened =
        new RoutedRequest(
            socket,
            Map.of("group", "g"),
            QueryParameters.parse(""),
            caller,
            EmptyHttpHeaders.INSTANCE,
            Optional.empty());
    WebSocketCommands webSocketCommands =
        new WebSocketCommands(new ReceiptRoutes(FIXTURE.listenerContext().router()));
    String answer = new String(webSocketCommands.execute(opened, _ -> {}, bytes).json(), UTF_8);
    Assertions.assertFalse(answer.contains("\"code\":\"INTERNAL\""), answer);
  }

  private static String request(Random random) {
    String name = "name-" + random.nextInt(100);
    String body = "x".repeat(random.nextInt(50));
    String head = "Host: localhost\r\nX: " + "y".repeat(random.nextInt(50)) + "\r\n";
    String chunked = "Transfer-Encoding: chunked\r\n\r\n";
    return switch (random.nextInt(6)) {
      case 0 -> "POST /quick/" + name + " HTTP/1.1\r\n" + head + "\r\n";
      case 1 -> "POST /beside/" + name + " HTTP/1.1\r\n" + head + length(body) + "\r\n\r\n" + body;
      case 2 ->
          "POST /quick/"
              + name
              + " HTTP/1.1\r\n"
              + head
              + chunked
              + "3\r\nabc\r\n1\r\n!\r\n0\r\n\r\n";
      case 3 -> "HEAD /nowhere HTTP/1.1\r\n" + head + "\r\n";
      case 4 ->
          "POST /quick/"
              + name
              + " HTTP/1.1\r\n"
              + head
              + "Expect: 100-continue\r\n"
              + length(body)
              + "\r\n\r\n"
              + body;
      default -> "GET /quick/" + name + " HTTP/1.1\r\n" + head + "\r\n";
    };
  }

  private static String length(String body) {
    return "Content-Length: " + body.length();
  }

  @Test
  void piecesMeanTheSame() {
    Random random = new Random(Seeds.seed("StreamTest"));
    for (int i = 0; i < 200; i++) {
      StringBuilder requests = new StringBuilder();
      for (int left = 1 + random.nextInt(6); left > 0; left--) {
        requests.append(request(random));
      }
      byte[] bytes = requests.toString().getBytes(ISO_8859_1);
      String whole = say(bytes, () -> bytes.length);
      assertThat(whole).startsWith("HTTP/1.1 ");
      assertThat(say(bytes, () -> 1 + random.nextInt(20))).as("%s", requests).isEqualTo(whole);
    }
  }
}
