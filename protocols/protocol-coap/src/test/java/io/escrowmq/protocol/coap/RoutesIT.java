package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.eclipse.californium.core.coap.CoAP.Code.DELETE;
import static org.eclipse.californium.core.coap.CoAP.Code.GET;
import static org.eclipse.californium.core.coap.CoAP.Code.POST;
import static org.eclipse.californium.core.coap.CoAP.Code.PUT;

import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.eclipse.californium.core.CoapObserveRelation;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.eclipse.californium.core.coap.OptionSet;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.elements.AddressEndpointContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each route, with Californium's client. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RoutesIT {

  private final CoapFixture server = new CoapFixture(false);

  @AfterAll
  void stop() throws Exception {
    server.close();
  }

  private static String said(Response response) {
    return response.getCode() + " " + response.getPayloadString();
  }

  private static String next(BlockingQueue<String> inbox) throws InterruptedException {
    return inbox.poll(60, TimeUnit.SECONDS);
  }

  @Test
  void aPostIsAnOrdinaryMessageAndAKeyMakesItOne() throws Exception {
    Sensor sensor = server.sensor();

    assertThat(said(sensor.ask(POST, "t/plant/7/temp?k=r-1&p.unit=C", "21.5"))).isEqualTo("2.04 ");
    assertThat(said(server.sensor().ask(POST, "t/plant/7/temp?k=r-1&p.unit=C", "21.5")))
        .isEqualTo("2.04 ");
    assertThat(said(sensor.ask(POST, "t/plant/7/temp?k=r-1", "22")))
        .startsWith("4.09 another message has this key");

    assertThat(server.stored("plant").stream().map(PlainMessage::of))
        .containsExactly(
            PlainMessage.of("plant", "21.5".getBytes(UTF_8))
                .withTag("7/temp")
                .withProperties(Map.of("unit", "C")));
  }

  @Test
  void aPutIsRetainedUntilItIsDeleted() throws Exception {
    Sensor sensor = server.sensor();
    String large = "x".repeat(CoapSettings.MAX_BODY_BYTES);
    Request put = sensor.request(PUT, "t/config/7").setPayload(large);
    put.getOptions().setContentFormat(MediaTypeRegistry.APPLICATION_JSON);

    assertThat(said(sensor.ask(put))).isEqualTo("2.04 ");

    Response got = sensor.ask(GET, "t/config/7", "");
    assertThat(got.getPayloadString().equals(large)).isTrue();
    assertThat(got.getOptions().getContentFormat()).isEqualTo(MediaTypeRegistry.APPLICATION_JSON);
    assertThat(said(sensor.ask(DELETE, "t/config/7", ""))).isEqualTo("2.02 ");
    assertThat(said(sensor.ask(GET, "t/config/7", ""))).startsWith("4.04");
  }

  @Test
  void anObserverGetsTheRetainedMessageAndThenEachNewOne() throws Exception {
    Sensor writer = server.sensor();
    writer.ask(PUT, "t/valve/7", "shut");
    BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
    BlockingQueue<String> early = new LinkedBlockingQueue<>();
    CoapObserveRelation first = server.sensor().observe("t/valve/7", inbox);
    CoapObserveRelation second = server.sensor().observe("t/valve/8", early);
    assertThat(List.of(next(inbox), next(early))).containsExactly("2.05 shut", "2.05 ");

    writer.ask(POST, "t/valve/8", "of eight");
    assertThat(next(early)).isEqualTo("2.05 of eight");
    for (String text : List.of("open", "y".repeat(3000))) {
      writer.ask(PUT, "t/valve/7", text);
      assertThat(next(inbox)).isEqualTo("2.05 " + text);
    }

    first.proactiveCancel();
    second.reactiveCancel();
    writer.ask(POST, "t/valve/8", "refused by the client");
    server.awaitFigure("observations", 0);
  }

  @Test
  void otherPropertiesDoNotDisplaceTheTraceParent() throws Exception {
    String parent = "p.traceparent=00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    Sensor sensor = server.sensor();
    sensor.ask(
        POST,
        "t/traced/7?p.a=" + "x".repeat(180) + "&p.b=" + "y".repeat(180) + "&" + parent,
        "open");

    assertThat(sensor.ask(POST, "g/tracers/traced", "").getOptions().getLocationQuery())
        .startsWith("path=traced/7", parent)
        .endsWith("cut=1");
  }

  @Test
  void aMemberGetsAMessageAndAcknowledgesItByItsReceipt() throws Exception {
    Sensor sensor = server.sensor();
    sensor.ask(
        POST,
        "t/orders/7?p.by=ann&p.long=" + "x".repeat(240) + "&p.more=" + "y".repeat(240),
        "open");

    Response message = sensor.ask(POST, "g/valves/orders", "");

    assertThat(said(message)).isEqualTo("2.01 open");
    assertThat(message.getOptions().getLocationQuery())
        .hasSize(4)
        .startsWith("path=orders/7", "p.by=ann")
        .endsWith("cut=1");
    assertThat(said(sensor.acknowledge(message))).isEqualTo("2.02 ");
    assertThat(said(sensor.acknowledge(message))).isEqualTo("2.02 ");
    assertThat(said(sensor.ask(POST, "g/valves/orders", ""))).isEqualTo("2.04 ");
    Request waiting = sensor.send(sensor.request(POST, "g/valves/orders?wait=60&lease=1"));
    sensor.ask(POST, "t/orders/7", "not acknowledged");
    assertThat(said(waiting.waitForResponse())).isEqualTo("2.01 not acknowledged");
    assertThat(said(sensor.ask(POST, "g/valves/orders?wait=60", "")))
        .isEqualTo("2.01 not acknowledged");
  }

  @ParameterizedTest
  @CsvSource({
    "POST, t, 4.00 the path has 0 bytes",
    "POST, t/a/+, 4.00 the path 'a/+' has a wildcard",
    "POST, t/a?key=1, 4.00 the query has 'key'",
    "PUT, t/a?k=1, 4.00 the query has 'k'",
    "POST, t/EMQ_SAGA, 4.03 the topic EMQ_SAGA belongs to the system",
    "PATCH, t/a, 4.05",
    "POST, g/only, 4.00 the request must name a group and a topic",
    "POST, g/g/a?wait=61, 4.00 'wait' is 61",
    "POST, g/g/unknown, 4.04 topic unknown does not exist",
    "DELETE, r/g/a/1.2.3, 4.00 the receipt is invalid",
    "GET, elsewhere, 4.04 Unknown route. The routes are"
  })
  void aRefusalSaysWhy(CoAP.Code method, String path, String answer) throws Exception {
    try (Sensor sensor = server.sensor()) {
      assertThat(said(sensor.ask(method, path, ""))).startsWith(answer);
    }
  }

  @Test
  void aDeviceHasSixteenRequestsOpen() throws Exception {
    Sensor sensor = server.sensor();
    sensor.ask(POST, "t/busy", "x");
    sensor.acknowledge(sensor.ask(POST, "g/g/busy", ""));
    for (int i = 0; i < 16; i++) {
      Request waiting = sensor.send(sensor.request(POST, "g/g/busy?wait=60"));
      Awaitility.await()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofSeconds(60))
          .until(waiting::isAcknowledged);
    }

    assertThat(said(sensor.ask(POST, "t/busy", "y"))).startsWith("4.29");
    assertThat(said(server.sensor().ask(POST, "t/other", "y"))).startsWith("2.04");
  }

  @Test
  void aDeviceHasSixteenLongBodiesUnderWay() {
    AtomicInteger dropped = new AtomicInteger();
    BlockTransferLimiter blockTransferLimiter =
        new BlockTransferLimiter(TimeSource.system(), dropped::incrementAndGet);
    BiPredicate<Integer, Boolean> isDropped =
        (number, last) -> {
          Request block = Request.newPost();
          block.setSourceContext(new AddressEndpointContext(server.address()));
          block.getOptions().addUriPath("" + number).setBlock1(0, !last, last ? 1 : 0);
          blockTransferLimiter.receiveRequest(block);
          return block.isCanceled();
        };

    assertThat(IntStream.range(0, 17).filter(number -> isDropped.test(number, false)))
        .containsExactly(16);
    assertThat(List.of(isDropped.test(3, true), isDropped.test(16, false))).containsOnly(false);
    assertThat(dropped).hasValue(1);
  }

  @Test
  void rightsGoDownToThePathAndEndWithTheSecret() throws Exception {
    try (CoapFixture own = new CoapFixture(true)) {
      Authority authority = own.broker.authority();
      authority
          .users()
          .create(
              new User("seven", new Secret("first secret"), User.Type.NORMAL, User.Status.ENABLED));
      PolicyEntry entry =
          new PolicyEntry(
              ResourcePattern.parse("Topic:plant/7").orElseThrow(),
              Set.of(Action.ALL),
              List.of(),
              PolicyEntry.Decision.ALLOW);
      authority.acls().put(new Acl("seven", List.of(entry), List.of()));
      Sensor sensor =
          own.closing(new Sensor(own.address(), Optional.of(new Login("seven", "first secret"))));
      BlockingQueue<String> inbox = new LinkedBlockingQueue<>();

      assertThat(said(sensor.ask(POST, "t/plant/7/temp?k=1", "x"))).startsWith("2.04");
      assertThat(said(sensor.ask(POST, "t/plant/8/temp?k=2", "x"))).startsWith("4.03");
      assertThat(said(sensor.ask(GET, "t/plant/8", ""))).startsWith("4.03");
      sensor.observe("t/plant/8", inbox);
      assertThat(next(inbox)).startsWith("4.03");
      sensor.observe("t/plant/7", inbox);
      assertThat(next(inbox)).startsWith("2.05");
      authority
          .users()
          .change(
              new User(
                  "seven", new Secret("second secret"), User.Type.NORMAL, User.Status.ENABLED));
      assertThat(said(sensor.ask(POST, "t/plant/7/temp", "x"))).startsWith("4.01");
      own.closing(new Sensor(own.address(), Optional.of(CoapFixture.ANN)))
          .ask(POST, "t/plant/7", "secret");
      assertThat(next(inbox)).startsWith("4.01");
      own.awaitFigure("observations", 0);
    }
  }

  @Test
  void aTopicWithoutTheReadPermissionKeepsItsRetainedMessages() throws Exception {
    try (CoapFixture own = new CoapFixture(false)) {
      Sensor sensor = own.sensor();
      sensor.ask(PUT, "t/shut/state", "hidden");

      own.broker
          .topics()
          .createOrUpdate(new TopicConfig("shut", 1, 1, TopicConfig.WRITE, 0, false, Map.of()));

      assertThat(said(sensor.ask(GET, "t/shut/state", ""))).startsWith("4.03");
    }
  }

  private static PolicyEntry toSub(String resources, PolicyEntry.Decision decision) {
    return new PolicyEntry(
        ResourcePattern.parse(resources).orElseThrow(), Set.of(Action.SUB), List.of(), decision);
  }

  @Test
  void whoIsDeniedAPathTakesNothingFromAGroup() throws Exception {
    try (CoapFixture own = new CoapFixture(true)) {
      Authority authority = own.broker.authority();
      authority
          .users()
          .create(
              new User(
                  "picky", new Secret("its own secret"), User.Type.NORMAL, User.Status.ENABLED));
      List<PolicyEntry> entries =
          List.of(
              toSub("*", PolicyEntry.Decision.ALLOW),
              toSub("Topic:jobs/vault", PolicyEntry.Decision.DENY));
      authority.acls().put(new Acl("picky", entries, List.of()));
      Sensor ann = own.closing(new Sensor(own.address(), Optional.of(CoapFixture.ANN)));
      Sensor picky =
          own.closing(new Sensor(own.address(), Optional.of(new Login("picky", "its own secret"))));
      ann.ask(POST, "t/jobs/vault", "secret");

      assertThat(said(picky.ask(POST, "g/crew/jobs", ""))).startsWith("4.03");
      assertThat(ann.ask(POST, "g/crew/jobs", "").getPayloadString()).isEqualTo("secret");
    }
  }

  @Test
  void itIsOffUnlessWantedAndProtectedWhereUsersLogIn() {
    CoapProtocolProvider provider = new CoapProtocolProvider();
    Map<String, Map<String, String>> on = Map.of("coap", Map.of("enabled", "true"));
    ServerPlan withUsers = new ServerPlan(on, false, false, true, true, List.of());
    ServerPlan usual = new ServerPlan(Map.of(), false, false, false, false, List.of());

    assertThat(provider.listeners().options(ListenerPlace.FIRST, usual))
        .containsEntry("enabled", "false");
    assertThat(
            Stream.of(
                    ListenerPlace.FRONT,
                    new ListenerPlace(1, 0, false),
                    new ListenerPlace(2, 1, false))
                .map(place -> provider.listeners().options(place, withUsers).get("enabled")))
        .containsExactly("false", "true", "false");
    assertThat(
            Stream.of(withUsers, usual)
                .map(plan ->
                    provider.isProtected(provider.listeners().options(ListenerPlace.FIRST, plan))))
        .containsExactly(true, false);
  }

  @Test
  void anObserverIsRefreshedWithinAMaxAgeOfMinutesAndAUserHasAShare() throws Exception {
    try (CoapFixture own = new CoapFixture(true, Map.of("port", "0", "max-observations", "2"))) {
      Sensor sensor = own.closing(new Sensor(own.address(), Optional.of(CoapFixture.ANN)));
      BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
      CoapObserveRelation relation = sensor.observe("t/valve/7", inbox);
      assertThat(next(inbox)).isEqualTo("2.05 ");
      sensor.ask(POST, "t/valve/7", "open");
      assertThat(next(inbox)).isEqualTo("2.05 open");

      own.elapse(Duration.ofMinutes(4));

      assertThat(next(inbox)).isEqualTo("2.05 open");
      assertThat(relation.getCurrent().getOptions().getMaxAge()).isEqualTo(300);
      assertThat(
              sensor.ask(sensor.request(GET, "t/valve/8").setObserve()).getOptions().hasObserve())
          .isFalse();
      assertThat(own.broker.operations().deviceAdmin().troubles())
          .extracting(DeviceTrouble::subject, DeviceTrouble::user)
          .containsExactly(tuple("escrowmq.coap.max-observations-per-user", "ann"));
    }
  }

  @Test
  void blocksOfTwoMessagesCannotBeJoined() throws Exception {
    Sensor sensor = server.sensor();
    List<String> tags = new ArrayList<>();
    for (String text : List.of("a", "b", "a")) {
      sensor.ask(PUT, "t/blocks/7", text.repeat(1_000));
      tags.add(
          HexFormat.of()
              .formatHex(sensor.ask(GET, "t/blocks/7", "").getOptions().getETags().getFirst()));
    }
    Request later = sensor.request(POST, "g/late/blocks");
    later.getOptions().setBlock2(4, false, 1);

    assertThat(tags.getFirst()).isNotEqualTo(tags.get(1)).isEqualTo(tags.get(2));
    assertThat(said(sensor.ask(later))).startsWith("4.08");
    assertThat(said(sensor.ask(POST, "g/late/blocks", ""))).isEqualTo("2.01 " + "a".repeat(1_000));
  }

  @Test
  void aRequestWithAnUnsupportedCriticalOptionIsNotCarriedOut() throws Exception {
    Sensor sensor = server.sensor();
    sensor.ask(PUT, "t/owner/7", "first");
    List<Consumer<OptionSet>> options =
        List.of(
            it -> it.setIfNoneMatch(true),
            it -> it.addIfMatch(new byte[1]),
            it -> it.setOscore(new byte[] {9, 1}));

    for (CoAP.Code method : List.of(PUT, POST, DELETE)) {
      for (Consumer<OptionSet> option : options) {
        Request request = sensor.request(method, "t/owner/7");
        option.accept(request.getOptions());
        assertThat(said(sensor.ask(request))).startsWith("4.02");
      }
    }

    assertThat(server.texts("owner")).containsExactly("first");
  }

  @ParameterizedTest
  @CsvSource({"50, application/json", "64999, application/coap-payload;cf=64999"})
  void aContentFormatIsTheContentType(int format, String type) throws Exception {
    Sensor sensor = server.sensor();
    Request put = sensor.request(PUT, "t/typed" + format).setPayload("{}");
    put.getOptions().setContentFormat(format);
    sensor.ask(put);
    Request other = sensor.request(GET, "t/typed" + format);
    other.getOptions().setAccept(MediaTypeRegistry.APPLICATION_CBOR);

    assertThat(server.stored("typed" + format).getFirst().property("Content-Type")).contains(type);
    assertThat(ContentFormats.formatOf(type + "; charset=UTF-8")).isEqualTo(format);
    assertThat(said(sensor.ask(other))).startsWith("4.06");
  }

  @Test
  void discoveryListsTheRoutes() throws Exception {
    Response links = server.sensor().ask(GET, ".well-known/core", "");

    assertThat(links.getOptions().getContentFormat())
        .isEqualTo(MediaTypeRegistry.APPLICATION_LINK_FORMAT);
    assertThat(said(links)).startsWith("2.05 </t>;");
  }
}
